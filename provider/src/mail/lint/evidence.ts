/** What the lint knows about Postfix, and how it is read from a node. */
import { pythonCommand } from "../../common/python";
import type { TimeoutScale } from "../../common/timeoutFactor";
import { jobsFor, outputOf, runJobs, runScript, type JobResults, type Jobs } from "../../inspect/lint/collect/jobs";
import { servicePrimitives, type LintEvidence, type NodeSnapshot } from "../../inspect/lint/evidence";
import type { ServiceProbe } from "../../inspect/lint/service";
import type { Primitive } from "../../pacemaker/model/cib";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { readPostfixSetups } from "../comparison/configDifferences";
import { postfixSetupScript, type DeclaredDifferences, type PostfixSetup } from "../comparison/model/sync";
import type { StackPolicy } from "../configuration/policy";
import { emptyMynetworksOption, findConfigFolderCommand, postfixInstanceOfUnit } from "../model/instance";
import { greetingParameters, type PostfixSettings } from "../model/listening";
import { parseListeners, showListenersCommand, type Listener } from "./owners";
import { serverUsesProgram, type PostfixTexts, type ServerUse } from "./uses";
import { parseMainCf } from "../configuration/model/syntax";

/** The input of the rules on mail. Only the command `lint` collects what this adds. */
export interface MailEvidence extends LintEvidence, Partial<DeclaredDifferences> {
  readonly nodes: ReadonlyMap<string, MailNodeSnapshot>;
  /** For whom each Postfix relays although it must not. */
  readonly relaying?: readonly StackPolicy[];
}

export interface MailNodeSnapshot extends NodeSnapshot {
  /** The Postfix configuration on the node, by instance name. */
  readonly postfix?: ReadonlyMap<string, PostfixSnapshot>;
}

/** The configuration of one Postfix instance on one node. */
export interface PostfixSnapshot {
  readonly folder: string;
  readonly settings: PostfixSettings;
  readonly setup: PostfixSetup;
  /** The sockets of the node's services, to which Postfix may connect. */
  readonly listeners?: readonly Listener[];
  readonly uses?: readonly ServerUse[];
}

/** Returns the Postfix instance that a primitive runs as a systemd unit. */
export function systemdInstanceOf({ agent }: Primitive): string | undefined {
  return postfixInstanceOfUnit(/^systemd:(.+)$/.exec(agent)?.[1] ?? "");
}

/** Returns the inspection of all Postfix instances that the cluster runs. */
export function probePostfix(session: NodeClient, evidence: LintEvidence, node: string): ServiceProbe {
  const instances = [...new Set(servicePrimitives(evidence).flatMap((one) => systemdInstanceOf(one) ?? []))].sort();
  return {
    jobs: postfixJobs(instances, session.connection, node),
    read: (results) => addServerUses(session, node, parsePostfixSnapshots(instances, results)),
  };
}

/** Inspects only one Postfix instance on a node. Returns undefined if its configuration cannot be read. */
export function inspectPostfix(
  session: NodeClient,
  node: string,
  instance: string,
): Promise<PostfixSnapshot | undefined> {
  const jobs = postfixJobs([instance], session.connection, node);
  return runJobs(session, node, jobs, (results) => parsePostfixSnapshots([instance], results).get(instance));
}

/**
 * A shell script that prints the Postfix parameters. Its arguments are the command that prints the configuration
 * directory.
 */
const showPostfixSettingsScript = `folder=$("$@") && exec postconf -c "$folder" ${emptyMynetworksOption} -x ${greetingParameters.join(" ")}`;

export function postfixJobs(instances: readonly string[], scale: TimeoutScale = {}, node = ""): Jobs {
  return {
    ...(instances.length > 0 && { listeners: { argv: showListenersCommand } }),
    ...jobsFor(instances, "folder", (instance) => ({ argv: findConfigFolderCommand(instance) })),
    ...jobsFor(instances, "setup", (instance) => ({
      argv: pythonCommand("-"),
      stdin: postfixSetupScript(instance, { node, scale }),
    })),
    ...jobsFor(instances, "settings", (instance) => ({
      argv: ["/bin/sh", "-c", showPostfixSettingsScript, "postconf", ...findConfigFolderCommand(instance)],
    })),
  };
}

/** Leaves out an instance for which a command has failed. */
function parsePostfixSnapshots(instances: readonly string[], results: JobResults): Map<string, PostfixSnapshot> {
  return new Map(
    instances.flatMap((instance) => {
      const [folder, setup, settings] = ["folder", "setup", "settings"].map((prefix) =>
        outputOf(results, `${prefix} ${instance}`),
      );
      if (!folder || !setup || !settings) return [];
      const parsedSetup = JSON.parse(setup) as PostfixSetup;
      const snapshot = {
        folder: folder.trim().split("\n").at(-1)!,
        setup: parsedSetup,
        listeners: parseListeners(outputOf(results, "listeners") ?? ""),
        settings: { parameters: parseMainCf(settings), services: Object.values(parsedSetup.master) },
      };
      return [[instance, snapshot] as const];
    }),
  );
}

async function addServerUses(
  session: NodeClient,
  node: string,
  snapshots: ReadonlyMap<string, PostfixSnapshot>,
): Promise<Pick<MailNodeSnapshot, "postfix">> {
  const postfix = new Map<string, PostfixSnapshot>();
  for (const [instance, one] of snapshots) {
    const setup = (await readSetupWithSudo(session, node, instance)) ?? one.setup;
    postfix.set(instance, { ...one, setup, uses: await findServerUses(session, node, setup) });
  }
  return { postfix };
}

/** The inspection script runs without sudo, so for a login other than root it leaves out files such as passwords. */
async function readSetupWithSudo(
  session: NodeClient,
  node: string,
  instance: string,
): Promise<PostfixSetup | undefined> {
  const { user = "root", sudo } = session.connection;
  if (user === "root" || sudo === false) return undefined;
  return (await readPostfixSetups(session, [node], instance)).setups.get(node);
}

/** Returns the servers that the settings name, except those that Postfix spawns itself. The node only runs the search. */
export function findServerUses(session: NodeClient, node: string, settings: PostfixTexts): Promise<ServerUse[]> {
  return runScript(session, node, serverUsesProgram(settings), (text) => JSON.parse(text) as ServerUse[]);
}
