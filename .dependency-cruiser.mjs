// Enforces the layers of provider/src, also for imports of types. docs/internals/architecture.md describes them.
// .dependency-cruiser.runtime.mjs has the rules on what is loaded at run time.

/** From the bottom up. Each layer may import only those before it, so that the folders cannot form a circle. */
const layers = [
  "common/",
  "python/",
  "ssh/",
  "pcs/",
  "model/",
  "marks/",
  "postfix/",
  "plan/",
  "manifest/",
  "pulumi/",
  "sdk/",
  "index.ts",
  "cluster/",
  "remotePostfix/",
  "fencing/",
  "diagnosis/",
  "preflight/",
  "lint/",
  "session/",
  "await/",
  "files/",
  "operations/",
  "lifecycle/",
  "preview/",
  "handlers/",
  "resources/",
  "adopt/",
  "provider.ts",
  "plugin/",
  "commands/",
];

/** Returns the pattern for these folders and files of provider/src. */
export const sources = (names) => `^provider/src/(${names.join("|").replaceAll(".", "\\.")})`;

export const forbid = (name, comment, from, to) => ({ name, comment, severity: "error", from, to });

export default {
  forbidden: [
    ...layers
      .slice(0, -1)
      .map((layer, index) =>
        forbid(
          `layer-${layer.replace("/", "")}`,
          "A layer must not import a higher one, not even a type. Move the type down, or declare the part that you need.",
          { path: sources([layer]) },
          { path: sources(layers.slice(index + 1)) },
        ),
      ),
    forbid("no-circle", "Files must not import each other in a circle, not even types.", {}, { circular: true }),
    forbid(
      "folder-without-layer",
      "Give each new top-level folder or file a place in .dependency-cruiser.mjs.",
      {},
      { path: "^provider/src/", pathNot: sources(layers) },
    ),
  ],
  options: { doNotFollow: { path: "node_modules" }, tsPreCompilationDeps: true },
};
