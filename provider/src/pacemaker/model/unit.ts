/** Parses what systemctl says about units, converts their names, and finds the units that start them. */
import type { Cib, Primitive } from "./cib";
import { quoteArgv } from "../../common/quote";

/**
 * Maps each setting by which one unit starts another to the reverse property on the started unit. systemd before 249
 * lacks UpheldBy, OnFailureOf and OnSuccessOf. `systemctl show` omits properties that it does not know.
 */
export const startProperties = {
  Triggers: "TriggeredBy",
  Upholds: "UpheldBy",
  Wants: "WantedBy",
  Requires: "RequiredBy",
  BindsTo: "BoundBy",
  OnFailure: "OnFailureOf",
  OnSuccess: "OnSuccessOf",
} as const;

export type StartSetting = keyof typeof startProperties;

/** A setting of another unit that starts this one. */
export interface StartLink {
  /** The full name of the unit that has the setting. */
  readonly by: string;
  readonly setting: StartSetting;
}

/** A systemd unit, as reported by `systemctl show`. */
export interface Unit {
  /** The unit's primary name, even if it was queried by an alias. It has no ".service" suffix, as in pcs. */
  readonly name: string;
  /** The primary name and all aliases that systemd knows, each with its suffix. */
  readonly names: readonly string[];
  /** systemd's `LoadState`, such as "loaded", "not-found", "masked" or "bad-setting". */
  readonly loadState: string;
  readonly isEnabled: boolean;
  /**
   * Set if the unit is static: it cannot be enabled, it is started by the units that want it, and `systemctl disable`
   * has no effect.
   */
  readonly isStatic?: true;
  readonly isActive: boolean;
  /**
   * Whether the unit is a oneshot with RemainAfterExit=yes. Such a wrapper has no process of its own, and stays active
   * regardless of the state of the instances that it starts.
   */
  readonly isWrapper: boolean;
  /** The units that this unit wants or requires. */
  readonly starts: readonly string[];
  /** The units that want or require this unit. */
  readonly startedBy: readonly string[];
  /** The settings of all loaded units that can start this unit. */
  readonly startLinks: readonly StartLink[];
  /**
   * The units that systemd stops together with this unit: those that require it, are bound to it, or are part of it.
   */
  readonly stops: readonly string[];
  /**
   * The units in `PartOf=`. systemd stops and restarts this unit together with them, although it does not require them.
   */
  readonly partOf: readonly string[];
  /**
   * The units that conflict with this unit. Starting this unit stops them, and starting any of them stops this unit.
   */
  readonly conflicts: readonly string[];
  /** The socket, timer and path units that activate this unit. */
  readonly triggeredBy: readonly string[];
  /** Whether systemd generated the unit from a SysV init script. */
  readonly isScript: boolean;
}

/** The properties to request from `systemctl show` for `parseUnit`. */
export const unitProperties = [
  "Id",
  "Names",
  "LoadState",
  "UnitFileState",
  "ActiveState",
  "Type",
  "RemainAfterExit",
  "Wants",
  "Requires",
  "WantedBy",
  "RequiredBy",
  "RequisiteOf",
  "BoundBy",
  "ConsistsOf",
  "PropagatesStopTo",
  "PartOf",
  "Conflicts",
  "ConflictedBy",
  "TriggeredBy",
  "UpheldBy",
  "OnFailureOf",
  "OnSuccessOf",
] as const;

/**
 * Parses the `Name=value` lines that `systemctl show --property=...` prints for one unit.
 *
 * @param requestedName the name that was passed to systemctl, used if the output has no `Id`
 */
