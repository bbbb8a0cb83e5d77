/** A program of the corosync soak, as data and as source. */
import { clusterProgram, hostsOf, noFencing, smtpAfterFencing } from "../../harness/formation/support";
import type { Value } from "./options";

/** The numbers of the lab's machines. The service's node is in every program. */
export const serviceNode = 1;
export const optionalNodes: readonly number[] = [2, 3, 4];
export const deviceMachine = 5;

export interface Program {
  /** The numbers of its machines, in ascending order. */
  readonly nodes: readonly number[];
  /** The algorithm of the quorum device, if there is one. */
  readonly device?: "ffsplit" | "lms" | undefined;
  /** By path. A number in a path is the index of a list. */
  readonly options: Readonly<Record<string, Value>>;
}

function nest(options: Program["options"]): Record<string, unknown> {
  const inputs: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(options)) {
    const names = path.split(".");
    let parent = inputs;
    for (const [index, name] of names.slice(0, -1).entries())
      parent = (parent[name] ??= /^\d+$/.test(names[index + 1]!) ? [] : {}) as Record<string, unknown>;
    parent[names.at(-1)!] = value;
  }
  return inputs;
}

export function sourceOf({ nodes, device, options }: Program): string {
  const inputs = Object.entries(nest(options)).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  if (device)
    inputs.push(
      `quorumDevice: { connection: { ...login, hosts: ${JSON.stringify(hostsOf(deviceMachine))} }, algorithm: "${device}" }`,
    );
  return clusterProgram(hostsOf(...nodes), inputs.join(",\n  "), noFencing + smtpAfterFencing());
}

/** Returns one phrase for each difference. */
export function describeChanges(before: Program, after: Program): string[] {
  const paths = new Set([...Object.keys(before.options), ...Object.keys(after.options)]);
  const [from, to] = [before.nodes.join(), after.nodes.join()];
  return [
    ...(from === to ? [] : [`nodes ${from} to ${to}`]),
    ...(before.device === after.device ? [] : [after.device ? `device ${after.device}` : "no device"]),
    ...[...paths]
      .filter((path) => before.options[path] !== after.options[path])
      .map((path) => (path in after.options ? `${path}=${after.options[path]}` : `no ${path}`)),
  ];
}
