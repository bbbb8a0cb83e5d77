import { isSuite, suites, type Suite } from "../../lab/plan";

export type DemoCommand =
  | { verb: "help" }
  | { verb: "tour"; suite?: Suite; fromScratch?: true }
  | { verb: "down" }
  | { verb: "pulumi"; argv: string[] };

export class UsageError extends Error {}

export const usage = `Usage: npm run demo [-- WHAT]

  (nothing)            bring up two machines, run the README's program on them, and show that it works
  --suite ${suites.join("|")}
                       the nodes' Debian: ${suites[0]}, or what is up already, unless told
  --from-scratch       start from machines without the cluster packages. It may be combined with --suite
  --down               remove its cluster and its stack
  pulumi ARGS...       the Pulumi CLI on the demo's stack: preview, up, refresh, destroy, stack, config, ...`;

/** @param env holds the options that npm has taken for its own, since no "--" stood before them */
export function parseDemo(words: readonly string[], env: NodeJS.ProcessEnv = process.env): DemoCommand {
  const [first, second, ...more] = words;
  if (first === "pulumi") return { verb: "pulumi", argv: words.slice(1) };
  if (words.includes("--from-scratch")) {
    const rest = parseDemo(
      words.filter((word) => word !== "--from-scratch"),
      {},
    );
    if (rest.verb === "tour") return { ...rest, fromScratch: true };
    throw new UsageError(`The demo does not know "${words.join(" ")}".`);
  }
  const kept = ["down", "suite", "from-scratch"].find((name) => env[`npm_config_${name.replace("-", "_")}`]);
  if (first === undefined && kept !== undefined)
    throw new UsageError(`npm has kept --${kept} for itself: write "npm run demo -- --${kept}".`);
  if (first === undefined) return { verb: "tour" };
  if (words.length === 1) {
    if (first === "--help" || first === "-h") return { verb: "help" };
    if (first === "--down") return { verb: "down" };
  }
  const suite = first.startsWith("--suite=")
    ? first.slice("--suite=".length)
    : first === "--suite"
      ? second
      : undefined;
  if (suite === undefined || more.length > 0 || (second && second !== suite))
    throw new UsageError(`The demo does not know "${words.join(" ")}".`);
  if (!isSuite(suite)) throw new UsageError(`--suite is ${suites.join(" or ")}, not "${suite}".`);
  return { verb: "tour", suite };
}
