/** Program text and steps that the tests of config/ and kinds/ share. */
import assert from "node:assert/strict";
import type { Lab } from "../../../lab";
import {
  epoch,
  failedWith,
  nothingChanged,
  onNode,
  succeeded,
  type Outcome,
  type Project,
} from "../../../harness/cluster";

/**
 * Declares a resource, and a variable for it whose name has "_" in place of "-".
 *
 * @param inputs an object, or JavaScript text if they refer to other resources
 */
export function declare(type: string, name: string, inputs: object | string, options = "{}"): string {
  const text = typeof inputs === "string" ? inputs : `...${JSON.stringify(inputs)}`;
  return `const ${name.replaceAll("-", "_")} = new pacemaker.${type}("${name}", { connection, ${text} }, ${options});\n`;
}

export const primitive = (name: string, agent: string, inputs = "", options = "{}"): string =>
  declare("Primitive", name, `agent: "${agent}", ${inputs}`, options);

export const dummy = (name: string, inputs = "", options = "{}"): string =>
  primitive(name, "ocf:pacemaker:Dummy", inputs, options);

export const dummies = (...names: string[]): string => names.map((name) => dummy(name)).join("");

export const constraint = (kind: string, id: string, inputs: string): string =>
  `new pacemaker.${kind}Constraint("${id}", { connection, ${inputs} });\n`;

/** A group of resources that the program has declared before. */
export const groupOf = (name: string, members: readonly string[], inputs = ""): string =>
  declare("ResourceGroup", name, `members: [${members.map((id) => `${id}.resourceId`).join(", ")}], ${inputs}`);

/** Runs commands on the first node, as an operator would. Each line has its own time limit. */
export async function shell(lab: Lab, script: string): Promise<string> {
  let output = "";
  for (const line of script.split(/(?<!\\)\n/)) output += await onNode(lab, lab.nodes[0]!.name, "/bin/sh", "-ec", line);
  return output;
}

/** A command that adds XML to a section of the CIB. It takes a tenth of the time of pcs. */
export const createXml = (section: string, xml: string): string =>
  `cibadmin --create --scope ${section} --xml-text '${xml}'`;

/** A command that creates resources of the agent Dummy. */
export const createDummies = (...ids: string[]): string =>
  ids
    .map((id) => createXml("resources", `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`))
    .join("\n");

/** Runs `pulumi up` with another program. It has to succeed. */
export async function deploy(project: Project, program: string, args: readonly string[] = []): Promise<Outcome> {
  project.writeProgram(program);
  return succeeded(await project.up(args));
}

/** Runs `pulumi preview` with another program, and returns its output. It has to succeed. */
export async function previewOf(project: Project, program: string, args: readonly string[] = []): Promise<string> {
  project.writeProgram(program);
  return succeeded(await project.preview(args)).output;
}

export type Refusal = readonly [program: string, ...words: (string | RegExp)[]];

/** Asserts that the preview of each program fails. Each needs its own, because the engine stops at the first error. */
export async function assertRefused(project: Project, refusals: readonly Refusal[]): Promise<string[]> {
  const version = await epoch(project.lab);
  const outputs = [];
  for (const [program, ...words] of refusals) {
    project.writeProgram(program);
    outputs.push(failedWith(await project.preview(), ...words).output);
  }
  assert.equal(await epoch(project.lab), version);
  return outputs;
}

/** Asserts that an update after a refresh changes no resource and writes nothing to the CIB. */
export async function assertUpToDate(project: Project): Promise<void> {
  const version = await epoch(project.lab);
  nothingChanged(await project.up(["--refresh"]));
  assert.equal(await epoch(project.lab), version);
}
