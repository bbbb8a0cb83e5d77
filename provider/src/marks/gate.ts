/** The marks that exist for as long as a gate does. They are defaults of the cluster, which any other set overrides. */
import type { Cib } from "../model/cib";
import { gateMetaDefault, gateProperties } from "../model/gate";
import {
  removeMarkedDefault,
  removeMarkedProperty,
  writeMarkedDefault,
  writeMarkedProperty,
  type PcsCommand,
} from "../pcs/commands";

/** The cluster properties, by the beginning of their ids. */
const properties = { "pulumi-no-quorum-": "no-quorum-policy", "pulumi-no-fencing-": "stonith-enabled" } as const;

/** The beginning of the id of a set of resource defaults. Unlike a meta attribute, it also covers further addresses. */
export const gateDefaultsPrefix = "pulumi-keep-one-";

/** Whether the CIB has all marks of the gate. */
export const hasGateMarks = (cib: Cib, gate: string): boolean => planGateMarks(cib, gate, true).length === 0;

export function planGateMarks(cib: Cib, gate: string, areWanted: boolean): PcsCommand[] {
  const defaults = gateDefaultsPrefix + gate;
  const marks = [
    ...Object.entries(properties).map(([prefix, name]) => ({
      id: prefix + gate,
      command: areWanted
        ? writeMarkedProperty(prefix + gate, name, gateProperties[name])
        : removeMarkedProperty(prefix + gate),
    })),
    {
      id: defaults,
      command: areWanted ? writeMarkedDefault(defaults, ...gateMetaDefault) : removeMarkedDefault(defaults),
    },
  ];
  return marks.filter(({ id }) => cib.ids.has(id) !== areWanted).map(({ command }) => command);
}
