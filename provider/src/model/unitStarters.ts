/** Which other units make systemd start a unit that only Pacemaker should start. */
import { quoteArgv } from "../ssh/quote";
import {
  instancesBehind,
  type StartLink,
  type StartSetting,
  type Unit,
} from "./unit";

/** Another unit that starts the unit. */
export interface OutsideStart extends StartLink {
  /** The arguments of `systemctl disable` that end it. Undefined if the setting has to be removed instead. */
  readonly disable?: string;
}

const isService = (name: string): boolean => name.endsWith(".service");
const isTarget = (name: string): boolean => name.endsWith(".target");

const isDependency = (setting: StartSetting): boolean =>
  ["Wants", "Requires", "BindsTo"].includes(setting);

/**
 * The links that can still start the unit once it is disabled. `systemctl enable` makes targets want a unit, and
 * `systemctl show` does not tell those links from a target's own `Wants=`, so they count only for a disabled unit.
 *
 * @param installed the units that uphold it only because of `UpheldBy=` in its own [Install] section
 */
export function linksAfterDisable(
  unit: Unit,
  installed: readonly string[],
): StartLink[] {
  const isInstalled = ({ by, setting }: StartLink): boolean =>
    setting === "Upholds"
      ? installed.includes(by)
      : ["Wants", "Requires"].includes(setting) && !isService(by);
  return unit.startLinks.filter(
    (link) => !((unit.isEnabled || unit.isScript) && isInstalled(link)),
  );
}

/** Whether a link takes effect, given the state of the unit that has the setting. */
export function outsideStart(
  unit: Unit,
  link: StartLink,
  other: Unit,
): OutsideStart | undefined {
  const { by, setting } = link;
  // A wrapper is stopped and disabled together with its instance.
  if (isDependency(setting) && instancesBehind(other).includes(unit.name))
    return undefined;
  if (setting === "Triggers") {
    // A socket that the service requires is active wherever the service runs, and stopping it stops the service.
    const isNeeded =
      unit.isActive && other.stops.some((name) => unit.names.includes(name));
    if (!other.isEnabled && (!other.isActive || isNeeded)) return undefined;
    return { ...link, disable: quoteArgv(isNeeded ? [by] : ["--now", by]) };
  }
  // These settings act while the other unit runs or when it ends, whoever has started it.
  if (!isDependency(setting))
    return other.isActive || startsWithoutPacemaker(other) ? link : undefined;
  // A dependency acts when the other unit starts. A helper that only this unit starts changes nothing, and neither does
  // a socket that triggers it, for which the trigger is reported.
  const isHelper =
    other.startLinks.length > 0 &&
    other.startLinks.every((one) => unit.names.includes(one.by));
  if (isHelper || unit.triggeredBy.includes(by)) return undefined;
  if (other.isEnabled && !isTarget(by))
    return { ...link, disable: quoteArgv([by]) };
  return startsWithoutPacemaker(other) || (other.isActive && !isService(by))
    ? link
    : undefined;
}

/** Whether systemd starts a unit at boot or on an event. */
function startsWithoutPacemaker(unit: Unit): boolean {
  return (
    unit.isEnabled ||
    unit.startLinks.some(({ by, setting }) =>
      isDependency(setting)
        ? unit.isActive && isTarget(by)
        : ["Triggers", "Upholds"].includes(setting),
    )
  );
}

const occasions: Readonly<Record<StartSetting, string>> = {
  Triggers: "whenever it is triggered",
  Upholds: "again whenever Pacemaker stops it",
  Wants: "whenever it starts itself",
  Requires: "whenever it starts itself",
  BindsTo: "whenever it starts itself",
  OnFailure: "whenever it fails",
  OnSuccess: "whenever it ends",
};

/** For example "a.service starts b.service whenever it fails (OnFailure=)". */
export function describeLink({ by, setting }: StartLink, unit: string): string {
  const origin = setting === "Triggers" ? "" : ` (${setting}=)`;
  return `${by} starts ${unit} ${occasions[setting]}${origin}`;
}

/** How to remove a link. A drop-in can add a dependency, but cannot remove one. */
export function removalAdvice(
  { by, setting }: StartLink,
  unit: string,
): string {
  const hasFolder = ["Wants", "Requires", "Upholds"].includes(setting);
  return (
    `Remove ${unit} from ${setting}= in the files that "systemctl cat ${quoteArgv([by])}" shows` +
    (hasFolder ? `, or from the folder ${by}.${setting.toLowerCase()}` : "") +
    `, and run "systemctl daemon-reload".`
  );
}
