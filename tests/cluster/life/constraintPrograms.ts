/** Program text for the tests of constraints. */
import type { Lab } from "../../../lab";
import { configuration } from "../../../harness/cluster";

export const dummy = (id: string, inputs = "", options = "{}"): string =>
  `const ${id} = new pacemaker.Primitive("${id}", { connection, agent: "ocf:pacemaker:Dummy", ${inputs} }, ${options});\n`;

export const constraint = (kind: string, id: string, inputs: string): string =>
  `new pacemaker.${kind}Constraint("${id}", { connection, ${inputs} });\n`;

/** The ids of the constraints in the CIB, sorted. */
export async function constraintIds(lab: Lab): Promise<string[]> {
  const pattern = /<rsc_(?:location|colocation|order|ticket)\b[^>]*? id="([^"]+)"/g;
  return [...(await configuration(lab)).matchAll(pattern)].map(([, id]) => id!).sort();
}