export function parseUnit(requestedName: string, text: string): Unit {
  const values = parseProperties(text);
  const listProperty = (property: string): string[] =>
    (values.get(property) ?? "")
      .split(" ")
      .filter((word) => word !== "")
      .map(unquote);
  const id = values.get("Id") || fullUnitName(requestedName);
  return {
    name: shortUnitName(id),
    names: [...new Set([id, ...listProperty("Names")])],
    loadState: values.get("LoadState") ?? "",
    // "enabled-runtime" does not count. It either ends at the next boot, or comes from the generator of a wrapper unit,
    // in which case the wrapper's own state decides.
    isEnabled: values.get("UnitFileState") === "enabled",
    ...(values.get("UnitFileState") === "static" ? { isStatic: true } : {}),
    isActive: isActive(values),
    isWrapper: values.get("Type") === "oneshot" && values.get("RemainAfterExit") === "yes",
    starts: [...listProperty("Wants"), ...listProperty("Requires")],
    startedBy: [...listProperty("WantedBy"), ...listProperty("RequiredBy")],
    startLinks: Object.entries(startProperties).flatMap(([setting, property]) =>
      listProperty(property).map((by) => ({ by, setting: setting as StartSetting })),
    ),
    stops: [
      ...new Set(["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"].flatMap(listProperty)),
    ],
    partOf: listProperty("PartOf"),
    conflicts: [...new Set(["Conflicts", "ConflictedBy"].flatMap(listProperty))],
    triggeredBy: listProperty("TriggeredBy"),
    isScript: values.get("UnitFileState") === "generated",
  };
}

/** Removes the shell-style quotes that systemctl puts around a unit name in a list if the name contains a backslash. */
const unquote = (word: string): string => (/^".*"$/.test(word) ? word.slice(1, -1).replace(/\\(.)/g, "$1") : word);

function parseProperties(text: string): ReadonlyMap<string, string> {
  return new Map(
    text
      .split("\n")
      .filter((line) => line.includes("="))
      .map((line) => {
        const separator = line.indexOf("=");
        return [line.slice(0, separator), line.slice(separator + 1).trim()] as const;
      }),
  );
}

const isActive = (values: ReadonlyMap<string, string>): boolean =>
  !["inactive", "failed", ""].includes(values.get("ActiveState") ?? "");

/** Returns the primary names of the active units in the output of `systemctl show --property=Id,ActiveState`. */
export function parseActiveUnits(text: string): string[] {
  return text
    .split(/\n\s*\n/)
    .map(parseProperties)
    .filter(isActive)
    .map((values) => values.get("Id") ?? "");
}

/**
 * Returns the primary name of each unit in the output of `systemctl show --property=Id,LoadState`, in the order in
 * which the units were requested. The entry is undefined for a unit that does not exist.
 */
export function parseUnitIds(text: string): (string | undefined)[] {
  return text
    .split(/\n\s*\n/)
    .map(parseProperties)
    .filter((values) => values.has("Id"))
    .map((values) => (values.get("LoadState") === "not-found" ? undefined : values.get("Id")));
}

/**
 * Returns the unit whose [Install] section defines this alias. systemd itself knows an alias only while the unit is
 * enabled, because enabling creates the alias symlink.
 *
 * @param grepOutput lines as `grep -H` prints them: `/lib/systemd/system/ssh.service:Alias=sshd.service`
 */
export function findUnitWithAlias(alias: string, grepOutput: string): string | undefined {
  const [, templatePrefix = "", instance = "", suffix = ""] = /^([^@]+@)(.*)(\.\w+)$/.exec(alias) ?? [];
  for (const line of grepOutput.split("\n")) {
    const [, path = "", values = ""] = /^([^:]+):\s*Alias\s*=(.*)$/.exec(line) ?? [];
    const aliases = values.trim().split(/\s+/);
    const [, file = ""] = /\/([^/]+\.(?:service|socket|timer|path|target))(?:\.d\/[^/]+)?$/.exec(path) ?? [];
    if (file === "" || file === alias) continue;
    if (aliases.includes(alias)) return file;
    if (templatePrefix !== "" && aliases.includes(`${templatePrefix}${suffix}`))
      return file.replace("@.", `@${instance}.`);
  }
  return undefined;
}

/**
 * The settings of an [Install] section through which `systemctl enable` and `disable` affect more than the unit itself.
 */
