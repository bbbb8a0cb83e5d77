/** The marks that exist for as long as a gate does. They are defaults of the cluster, which any other set overrides. */
import type { Cib } from "../model/cib";
import {
  removeMarkedDefault,
  removeMarkedProperty,
  writeMarkedDefault,
  writeMarkedProperty,
  type PcsCommand,
} from "../pcs/commands";

/** The cluster properties, by the beginning of their ids. */
const properties = {
  "pulumi-no-quorum-": ["no-quorum-policy", "ignore"],
  "pulumi-no-fencing-": ["stonith-enabled", "false"],
} as const;

/** The beginning of the id of a set of resource defaults. Unlike a meta attribute, it also covers further addresses. */
export const gateDefaultsPrefix = "pulumi-keep-one-";

/** Whether the CIB has all marks of the gate. */
export const hasGateMarks = (cib: Cib, gate: string): boolean => planGateMarks(cib, gate, true).length === 0;

export function planGateMarks(cib: Cib, gate: string, areWanted: boolean): PcsCommand[] {
  const defaults = gateDefaultsPrefix + gate;
  const marks = [
    ...Object.entries(properties).map(([prefix, [name, value]]) => ({
      id: prefix + gate,
      command: areWanted ? writeMarkedProperty(prefix + gate, name, value) : removeMarkedProperty(prefix + gate),
    })),
    {
      id: defaults,
      // By default, Pacemaker restarts a resource that it finds on two nodes.
      command: areWanted
        ? writeMarkedDefault(defaults, "multiple-active", "stop_unexpected")
        : removeMarkedDefault(defaults),
    },
  ];
  return marks.filter(({ id }) => cib.ids.has(id) !== areWanted).map(({ command }) => command);
}
