/** Helpers for the file-backed and the live tests of Clone. */

export const dummy = (id: string, more = "", agent = "ocf:pacemaker:Dummy"): string =>
  `const ${id} = new pacemaker.Primitive("${id}", { connection, agent: "${agent}"${more} });\n`;

export const clone = (inputs: string, id = "all"): string =>
  `const ${id.replace("-", "_")} = new pacemaker.Clone("${id}", { connection, ${inputs} });\n` +
  `exports.nodes = ${id.replace("-", "_")}.nodes; exports.promoted = ${id.replace("-", "_")}.promotedNodes;\n`;

export const all = ["node-01", "node-02", "node-03"];
