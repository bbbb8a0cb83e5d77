/** Finds the units that make systemd start a unit that only Pacemaker should start. */
import { quoteArgv } from "../../common/quote";
import { wrappedInstances, type StartLink, type StartSetting, type Unit } from "./unit";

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