export interface InstallSection {
  /** `Also=`: the units that are enabled and disabled together with this unit. */
  readonly also: readonly string[];
  /** `Alias=`: the additional names that the unit has while it is enabled. */
  readonly aliases: readonly string[];
  /** `UpheldBy=`: the units that keep this unit running while it is enabled. */
  readonly upheldBy: readonly string[];
}

/**
 * Parses the [Install] sections in the output of `systemctl cat`. An empty value resets the list, as in systemd. Names
 * that contain a specifier such as "%i" are omitted.
 */
export function parseInstallSection(text: string): InstallSection {
  const values = { Also: [] as string[], Alias: [] as string[], UpheldBy: [] as string[] };
  for (const line of text.split("\n")) {
    const [, name, value = ""] = /^\s*(Also|Alias|UpheldBy)\s*=(.*)$/.exec(line) ?? [];
    if (name !== "Also" && name !== "Alias" && name !== "UpheldBy") continue;
    const words = value.split(/\s+/).filter((word) => word !== "");
    values[name] = words.length === 0 ? [] : [...values[name], ...words];
  }
  const literalNames = (names: string[]): string[] => [...new Set(names)].filter((name) => !name.includes("%"));
  return {
    also: literalNames(values.Also),
    aliases: literalNames(values.Alias),
    upheldBy: literalNames(values.UpheldBy),
  };
}

/**
 * Returns the template instances that a wrapper unit starts, or an empty list if the unit is not a wrapper. For
 * example, `postfix` on Debian 12 is a oneshot unit that starts `postfix@-`, and stays active even if the Postfix
 * master process dies.
 */
export function wrappedInstances(unit: Unit): string[] {
  if (!unit.isWrapper) return [];
  return unit.starts
    .filter((name) => name.startsWith(`${unit.name}@`) && name.endsWith(".service"))
    .map((name) => name.slice(0, -".service".length));
}

/**
 * Whether the name ends in a unit type suffix such as ".socket". A name without one is a service, and may still contain
 * dots.
 */
export function hasUnitSuffix(name: string): boolean {
  return /.\.(service|socket|timer|path|target|mount|automount|swap|slice|scope|device)$/.test(name);
}

/** Returns the unit name as systemd writes it, with ".service" appended if it has no type suffix. */
export function fullUnitName(name: string): string {
  return hasUnitSuffix(name) ? name : `${name}.service`;
}

/** Removes the ".service" suffix from a `systemd:` agent. Other agents are returned unchanged. */
export function shortAgentName(agent: string): string {
  return agent.replace(/(?<=^systemd:.+)\.service$/, "");
}

/**
 * Removes the ".service" suffix from a unit name, as pcs does. The names of other unit types are returned unchanged.
 */
export function shortUnitName(name: string): string {
  return name.replace(/(?<=.)\.service$/, "");
}

export function systemdUnitOf({ agent }: Pick<Primitive, "agent">): string | undefined {
  return /^(?:systemd|service):(.+)$/.exec(agent)?.[1];
}

/** Returns the short name of a resource's systemd unit, or undefined if it is not a systemd resource in the CIB. */
export function findSystemdUnitName(cib: Cib, id: string): string | undefined {
  const [, unit] = /^systemd:(.+)$/.exec(cib.primitives.get(id)?.agent ?? "") ?? [];
  return unit === undefined ? undefined : shortUnitName(unit);
}

/** A setting of another unit that makes systemd start a unit outside of Pacemaker's control. */
export interface OutsideStart extends StartLink {
  /**
   * The arguments for `systemctl disable` that prevent the start. Undefined if the setting has to be removed instead.
   */
  readonly disable?: string;
}

export const isService = (name: string): boolean => name.endsWith(".service");
const isTarget = (name: string): boolean => name.endsWith(".target");

const isDependency = (setting: StartSetting): boolean => ["Wants", "Requires", "BindsTo"].includes(setting);

/**
 * Returns the links that can still start the unit after it is disabled. `systemctl enable` makes targets want a unit,
 * and `systemctl show` does not distinguish those links from a target's own `Wants=`. Links from targets are therefore
 * returned only if the unit is already disabled.
 *
 * @param upheldByInstall the units that uphold this unit only because of `UpheldBy=` in its own [Install] section
 */
