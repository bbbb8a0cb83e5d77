/**
 * The heuristics of corosync-qdevice behind `quorumDevice.preferActiveReplica`.
 * See docs/decisions/0029-the-active-replica-wins-a-split.md.
 */
import { ensureSection, removeSections, sectionsAt, setValue, valueIn, type Section } from "./syntax";

const commandKey = "exec_active_replica";

const settings: Readonly<Record<string, string>> = {
  mode: "on",
  interval: "1000",
  [commandKey]: "/bin/grep -qs ro:Primary/.*ds:UpToDate/ /proc/drbd",
};

const heuristicsOf = (root: Section): Section[] => sectionsAt(root, "quorum", "device", "heuristics");

export const prefersActiveReplica = (root: Section): boolean =>
  Object.entries(settings).every(([key, value]) => valueIn(heuristicsOf(root), key) === value);

/** Whether the file has a command of an operator. A node passes the heuristics only if all commands succeed. */
export const hasOtherHeuristics = (root: Section): boolean =>
  heuristicsOf(root)
    .flatMap(({ entries }) => entries)
    .some((entry) => "key" in entry && entry.key.startsWith("exec_") && entry.key !== commandKey);

/** Changes nothing if there is no device. An operator's commands stay, with the settings that they need. */
export function setActiveReplicaPreference(root: Section, isWanted: boolean): void {
  for (const device of sectionsAt(root, "quorum", "device")) {
    const present = sectionsAt(device, "heuristics");
    if (isWanted)
      for (const [key, value] of Object.entries(settings)) setValue(ensureSection(device, "heuristics"), key, value);
    else if (hasOtherHeuristics(root)) for (const section of present) setValue(section, commandKey, undefined);
    else if (valueIn(present, commandKey) !== undefined) removeSections(device, present);
  }
}
