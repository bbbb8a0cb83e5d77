import type { Finding, Trial } from "../../cluster/files/trial";
import type { Tell } from "../../common/reporter";
import { pythonCommand } from "../../common/python";
import { shipped } from "../../common/nodeScripts";

/** Makes modules of the sources in its first argument, and calls `main` of the last one. Nothing is installed. */
const loader = `import json, sys, types
for name, source in json.loads(sys.argv.pop(1)):
    module = sys.modules[name] = types.ModuleType(name)
    exec(compile(source, name + ".py", "exec"), vars(module))
module.main()`;

/** @param modules each after those that it imports */
function program(...modules: readonly string[]): string[] {
  const sources = ["findings", "configuration", "session", ...modules].map(
    (name) => [name, shipped(__dirname, `${name}.py`)],
  );
  return pythonCommand("-c", loader, JSON.stringify(sources));
}

const servers: Readonly<Record<string, string>> = {
  milter: "a milter",
  sasl: "the SASL server",
  policy: "a policy server",
  filter: "the proxy filter",
  database: "a database",
};

function describe({ kind, subject }: Finding): string {
  switch (kind) {
    case "fails":
      return `${subject} fails in a trial of the new configuration`;
    case "awaited":
      return `${subject} needs a file that a SynchronizedFiles of the program brings, and is tried again in the update`;
    case "worse":
      return `${subject} answers worse than before the change`;
    case "unwell":
      return `${subject} does not work, and was new or failed before the change too`;
    case "no-sandbox":
      return "the new configuration was not tried, because Linux namespaces are not permitted";
    case "incomplete":
      return "the trial of the new configuration could not be completed";
    default:
      return `Postfix needs ${servers[kind] ?? kind} that does not answer, and may refuse mail until it does`;
  }
}

export interface TrialOptions {
  /** The folder of the instance's configuration. */
  readonly folder: string;
  /** All files that the configuration may declare or build. */
  readonly paths: readonly string[];
  /** The files that other resources of the program bring to the nodes. */
  readonly pathsOfOthers: readonly string[];
  readonly warn: Tell;
}

/** Holds an SMTP dialogue with each service: of a throw-away Postfix on the private copy, and of the running one. */
export function postfixTrial({
  folder,
  paths,
  pathsOfOthers,
  warn,
}: TrialOptions): Trial {
  const namesFileOfOthers = ({ lines }: Finding): boolean =>
    lines.some((line) => pathsOfOthers.some((path) => line.includes(path)));
  return {
    staged: [
      ...program("sandbox", "throwaway", "dependencies", "staged"),
      ...[folder, `{${folder}}`, ...paths],
    ],
    live: [...program("live"), folder],
    refusing: ["fails", "worse"],
    inPreview: (finding) =>
      finding.kind === "fails" && namesFileOfOthers(finding)
        ? { ...finding, kind: "awaited" }
        : finding,
    describe,
    howToSkip: `If the configuration is right as it is, set "trial" to false.`,
    warn,
  };
}
