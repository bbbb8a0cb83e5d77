/** The machine and the versions with which a part was measured. */
import { cpus } from "node:os";

export interface Machine {
  /** The Debian release of the lab. A part that needs no lab has none. */
  suite?: string | undefined;
  /** The versions of Pacemaker and pcs. */
  versions: Record<string, string>;
  cpus: number;
  /** The processor's model, where it was recorded. */
  processor?: string;
  node: string;
}

export function thisMachine(suite: string | undefined, versions: Record<string, string>): Machine {
  const all = cpus();
  const processor = all[0]?.model.trim();
  return { suite, versions, cpus: all.length, processor, node: process.version };
}

export function describeMachine(machine: Machine): string {
  const { suite, versions, cpus, processor, node } = machine;
  return [
    `${cpus} cores${processor ? ` (${processor})` : ""}`,
    ...(suite === undefined ? [] : [`Debian ${suite}`]),
    ...Object.entries(versions).map((pair) => pair.join(" ")),
    `Node.js ${node}`,
  ].join(", ");
}
