/** Helpers for the file-backed and the live tests of constraints. */

export const dummies = (...ids: string[]): string =>
  ids
    .map((id) => `const ${id} = new pacemaker.Primitive("${id}", { connection, agent: "ocf:pacemaker:Dummy" });\n`)
    .join("");

export const constraint = (kind: string, id: string, inputs: string): string =>
  `new pacemaker.${kind}Constraint("${id}", { connection, ${inputs} });\n`;

const rule = "#uname eq node-03 or (defined x and not_defined y)";

/** One constraint of each type and form. */
export const declared = (score: string, kind = "Optional") =>
  dummies("a", "b", "c", "d") +
  constraint("Location", "near", `resource: a, node: "node-01", score: ${score}`) +
  constraint("Location", "ruled", `resource: a.resourceId, rule: "${rule}", score: "-INFINITY"`) +
  constraint("Colocation", "beside", `resource: b, withResource: a, score: 500`) +
  constraint("Colocation", "all", `sets: [{ resources: [c, d], sequential: false }], score: 10`) +
  constraint("Order", "then", `first: a, then: "b", kind: "${kind}"`) +
  constraint("Order", "sets", `sets: [{ resources: [a, b], sequential: false }, { resources: [c] }]`) +
  constraint("Ticket", "berlin", `ticket: "berlin", resource: d, lossPolicy: "freeze"`);

export const tag = (what: string): string =>
  `const night = new pacemaker.Tag("night", { connection, resources: [${what}] });\n`;
