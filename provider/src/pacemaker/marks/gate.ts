/** The marks that exist for as long as a gate does. They are defaults of the cluster, which any other set overrides. */
import { indexConfiguration } from "../model/attributes";
import { parseCib, type Cib } from "../model/cib";
import { gateMetaDefault, gateProperties } from "../model/gate";
import { configurationOf } from "../model/settings";
import {
  removeMarkedDefault,
  removeMarkedProperty,
  writeMarkedDefault,
  writeMarkedProperty,
  type PcsCommand,
} from "../pcs/commands";

const quorumPrefix = "pulumi-no-quorum-";
const fencingPrefix = "pulumi-no-fencing-";

/** The beginning of the id of a set of resource defaults. Unlike a meta attribute, it also covers further addresses. */
export const gateDefaultsPrefix = "pulumi-keep-one-";

interface Mark {
  /** The id of its `<nvpair>`. */
  readonly id: string;
  readonly value: string;
  readonly write: PcsCommand;
  readonly remove: PcsCommand;
}

function propertyMark(id: string, name: keyof typeof gateProperties): Mark {
  const value = gateProperties[name];
  return { id, value, write: writeMarkedProperty(id, name, value), remove: removeMarkedProperty(id) };
}

function marksOf(gate: string): Mark[] {
  const set = gateDefaultsPrefix + gate;
  const [name, value] = gateMetaDefault;
  return [
    propertyMark(quorumPrefix + gate, "no-quorum-policy"),
    propertyMark(fencingPrefix + gate, "stonith-enabled"),
    {
      id: `${set}-${name}`,
      value,
      write: writeMarkedDefault(set, name, value),
      remove: removeMarkedDefault(set, name),
    },
  ];
}

/** Whether the CIB has all marks of the gate. */
export const hasGateMarks = (cib: Cib, gate: string): boolean => planGateMarks(cib, gate).length === 0;

/** The values count too, because `crm_attribute` and `pcs resource defaults update` change a mark in place. */
export function planGateMarks(cib: Cib, gate: string): PcsCommand[] {
  const { elements } = cib.memo(indexConfiguration, configurationOf(cib));
  return marksOf(gate)
    .filter(({ id, value }) => elements.get(id)?.attributes.value !== value)
    .map(({ write }) => write);
}

/** @param keepsFencingOff whether the mark that turns fencing off stays */
export function planGateMarkRemoval(cib: Cib, gate: string, keepsFencingOff: boolean): PcsCommand[] {
  return marksOf(gate)
    .filter(({ id }) => cib.ids.has(id) && !(keepsFencingOff && id === fencingPrefix + gate))
    .map(({ remove }) => remove);
}

/** Returns the ids of the gates whose mark turns fencing off. The mark can outlive its gate. */
export function gatesWithFencingMark(cib: Cib): string[] {
  if (!cib.text.includes(fencingPrefix)) return [];
  return [...cib.ids.keys()].flatMap((id) => (id.startsWith(fencingPrefix) ? id.slice(fencingPrefix.length) : []));
}

/** Whether the XML of a CIB or of a diff names one of the properties that a gate marks. */
export const mentionsGateMark = (xml: string): boolean =>
  [quorumPrefix, fencingPrefix].some((prefix) => xml.includes(prefix));

/** Returns the CIB as it is without the marks of these gates. */
export function withoutGateMarks(cib: Cib, gates: readonly string[]): Cib {
  if (gates.length === 0) return cib;
  const ids = gates.flatMap(marksOf).map(({ id }) => ` id="${id}"`);
  return parseCib(cib.text.replace(/<nvpair [^<]*?\/>/g, (pair) => (ids.some((id) => pair.includes(id)) ? "" : pair)));
}
