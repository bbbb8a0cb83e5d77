// Enforces what the modules of provider/src load at run time. A rule with `reachable` cannot leave out imports of types,
// so these rules need a run of their own.
import { forbid, sources } from "./.dependency-cruiser.mjs";

export default {
  forbidden: [
    forbid(
      "program-loads-no-provider",
      "A program loads the classes, which must not load zod, ssh2 or the handlers.",
      { path: sources(["index.ts"]) },
      {
        path: `node_modules/(zod|ssh2|saxes)/|${sources(["ssh/", "pacemaker/(cib|nodes|systemd|transaction)/", "engine/(lifecycle|handlers)/"])}`,
        reachable: true,
      },
    ),
    forbid(
      "ssh2-only-in-ssh",
      "Other code reaches the nodes through the Host interface.",
      { pathNot: sources(["ssh/"]) },
      { path: "node_modules/ssh2/" },
    ),
    forbid(
      "pulumi-only-at-the-edge",
      "The handlers must also run in the CLI and in tests, without Pulumi's SDK.",
      { path: sources(["provider.ts", "cli/main.ts"]) },
      { path: "node_modules/@pulumi/", reachable: true },
    ),
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    // Imports of types are erased by the compiler, and so are not seen.
    tsPreCompilationDeps: false,
  },
};
