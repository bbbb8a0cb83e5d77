// Enforces the floors of provider/src, also for imports of types. docs/internals/architecture.md describes them.
// .dependency-cruiser.runtime.mjs has the rules on what is loaded at run time.

/** From the bottom up. Each floor may import only those before it, so the code below mail/ knows nothing of mail. */
const floors = [
  ["common/"],
  ["ssh/", "node/"],
  ["pacemaker/"],
  ["inspect/"],
  ["engine/"],
  ["resources/"],
  ["machines/"],
  ["mail/"],
  ["cli/", "index.ts", "provider.ts", "registry.ts"],
];

/** The code that only parses, compares and builds commands. */
const pure = "^provider/src/(.*/(model|plan)|pacemaker/(marks|pcs))/";

/** Returns the pattern for these folders and files of provider/src. */
export const sources = (names) => `^provider/src/(${names.join("|").replaceAll(".", "\\.")})`;

export const forbid = (name, comment, from, to) => ({ name, comment, severity: "error", from, to });

export default {
  forbidden: [
    ...floors
      .slice(0, -1)
      .map((floor, index) =>
        forbid(
          `floor-${floor[0].replace("/", "")}`,
          "A floor must not import a higher one, not even a type. Move the type down, or declare the part that you need.",
          { path: sources(floor) },
          { path: sources(floors.slice(index + 1).flat()) },
        ),
      ),
    forbid(
      "pure-has-no-effects",
      "Pure code imports only pure code, and the texts of the programs that run on the nodes.",
      { path: pure },
      { path: "^provider/src/", pathNot: [pure, sources(["common/", "node/"])] },
    ),
    forbid("no-circle", "Files must not import each other in a circle, not even types.", {}, { circular: true }),
    forbid(
      "folder-without-floor",
      "Give each new top-level folder or file a place in .dependency-cruiser.mjs.",
      {},
      { path: "^provider/src/", pathNot: sources(floors.flat()) },
    ),
  ],
  options: { doNotFollow: { path: "node_modules" }, tsPreCompilationDeps: true },
};
