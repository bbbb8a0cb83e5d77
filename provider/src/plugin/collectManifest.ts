/** What the plugin knows of the program: the resources that Pulumi has asked it about in this run. */
import { warn } from "../common/reporter";
import { shareNode, type Connection } from "../common/connection";
import type { Properties } from "../lifecycle/boundary";
import { ignoredInput, isOfFiles, promiseInput } from "../sdk/collectManifest";
import { holdsUnknown } from "../lifecycle/schema";
import { servedFor, typeIn } from "./typeTokens";
import { configuredText } from "./service";

export const nameIn = (urn: string): string =>
  urn.split("::").slice(3).join("::");

/** By what a message calls it: the resource. Those of one name, with other parents, are counted. */
const names = new Map<string, string>();

function called(urn: string): string {
  for (let count = 1; ; count += 1) {
    const name = `"${nameIn(urn)}"${count === 1 ? "" : ` (${count})`}`;
    const key = `${typeIn(urn)} ${name}`;
    if (!names.has(key)) names.set(key, urn);
    if (names.get(key) === urn) return name;
  }
}

/** By resource: its id in the cluster, and the unit or address that the program gives it. */
const declared = new Map<string, readonly [id: string, value: string]>();

interface Limit {
  readonly id: string;
  readonly most: string;
  readonly connection: Connection;
}

/** By resource: how much it lets itself be disturbed. */
const limits = new Map<string, Limit>();

/** What the class of a resource tells the handlers of the program, as far as it is known. */
export function toldOf(urn: string, inputs: Properties): Properties {
  const value = servedFor(urn).exclusive(inputs);
  if (typeof value === "string")
    declared.set(urn, [String(inputs.resourceId), value]);
  const program: Record<string, string[]> = {};
  for (const [one, its] of declared.values()) (program[one] ??= []).push(its);
  const { maxDisruption: most, resourceId: id } = inputs;
  const connection = inputs.connection as Connection;
  if (typeof most === "string" && !isOfFiles(typeIn(urn)))
    limits.set(urn, { id: String(id), most, connection });
  const here = [...limits.values()].filter(
    (one) =>
      holdsUnknown([one.connection, connection]) ||
      shareNode(one.connection, connection),
  );
  return {
    __partly: true,
    ...ignoredInput(configuredText("ignore")),
    ...promiseInput(configuredText("longestOutage")),
    __called: called(urn),
    __limits: JSON.stringify(
      Object.fromEntries(here.map((one) => [one.id, one.most])),
    ),
    __program: JSON.stringify(program),
  };
}

/** By resource: what this run has made, or leaves as it is. */
const made = new Map<string, Properties>();

/** What the program declares in this run: Pulumi has it checked first. */
const checked = new Set<string>();

export function noteMade(urn: string, inputs: Properties): void {
  made.set(urn, inputs);
}

/** @param isNew whether it is asked about as a new one: what is deleted before that is made is the old one */
export function noteChecked(urn: string, isNew: boolean): void {
  checked.add(urn);
  if (isNew) made.delete(urn);
}

/**
 * It stays. An earlier run may have left the one before it to be deleted, which has the same id. A refresh compares too what the program may
 * not declare any more, and so does the replacement of something that it names: then it is not checked, or not known whole.
 */
export function noteStaying(urn: string, inputs: Properties): void {
  if (checked.has(urn) && !holdsUnknown(inputs)) noteMade(urn, inputs);
}

/**
 * Whether what is to be deleted is what this run has made. Without the option `deleteBeforeReplace`, a forced replacement makes the new
 * resource first, which has taken over the old one: an id stands once in a cluster.
 */
export function isTakenOver(urn: string, state: Properties): boolean {
  const now = made.get(urn);
  if (now?.resourceId !== state.resourceId) return false;
  const hostsOf = ({ connection }: Properties) =>
    (connection as Connection).hosts;
  if (!hostsOf(now!).some((host) => hostsOf(state).includes(host)))
    return false;
  warn(
    String(state.resourceId),
    `it was to be replaced, and stays as it was: the new resource has its id, and was made before the old one was deleted. ` +
      `Give it the option deleteBeforeReplace, and replace it again.`,
  );
  return true;
}
