/** What a program tells of itself with each of its resources, in inputs that declare nothing: all of them say the same. */
import { noteProgram, type Declarations } from "../operations/handover";
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import { leaveToWholePlan } from "../preview/changePreview";
import { isSameCluster, userOf, type Connection } from "../common/connection";
import { asksAboutAll, isProviderProcess } from "../pulumi/engine";
import type { Properties } from "../lifecycle/boundary";
import { holdsUnknown } from "../lifecycle/schema";
import { noteLimits, type Limits } from "../preview/disruption/limits";
import { noteIgnored, notePromise } from "../preview/lintFindings";
import {
  noteAwaited,
  noteInventory,
  noteOwn,
  notePartly,
  type Awaited,
  type Inventory,
} from "./manifest";

/** Of the last texts, what they say: the same one comes with each of hundreds of resources. */
const texts = new Map<string, unknown>();
const mostTexts = 20;

/** What a text says that comes again and again. */
export function said<Value>(text: string): Value {
  if (!texts.has(text)) {
    const [oldest] = texts.keys();
    if (texts.size === mostTexts) texts.delete(oldest!);
    texts.set(text, JSON.parse(text));
  }
  return texts.get(text) as Value;
}

/** The clusters, as the program reaches them in this run. */
const reached = new Set<Cluster>();

/** Whether a diff is that of a refresh, which changes nothing: it comes before Pulumi has had anything of the program checked. */
export const isOfRefresh = (connection: Connection): boolean =>
  isProviderProcess() && !reached.has(clusterOf(connection));

/**
 * How the program reaches what a state knows by an older connection: the key of that may not be accepted any more, and what this process
 * knows of the program is kept by connection. Another user may have other rights.
 */
export function connectionNow(old: Connection): Connection {
  if (reached.has(clusterOf(old))) return old;
  const now = [...reached].find(
    ({ connection }) =>
      userOf(connection) === userOf(old) && isSameCluster(old, connection),
  );
  return now?.connection ?? old;
}

/** Notes what the inputs tell of the program. What ignores all changes is told nothing. */
export function noteOfProgram(cluster: Cluster, given: Properties): void {
  reached.add(cluster);
  const noted: Record<string, (text: string) => void> = {
    __program: (text) => noteProgram(cluster, said<Declarations>(text)),
    __awaited: (text) => noteAwaited(cluster, said<Awaited>(text)),
    __limits: (text) => noteLimits(cluster, said<Limits>(text)),
    __own: (text) => noteOwn(cluster, said<string[]>(text)),
    __inventory: (text) => noteInventory(cluster, said<Inventory>(text)),
    __ignored: (text) => noteIgnored(cluster, said<string[]>(text)),
    __longestOutage: (text) => notePromise(cluster, text),
  };
  for (const [name, note] of Object.entries(noted)) {
    const text = given[name];
    if (typeof text === "string" && !holdsUnknown(text)) note(text);
  }
  // The number is told in preview alone, and is not reached where a person has chosen among the resources.
  if (given.__count !== undefined && asksAboutAll()) leaveToWholePlan(cluster);
  if (given.__partly === true) notePartly(cluster);
}