export function linksAfterDisable(unit: Unit, upheldByInstall: readonly string[]): StartLink[] {
  const isCreatedByEnable = ({ by, setting }: StartLink): boolean =>
    setting === "Upholds" ? upheldByInstall.includes(by) : ["Wants", "Requires"].includes(setting) && !isService(by);
  return unit.startLinks.filter((link) => !((unit.isEnabled || unit.isScript) && isCreatedByEnable(link)));
}

/**
 * Returns the link, with the way to disable it if there is one, if it can actually start `unit` outside of Pacemaker's
 * control. Returns undefined if the link is harmless.
 *
 * @param starter the unit that has the link's setting
 */
export function findOutsideStart(unit: Unit, link: StartLink, starter: Unit): OutsideStart | undefined {
  const { by, setting } = link;
  // A wrapper is stopped and disabled together with its instance.
  if (isDependency(setting) && wrappedInstances(starter).includes(unit.name)) return undefined;
  if (setting === "Triggers") {
    // A socket that the service requires is active whenever the service runs, and stopping the socket would stop the
    // service.
    const isRequiredByRunningUnit = unit.isActive && starter.stops.some((name) => unit.names.includes(name));
    if (!starter.isEnabled && (!starter.isActive || isRequiredByRunningUnit)) return undefined;
    return { ...link, disable: quoteArgv(isRequiredByRunningUnit ? [by] : ["--now", by]) };
  }
  // Upholds=, OnFailure= and OnSuccess= take effect while the other unit runs or when it ends, no matter what started
  // it.
  if (!isDependency(setting)) return starter.isActive || startsWithoutPacemaker(starter) ? link : undefined;
  // A dependency takes effect when the other unit starts. It is harmless if only this unit starts the other one. If the
  // other unit is a socket that triggers this unit, the trigger is reported instead.
  const isHelper =
    starter.startLinks.length > 0 && starter.startLinks.every((starterLink) => unit.names.includes(starterLink.by));
  if (isHelper || unit.triggeredBy.includes(by)) return undefined;
  if (starter.isEnabled && !isTarget(by)) return { ...link, disable: quoteArgv([by]) };
  return startsWithoutPacemaker(starter) || (starter.isActive && !isService(by)) ? link : undefined;
}

/** Whether systemd starts a unit at boot or on an event. */
function startsWithoutPacemaker(unit: Unit): boolean {
  return (
    unit.isEnabled ||
    unit.startLinks.some(({ by, setting }) =>
      isDependency(setting) ? unit.isActive && isTarget(by) : ["Triggers", "Upholds"].includes(setting),
    )
  );
}

/** For each setting, the phrase that tells the user when it starts the unit. */
const triggerPhrases: Readonly<Record<StartSetting, string>> = {
  Triggers: "whenever it is triggered",
  Upholds: "again whenever Pacemaker stops it",
  Wants: "whenever it is started",
  Requires: "whenever it is started",
  BindsTo: "whenever it is started",
  OnFailure: "whenever it fails",
  OnSuccess: "whenever it exits successfully",
};

/** Describes a link for the user, for example "a.service starts b.service whenever it fails (OnFailure=)". */
export function describeStartLink({ by, setting }: StartLink, unit: string): string {
  const origin = setting === "Triggers" ? "" : ` (${setting}=)`;
  return `${by} starts ${unit} ${triggerPhrases[setting]}${origin}`;
}

/**
 * Returns instructions for removing a link. They point to the original unit files, because a drop-in can add a
 * dependency but cannot remove one.
 */
export function startLinkRemedy({ by, setting }: StartLink, unit: string): string {
  const hasFolder = ["Wants", "Requires", "Upholds"].includes(setting);
  return (
    `Remove ${unit} from ${setting}= in the files that "systemctl cat ${quoteArgv([by])}" shows` +
    (hasFolder ? `, or from the folder ${by}.${setting.toLowerCase()}` : "") +
    `, and run "systemctl daemon-reload".`
  );
}
