/**
 * The mark of an address with `waitForFencing: false`. It is also a value of the cluster property `load-threshold`. On
 * a busy node, Pacemaker otherwise runs one action at a time, and the fencing is that action until it has ended.
 */
import type { Cib } from "../model/cib";
import { configurationOf } from "../model/settings";
import { child, children } from "../model/xml";
import { clusterMarksSetId, removeMarkedProperty, writeMarkedProperty, type PcsCommand } from "../pcs/commands";

const prefix = "pulumi-no-wait-";

/** No node that still works has such a load. */
export const unthrottledPercent = 10_000;

/** Returns the ids of the addresses that have the mark. */
export function markedAddresses(cib: Cib): string[] {
  return children(child(configurationOf(cib), "crm_config"), "cluster_property_set")
    .filter(({ attributes }) => attributes.id === clusterMarksSetId)
    .flatMap((set) => children(set, "nvpair"))
    .flatMap(({ attributes: { id = "" } }) => (id.startsWith(prefix) ? id.slice(prefix.length) : []));
}

export const isMarkedAddress = (cib: Cib, id: string): boolean => cib.memo(markedAddresses, cib).includes(id);

export function planAddressMark(cib: Cib, id: string, isWanted: boolean): PcsCommand[] {
  if (isMarkedAddress(cib, id) === isWanted) return [];
  return [
    isWanted
      ? writeMarkedProperty(prefix + id, "load-threshold", `${unthrottledPercent}%`)
      : removeMarkedProperty(prefix + id),
  ];
}
