/** The tests of a mail service after a start and in a refresh: the `verify` input, and the intake test. */
import { checkIntake } from "./awaitIntake";
import { warnOfRefusingHops } from "./refusingHops";
import type { StartedResources } from "../../engine/waits/start";
import type { Cib } from "../../pacemaker/model/cib";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { VerifiedInputs } from "../../resources/hooks";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError } from "../../common/errors";
import { onlineNodesOf, type ClusterStatus } from "../../pacemaker/model/status";
import { findDialogueProblems, dialogueProgram, type Dialogue, type SmtpExpectations } from "./model/dialogue";
import { findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { indent } from "../../common/reporter";
import { runLocalSmtpDialogue } from "./dialogue";
import { quoteOutput } from "../../common/toolOutput";
import { callNode } from "../../pacemaker/nodes/runProgram";
import type { ExecResult } from "../../ssh/exec";

/** The number of days for which a certificate must remain valid, unless `certificate.days` is set. */
const defaultCertificateDays = 7;

/** @throws PacemakerError (cluster) with the unmet expectations and the SMTP transcript. */
export async function verifyStarted(
  session: ClusterSession,
  inputs: VerifiedInputs,
  started: StartedResources | undefined,
): Promise<void> {
  if (!started) return;
  const faults = await describeFaults(session, inputs, started);
  if (faults !== undefined)
    throw new PacemakerError(
      "cluster",
      `${inputs.resourceId} ${faults}\nFix the service's configuration, or correct "verify", and run this again.`,
    );
  await Promise.all([
    checkIntake(session, started, inputs),
    warnOfRefusingHops(session, [inputs.resourceId, ...(inputs.members ?? [])], started),
  ]);
}

/** Warns of unmet expectations, and returns whether the service responds as expected. */
export async function verifyOnRefresh(
  session: ClusterSession,
  inputs: VerifiedInputs,
  { node, cib, status }: Omit<StartedResources, "node"> & { node?: string | undefined },
): Promise<boolean> {
  const faults = node === undefined ? undefined : await describeFaults(session, inputs, { node, cib, status });
  if (faults === undefined) return true;
  session.reporter.warn(
    inputs.resourceId,
    `${faults}\nFix the service's configuration; the next "pulumi up" checks it again.`,
  );
  return false;
}

/** Returns the addresses of the resource's group, in hot or cold standby, or the resource's own address. */
function addressesToVerify(cib: Cib, { resourceId, group, members: declaredMembers }: VerifiedInputs): string[] {
  const members = cib.groups.get(group ?? resourceId)?.members ??
    declaredMembers ?? [resourceId, ...(findHotStandby(cib, resourceId)?.addresses ?? [])];
  return [...new Set(members)].flatMap((id) => {
    const primitive = cib.primitives.get(id);
    return primitive?.agent === "ocf:heartbeat:IPaddr2" ? (primitive.options.ip ?? []) : [];
  });
}

/**
 * Runs an SMTP session with each address of the service, all in parallel. By default it connects from a passive node, and
 * from this machine if that can reach the address.
 *
 * @returns the unmet expectations with the transcripts, worded to follow the resource's id. Undefined if there are none.
 */
async function describeFaults(
  session: NodeClient,
  inputs: VerifiedInputs,
  { node, cib, status }: StartedResources,
): Promise<string | undefined> {
  if (!inputs.verify) return undefined;
  const { certificate, from = ["passive", "pulumi"], ...others } = inputs.verify;
  const expected: SmtpExpectations = {
    port: 25,
    ...others,
    ...(certificate && { certificate: { days: defaultCertificateDays, ...certificate } }),
  };
  const now = new Date();
  const describe = (origin: string, address: string, dialogue: Dialogue): string[] => {
    const problems = findDialogueProblems(dialogue, expected, now);
    if (problems.length === 0) return [];
    const transcript = dialogue.wire.length > 0 ? `\n${indent(dialogue.wire.slice(0, 40).join("\n"))}` : "";
    return [`- ${address}, port ${expected.port}, seen from ${origin}: ${problems.join("; ")}${transcript}`];
  };
  const client = from.includes("passive")
    ? await chooseClientNode(session, status, inputs.resourceId, node)
    : undefined;
  const checkFromNode = async (address: string): Promise<string[]> =>
    client ? describe(client.node, address, await runSmtpDialogueOnNode(client, address, expected)) : [];
  const checkFromHere = async (address: string): Promise<string[]> => {
    if (!from.includes("pulumi")) return [];
    const dialogue = await runLocalSmtpDialogue(address, expected, session.connection);
    // This machine may have no route to the address. That is an error only if `from` explicitly lists "pulumi".
    const isExcused = !dialogue.isConnected && inputs.verify?.from === undefined;
    return isExcused ? [] : describe("the machine that runs Pulumi", address, dialogue);
  };
  const checks = addressesToVerify(cib, inputs).flatMap((address) => [checkFromNode(address), checkFromHere(address)]);
  const faults = (await Promise.all(checks)).flat();
  if (faults.length === 0) return undefined;
  return `is Started on ${node}, but does not respond to an SMTP client as "verify" specifies:\n${faults.join("\n")}`;
}

/**
 * Returns the node to connect from: a reachable passive node, or else the active node. Warns and returns undefined if
 * none is reachable.
 */
async function chooseClientNode(
  session: NodeClient,
  status: ClusterStatus,
  resource: string,
  active: string,
): Promise<ClusterNode | undefined> {
  const passive = onlineNodesOf(status).filter((name) => name !== active);
  for (const name of [...passive, active]) {
    const clusterNode = await findNodeByName(session, name);
    if (clusterNode) return clusterNode;
  }
  session.reporter.warn(
    resource,
    `the service could not be verified from another node: no node can be reached by ssh.`,
  );
  return undefined;
}

function runSmtpDialogueOnNode(
  { host, node }: ClusterNode,
  address: string,
  expected: SmtpExpectations,
): Promise<Dialogue> {
  const failure = ({ code, stdout, stderr }: ExecResult): Error =>
    new PacemakerError(
      "cluster",
      `the SMTP check of ${address}, port ${expected.port}, could not be run from ${node} (exit code ${code}):\n${quoteOutput(host, stderr || stdout)}\n` +
        `The check needs Python on that node. pcs also needs Python, so check that "pcs --version" works there.`,
      host.address,
    );
  return callNode({ host, node }, dialogueProgram, { address, expected }, failure);
}
