/** Helpers for the file-backed and the live tests of promotable clones. */
import { type Lab } from "../../../lab";
import { cibText } from "../../../harness/cluster";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";

export const database = (monitor?: string, promotedMax?: number) => `
const db = new pacemaker.Primitive("db", { connection, agent: "ocf:pacemaker:Stateful"${monitor ? `, operations: { monitor: ${monitor} }` : ""} });
const clone = new pacemaker.Clone("db-clone", { connection, resource: db, promotable: true${promotedMax ? `, meta: { "promoted-max": ${promotedMax} }` : ""} });
`;

export async function monitors(lab: Lab): Promise<string[]> {
  return parseCib(await cibText(lab))
    .primitives.get("db")!
    .operations.filter(({ name }) => name === "monitor")
    .map(({ interval, attributes }) => `${attributes.role} ${interval} ${attributes.timeout}`)
    .sort();
}
