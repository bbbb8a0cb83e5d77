// Enforces the order of the folders around provider/src. Unlike ESLint's rule on imports, it also sees `import()`.
import { forbid } from "./.dependency-cruiser.mjs";

export default {
  forbidden: [
    forbid("no-circle", "Files must not import each other in a circle, not even types.", {}, { circular: true }),
    forbid(
      "harness-and-lab-are-lowest",
      "Move what they need into harness/ or lab/.",
      { path: "^(harness|lab)/" },
      { path: "^(tests|soak|bench|scripts)/" },
    ),
  ],
  options: { doNotFollow: { path: "node_modules|^(provider|dist|tests|scripts)/" }, tsPreCompilationDeps: true },
};
