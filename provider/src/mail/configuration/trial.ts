/** Defines the trial that tests a new Postfix configuration with a start and with SMTP sessions. */
import type { FilesNode } from "../../engine/files/inspect";
import type { TrialFinding, Trial } from "../../engine/files/trial";
import type { Warn } from "../../common/reporter";
import type { TimeoutScale } from "../../common/timeoutFactor";
import { instanceOfConfigFolder, postfixServiceNames } from "../model/instance";
import type { ServerExpectation } from "./model/expectation";
import type { StatedPolicy } from "./model/policy";
import { longPythonCommand, pythonCommand } from "../../common/python";
import { programOf } from "../../node/program";

/** The wording for each external server that Postfix may depend on, keyed by the `subject` of the finding. */
const serverDescriptions: Readonly<Record<string, string>> = {
  milter: "a milter",
  sasl: "the SASL server",
  policy: "a policy server",
  filter: "the proxy filter",
  "content-filter": "the content filter",
  database: "a database",
};

const requiresAdvice = `If the cluster is to start that server before Postfix, add it to "requires"`;

/** The harms, by the kind of their finding. Its `subject` is the name by which the input `accept` permits it. */
const harms: Readonly<Record<string, string>> = {
  "open-relay": "Postfix would relay mail for outsiders",
  "lost-recipients": "a list of recipients would lose most of its entries",
  "next-hop": "a next hop does not take mail with the new settings, although it does with the present ones",
  "unprepared-hop": "the login at a next hop fails, and the node lacks SASL's plugins or the certificate authorities",
};

function describeFinding({ kind, subject }: TrialFinding): string {
  const server = serverDescriptions[subject] ?? subject;
  if (kind in harms) return `${harms[kind]} (${subject})`;
  switch (kind) {
    case "broken-expectation":
      return `an expectation is broken: ${subject}`;
    case "awaited-expectation":
      return `an expectation is broken now, and will be tried again during the update: ${subject}`;
    case "untried-expectation":
      return `an expectation was not tried, because the trial reaches no database: ${subject}`;
    case "awaited-hop":
      return `${harms["unprepared-hop"]}. The update refuses the change unless the login works by then`;
    case "fails":
      return `${subject} fails in a trial of the new configuration`;
    case "new-start":
      return `${subject} would no longer start`;
    case "start":
      return `${subject} does not start in a trial, with the present files either`;
    case "awaited":
      return `${subject} needs a file that a SynchronizedFiles resource of the program installs, and will be tested again during the update`;
    case "worse":
      return `${subject} fails an SMTP test that passed before the change`;
    case "unwell":
      return `${subject} does not work, but it is new or was already failing before the change`;
    case "no-sandbox":
      return "the new configuration was not tested, because Linux namespaces are not permitted";
    case "incomplete":
      return "the trial of the new configuration could not be completed";
    case "new-transport":
      return `${subject} names a transport that does not exist, so Postfix would defer its mail`;
    case "transport":
      return `${subject} names a transport that does not exist, as before the change, so Postfix defers its mail`;
    case "removed-filter":
      return `${subject} is the transport of a content filter that mail must still pass, so Postfix would defer that mail`;
    case "new-jail":
      return `${subject} would resolve no names, because nothing fills its chroot jail`;
    case "jail":
      return `${subject} resolves no names, as before the change, because nothing fills its chroot jail`;
    case "new-server":
      return `the change makes Postfix depend on ${server} that it cannot reach`;
    case "awaited-server":
      return `the change makes Postfix depend on ${server} that it cannot reach now. The update refuses the change unless it can by then. ${requiresAdvice}`;
    default:
      return `Postfix depends on ${server} that is not responding, and may refuse mail until it responds`;
  }
}

function remedyFor(findings: readonly TrialFinding[]): string {
  const has = (wanted: string): boolean => findings.some(({ kind }) => kind === wanted);
  const names = new Set(findings.filter(({ kind }) => kind in harms).map(({ subject }) => `"${subject}"`));
  const ofPolicy = [
    ...(has("broken-expectation") ? [`If the policy is meant to change, change "expect" too.`] : []),
    ...(names.size > 0
      ? [`If you mean exactly this, add to the Postfix configuration: accept: [${[...names].join(", ")}].`]
      : []),
  ];
  return [correctionFor(has), ...ofPolicy].join(" ");
}

function correctionFor(has: (kind: string) => boolean): string {
  if (has("new-server")) return `Make the server reachable first, or correct the files. ${requiresAdvice}.`;
  return has("removed-filter")
    ? `Keep that service of master.cf, and remove it in a later update, when the filter's mail has left. "postsuper -r ALL" takes the filter off the queued mail.`
    : "Correct the files.";
}

export interface TrialOptions {
  /** The folder of the instance's configuration. */
  readonly folder: string;
  /** The paths of all files that the configuration may write or build. */
  readonly paths: readonly string[];
  /** The paths of the files that other resources of the program install on the nodes. */
  readonly pathsOfOthers: readonly string[];
  readonly accept?: readonly string[] | undefined;
  /** The path of the file with the expectations. Without it, none are tried. */
  readonly expectFile?: string | undefined;
  readonly expectation: (node: FilesNode, isPreflight: boolean) => ServerExpectation;
  readonly warn: Warn;
  readonly scale?: TimeoutScale;
}

/**
 * Returns the trial of a Postfix configuration. It holds an SMTP dialogue with each service, first of a temporary
 * Postfix that runs on the staged copy of the files, and then of the live Postfix. It also runs the
 * start commands of the node's unit on the staged copy.
 */
export function postfixTrial(options: TrialOptions): Trial {
  const { folder, paths, pathsOfOthers, accept = [], expectFile = "", expectation, warn, scale = {} } = options;
  const policy: StatedPolicy = { accept, expectFile, pathsOfOthers };
  const isAccepted = ({ kind, subject }: TrialFinding): boolean => kind in harms && accept.includes(subject);
  const mentionsFileOfOtherResource = ({ lines }: TrialFinding): boolean =>
    lines.some((line) => pathsOfOthers.some((path) => line.includes(path)));
  return {
    staged: (node, isPreflight) => [
      ...longPythonCommand(programOf("trial.staged", scale)),
      postfixServiceNames(instanceOfConfigFolder(folder)).join(" "),
      JSON.stringify(policy),
      JSON.stringify(expectation(node, isPreflight)),
      folder,
      `{${folder}}`,
      ...paths,
    ],
    live: pythonCommand("-c", programOf("trial.live", scale), folder),
    refusing: ["fails", "new-start", "worse", "new-server", "new-transport", "new-jail", "removed-filter"].concat(
      "broken-expectation",
      Object.keys(harms),
    ),
    isAccepted,
    inPreview(finding) {
      // Any resource of the program, also one of another provider, may start the server before the rollout.
      if (finding.kind === "new-server") return { ...finding, kind: "awaited-server" };
      // The same update may install the packages.
      if (finding.kind === "unprepared-hop") return { ...finding, kind: "awaited-hop" };
      if (finding.kind === "broken-expectation" && mentionsFileOfOtherResource(finding))
        return { ...finding, kind: "awaited-expectation" };
      return ["fails", "new-start"].includes(finding.kind) && mentionsFileOfOtherResource(finding)
        ? { ...finding, kind: "awaited" }
        : finding;
    },
    remedy: remedyFor,
    describe: (finding) => (isAccepted(finding) ? "as the program accepts, " : "") + describeFinding(finding),
    howToSkip: `If the configuration is right as it is, set "trial" to false.`,
    warn,
  };
}
