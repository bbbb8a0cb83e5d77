/** The policy that a program states with `expect` and `accept`, in the form in which the nodes read it. */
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
