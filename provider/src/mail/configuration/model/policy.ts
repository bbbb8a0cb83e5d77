/**
 * What the trial of a change expects: the policy that a program states with `expect` and `accept`, in the form in which
 * the nodes read it, and which of the servers that Postfix depends on must answer.
 */
import type { TimeoutScale } from "../../../common/timeoutFactor";
import type { DesiredFile, ObservedFiles } from "../../../pacemaker/model/files";
import { programOf } from "../../../node/program";
import { findConfigFolderCommand } from "../../model/instance";

/** `PostfixExpectation` in mail/configuration/postfixConfiguration.ts describes the fields. */
export interface Expectation {
  readonly client: string;
  readonly sender: string;
  readonly recipient: string;
  readonly result: "accepted" | "refused";
  readonly login?: string | undefined;
  readonly port?: number | undefined;
  readonly nextHop?: string | undefined;
}

/** What the trial of a change is told. harms.py reads it. */
export interface StatedPolicy {
  /** The names of the harms that the program accepts. */
  readonly accept: readonly string[];
  /** The path of the file with the expectations. It is empty if none are to be tried. */
  readonly expectFile: string;
  /** The paths of the files that other resources of the program install on the nodes. */
  readonly pathsOfOthers: readonly string[];
}

/** Each resource has a file of its own, because several may configure one Postfix. report.py finds them by this name. */
export const expectFilePath = (folder: string, resource: string): string =>
  `${folder}/pulumi-pacemaker-expect-${resource}`;

/** Returns the file from which the trial and the check read the expectations. A node that never had any gets none. */
export function planExpectFile(
  path: string,
  {
    expect = [],
    service,
  }: { readonly expect?: readonly Expectation[] | undefined; readonly service?: string | undefined },
  seen: ObservedFiles,
): DesiredFile[] {
  if (expect.length === 0 && seen[path]?.sha256 === undefined) return [];
  const stated = expect.map(({ client, sender, recipient, result, login, port = login ? 587 : 25, nextHop }) => ({
    client,
    sender,
    recipient,
    result,
    login,
    port,
    nextHop,
  }));
  const content = `${JSON.stringify({ service, expect: stated }, undefined, 2)}\n`;
  return [{ path, content, owner: "root", group: "root", mode: "0644" }];
}

/** For whom a Postfix relays although it must not, or which expectations it breaks. */
export type PolicyQuestion = "relaying" | "expectations";

export interface PolicyReport {
  /** One sentence for each, with Postfix's reply. */
  readonly faults: readonly string[];
  /** Why the question could not be answered. */
  readonly error?: string;
}

/** Returns the Python program that asks a throw-away Postfix on the node's files, and prints a `PolicyReport`. */
export function policyProgram(
  question: PolicyQuestion,
  service: string,
  instance: string,
  scale: TimeoutScale,
): string {
  return programOf("trial.report", scale, [question, service, ...findConfigFolderCommand(instance)]);
}

/** What the trial expects of the servers on one node. verdict.py reads it. */
export interface ServerExpectation {
  /** Which servers are reported if they are down. "remote" leaves out those on the node itself. */
  readonly servers: "all" | "remote" | "none";
  /** Whether clients would meet the new files at once, so that a new server that is down refuses the change. */
  readonly serves: boolean;
  /** How long a server on the node may take to start listening. staged.py applies `timeoutFactor`. */
  readonly seconds: number;
  /** The addresses that the cluster may bring to the node. A server at one of them counts as being on the node. */
  readonly addresses: readonly string[];
}

export interface TrialSituation {
  /** "check" is Pulumi's check during an update, which the rollout follows. */
  readonly phase: "preview" | "check" | "rollout";
  readonly node: string;
  /** Whether Postfix serves clients on the node, and if so, whether the cluster runs it. */
  readonly postfix: "idle" | "clustered" | "standalone";
  /** The ids of the resources that Postfix requires. */
  readonly requires: readonly string[];
  /** The ids of further resources that may provide a server, such as the members of a group. */
  readonly others: readonly string[];
  readonly addresses: readonly string[];
  readonly nodesRunning: (id: string) => readonly string[];
}

/** systemd reports a unit of the type "simple" as started before it listens. */
const listenSeconds = 60;

export function expectServers(situation: TrialSituation): ServerExpectation {
  const { phase, node, postfix, requires, others, addresses, nodesRunning } = situation;
  const runsHere = (id: string): boolean => nodesRunning(id).includes(node);
  const hasRequired = requires.every(runsHere);
  const lenient = { serves: false, seconds: 0, addresses };
  if (phase === "check") return { ...lenient, servers: "none" };
  const serves =
    postfix === "clustered"
      ? // The update starts a required resource before the rollout, which judges it.
        hasRequired || phase === "rollout"
      : // The cluster may be about to take this Postfix over, and to start its servers.
        postfix === "standalone" && hasRequired && others.every((id) => nodesRunning(id).length > 0);
  if (serves) {
    const mayBeStarting = phase === "rollout" && requires.length > 0 && hasRequired;
    return { servers: "all", serves, seconds: mayBeStarting ? listenSeconds : 0, addresses };
  }
  // A preview may not have seen the other resources of the program yet.
  const mayStartLater = phase === "preview" || requires.length > 0 || !others.every(runsHere);
  return { ...lenient, servers: mayStartLater ? "remote" : "all" };
}
