/**
 * The mark of an address with `waitForFencing: false`. It is also a value of the cluster property `load-threshold`. On
 * a busy node, Pacemaker otherwise runs one action at a time, and the fencing is that action until it has ended.
 *
 * A second mark is `startup-fencing=false`. It exists while an address has the first one and no resource needs fencing.
 */
import type { Cib } from "../model/cib";
import { isFalse, parsePlacement } from "../model/placement";
import { findProperty } from "../model/propertyNames";
import { configurationOf } from "../model/settings";
import { findResourcesThatNeedFencing, needsFencingXPath } from "../model/startupFencing";
import { child, children } from "../model/xml";
import { clusterMarksSetId, removeMarkedProperty, writeMarkedProperty, type PcsCommand } from "../pcs/commands";

const prefix = "pulumi-no-wait-";

export const startupMarkId = "pulumi-no-startup-fencing";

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
  if (isMarkedAddress(cib, id) === isWanted) return isWanted && lacksStartupMark(cib) ? [writeStartupMark()] : [];
  return [
    isWanted
      ? Object.assign(writeMarkedProperty(prefix + id, "load-threshold", `${unthrottledPercent}%`), {
          marksAddress: true,
        })
      : removeMarkedProperty(prefix + id),
  ];
}

const writeStartupMark = (): PcsCommand => writeMarkedProperty(startupMarkId, "startup-fencing", "false");

/** Whether a start of the cluster would wait for the fencing of a missing node, although no resource needs that. */
export function lacksStartupMark(cib: Cib): boolean {
  return (
    !cib.ids.has(startupMarkId) &&
    markedAddresses(cib).length > 0 &&
    findResourcesThatNeedFencing(cib).length === 0 &&
    !isFalse(findProperty(parsePlacement(cib.text).properties, "stonith-enabled").value)
  );
}

/**
 * Returns the commands that end a transaction. They judge its result, so a resource that needs fencing is never in the
 * CIB together with the mark.
 */
export function planStartupMark(cib: Cib, commands: readonly PcsCommand[]): PcsCommand[] {
  const isConcerned =
    cib.ids.has(startupMarkId) || markedAddresses(cib).length > 0 || commands.some((one) => "marksAddress" in one);
  if (!isConcerned) return [];
  const isUnwanted = `not(nvpair[starts-with(@id, "${prefix}")]) or ${needsFencingXPath}`;
  return [writeStartupMark(), removeMarkedProperty(startupMarkId, isUnwanted)];
}
