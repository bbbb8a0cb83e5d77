/** Implements the `verify` input, which tests a mail service over SMTP from outside the node that runs it. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError } from "../../common/errors";
import type { ClusterStatus } from "../../pacemaker/model/status";
import {
  findDialogueProblems,
  dialogueRequest,
  smtpDialogueScript,
  type Dialogue,
  type SmtpExpectations,
} from "./model/dialogue";
import { pythonCommand } from "../../common/python";
import { parseToolOutput, findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { indent } from "../../common/reporter";
import { runLocalSmtpDialogue } from "./dialogue";
import { quoteOutput, withPrintable } from "../../common/toolOutput";

/** Where an SMTP check connects from: a node that does not run the service, or the machine that runs Pulumi. */
export type Viewpoint = "passive" | "pulumi";

/** The expected SMTP responses of a mail service, and where to check them from. */
export interface Verification extends SmtpExpectations {
  readonly from?: readonly Viewpoint[];
}

/** The running mail service to check. */
export interface MailService {
  readonly resource: string;
  /** The node that runs the service. */
  readonly node: string;
  readonly addresses: readonly string[];
}

/** The result of checking one address from one machine. */
interface CheckResult {
  readonly from: string;
  readonly address: string;
  readonly problems: readonly string[];
  /** The transcript of the SMTP session. */
  readonly wire: readonly string[];
}

/**
 * Runs an SMTP session with each address of the service. By default it connects from a passive node, and from this
 * machine if that can reach the address.
 *
 * @throws PacemakerError (cluster) with the unmet expectations and the SMTP transcript.
 */
export async function checkFromOutside(
  session: NodeClient,
  status: ClusterStatus,
  service: MailService,
  verification: Verification,
): Promise<void> {
  const failedChecks = await findFailedChecks(session, status, service, verification);
  if (failedChecks.length === 0) return;
  throw new PacemakerError(
    "cluster",
    `${service.resource} is Started on ${service.node}, but does not respond to an SMTP client as "verify" specifies:\n` +
      `${formatFailedChecks(failedChecks, verification)}\nFix the service's configuration, or correct "verify", and run this again.`,
  );
}

/**
 * Runs the same check as `checkFromOutside` for a refresh, and logs unmet expectations as a warning.
 *
 * @returns whether the service responds as expected
 */
export async function recheckFromOutside(
  session: NodeClient,
  status: ClusterStatus,
  service: MailService,
  verification: Verification,
): Promise<boolean> {
  const failedChecks = await findFailedChecks(session, status, service, verification);
  if (failedChecks.length === 0) return true;
  session.reporter.warn(
    service.resource,
    `is Started on ${service.node}, but does not respond to an SMTP client as "verify" specifies:\n` +
      `${formatFailedChecks(failedChecks, verification)}\nFix the service's configuration; the next "pulumi up" checks it again.`,
  );
  return false;
}

function formatFailedChecks(failedChecks: readonly CheckResult[], { port }: Verification): string {
  return failedChecks
    .map(
      ({ from, address, problems, wire }) =>
        `- ${address}, port ${port}, seen from ${from}: ${problems.join("; ")}` +
        (wire.length > 0 ? `\n${indent(wire.slice(0, 40).join("\n"))}` : ""),
    )
    .join("\n");
}

/** Checks every address from every viewpoint in parallel, and returns the results that have problems. */
async function findFailedChecks(
  session: NodeClient,
  status: ClusterStatus,
  { resource, node, addresses }: MailService,
  verification: Verification,
): Promise<CheckResult[]> {
  const from = verification.from ?? ["passive", "pulumi"];
  const now = new Date();
  const clusterNode = from.includes("passive") ? await chooseClientNode(session, status, resource, node) : undefined;
  const results = addresses.flatMap((address) => {
    const evaluateDialogue = async (
      origin: string,
      pendingDialogue: Promise<Dialogue>,
      ignoreIfUnreachable: boolean,
    ): Promise<CheckResult[]> => {
      const dialogue = await pendingDialogue;
      if (ignoreIfUnreachable && !dialogue.isConnected) return [];
      const problems = findDialogueProblems(dialogue, verification, now);
      return [{ from: origin, address, problems, wire: dialogue.wire }];
    };
    return [
      ...(clusterNode
        ? [evaluateDialogue(clusterNode.node, runSmtpDialogueOnNode(clusterNode, address, verification), false)]
        : []),
      ...(from.includes("pulumi")
        ? [
            evaluateDialogue(
              "the machine that runs Pulumi",
              runLocalSmtpDialogue(address, verification, session.connection),
              // This machine may have no route to the address. That is an error only if `from` explicitly lists
              // "pulumi".
              verification.from === undefined,
            ),
          ]
        : []),
    ];
  });
  return (await Promise.all(results)).flat().filter(({ problems }) => problems.length > 0);
}

/**
 * Returns the node to connect from: a reachable passive node, or else the active node. Warns and returns undefined if
 * none is reachable.
 */
async function chooseClientNode(
  session: NodeClient,
  { nodes }: ClusterStatus,
  resource: string,
  active: string,
): Promise<ClusterNode | undefined> {
  const passive = nodes
    .filter(({ name, online, pending }) => online && !pending && name !== active)
    .map(({ name }) => name);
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

/** The timeout of a whole SMTP session. Each single reply has a timeout of 15 s. */
const dialogueTimeoutSeconds = 100;

/** Runs the SMTP session from a node, with a Python script, and returns its record. */
async function runSmtpDialogueOnNode(
  { host, node }: ClusterNode,
  address: string,
  expected: SmtpExpectations,
): Promise<Dialogue> {
  const { port } = expected;
  const request = dialogueRequest(address, expected, host);
  const argv = pythonCommand("-", request);
  const { code, stdout, stderr } = await host.exec(argv, {
    reads: true,
    stdin: smtpDialogueScript(),
    timeoutSeconds: dialogueTimeoutSeconds,
  });
  if (code === 0)
    return parseToolOutput({ host, node }, "the SMTP check", stdout, (text) =>
      withPrintable(host, JSON.parse(text) as Dialogue, ["wire", "error"]),
    );
  throw new PacemakerError(
    "cluster",
    `the SMTP check of ${address}, port ${port}, could not be run from ${node} (exit code ${code}):\n${quoteOutput(host, stderr || stdout)}\n` +
      `The check needs Python on that node. pcs also needs Python, so check that "pcs --version" works there.`,
    host.address,
  );
}
