// Enforces the layers of provider/src. docs/architecture.md describes them.

/** From the bottom up. A folder may import those in its own row and in the rows before it. */
const layers = [
  ["common", "ssh"],
  ["pcs"],
  ["model", "marks/(?!operations/)"],
  ["postfix/(?!remote/)"],
  ["plan"],
  ["pulumi", "manifest"],
  ["sdk"],
  ["cluster", "diagnosis", "postfix/remote"],
  ["session"],
  ["operations", "marks/operations", "lint"],
  ["lifecycle", "preview"],
  ["resources"],
  ["adopt"],
  ["plugin", "commands"],
];

const folders = (names) => `^provider/src/(${names.map((name) => (name.endsWith(")") ? name : `${name}/`)).join("|")})`;

const forbid = (name, comment, from, to) => ({ name, comment, severity: "error", from, to });

export default {
  forbidden: [
    ...layers
      .slice(0, -1)
      .map((row, index) =>
        forbid(
          `layer-${row[0].split("/")[0]}`,
          "A layer must not load a higher one. Only types may be imported from above.",
          { path: folders(row) },
          { path: folders(layers.slice(index + 1).flat()) },
        ),
      ),
    forbid(
      "program-loads-no-provider",
      "A program loads the classes, which must not load zod, ssh2 or the handlers.",
      { path: "^provider/src/index\\.ts$" },
      { path: `node_modules/(zod|ssh2|saxes)/|${folders(["ssh", "cluster", "lifecycle"])}`, reachable: true },
    ),
    forbid(
      "ssh2-only-in-ssh",
      "Other code reaches the nodes through the Host interface.",
      { pathNot: folders(["ssh"]) },
      { path: "node_modules/ssh2/" },
    ),
    forbid(
      "pulumi-only-at-the-edge",
      "The handlers must also run in the CLI and in tests, without Pulumi's SDK.",
      { pathNot: folders(["sdk", "plugin"]) },
      { path: "node_modules/@pulumi/" },
    ),
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    // Imports of types are erased by the compiler, and so are not seen.
    tsPreCompilationDeps: false,
  },
};
