/** Finds a spool in a CIB: a file system that holds Postfix's queue, and that the cluster mounts on one node at a time. */
import type { Cib, Primitive } from "../../../pacemaker/model/cib";
import { defaultPostfixInstance, shortInstanceName } from "../../model/instance";
import type { QueueStatus } from "../../queues/model/queues";
import { mountDirectoryOf } from "../../../pacemaker/model/agent";

/** Returns the queue directory that an instance has unless its main.cf names another, by postmulti's convention. */
export function defaultQueueDirectory(instance: string): string {
  return `/var/spool/postfix${instance === defaultPostfixInstance ? "" : `-${shortInstanceName(instance)}`}`;
}

/** Returns the file system that is mounted at the queue directory or nearest above it, unless that one is cloned. */
export function findSpool(cib: Cib, queueDirectory: string): Primitive | undefined {
  const [nearest] = [...cib.primitives.values()]
    .flatMap((primitive) => {
      const directory = mountDirectoryOf(primitive);
      return directory && `${queueDirectory}/`.startsWith(`${directory}/`) ? [{ primitive, directory }] : [];
    })
    .sort((left, right) => right.directory.length - left.directory.length)
    .map(({ primitive }) => primitive);
  return nearest?.parent || cib.groups.get(nearest?.group ?? "")?.parent ? undefined : nearest;
}

/** Whether a node's queue was read from a spool, so that its mail goes along when Postfix leaves the node. */
export function isOnSpool(cib: Cib, { directory, mountPoint }: QueueStatus): boolean {
  const spool = directory === undefined ? undefined : findSpool(cib, directory);
  return spool !== undefined && mountDirectoryOf(spool) === mountPoint;
}

/** A spool, and where it is mounted. The property names are part of the JSON output of `queues` and `status`. */
export interface SpoolLocation {
  /** The id of the resource that mounts it. */
  readonly id: string;
  /** Undefined if no node that was asked has mounted it. */
  readonly node?: string;
}

/** Returns the spool of an instance whose queues were read, or undefined if its queue does not move. */
export function locateSpool(
  cib: Cib,
  { instance, found }: { readonly instance: string; readonly found: ReadonlyMap<string, QueueStatus> },
): SpoolLocation | undefined {
  const [node, mounted] = [...found].find(([, queue]) => isOnSpool(cib, queue)) ?? [];
  const [first] = found.values();
  const spool = findSpool(cib, (mounted ?? first)?.directory ?? defaultQueueDirectory(instance));
  return spool && { id: spool.id, ...(node !== undefined && { node }) };
}

/** Says where the spool is, as one sentence. */
export function describeSpool({ id, node }: SpoolLocation): string {
  return node === undefined
    ? `The queue is on the spool ${id}, which no node that answered has mounted: its mail is not counted.`
    : `The queue of ${node} is on the spool ${id}, and moves with Postfix.`;
}
