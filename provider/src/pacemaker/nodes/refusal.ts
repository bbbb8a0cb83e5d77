/** Turns the failure of a Pacemaker command into an error with a remedy, and detects ACLs that hide the CIB. */
import { PacemakerError, type ErrorKind } from "../../common/errors";
import type { ExecResult } from "../../ssh/exec";
import { timeoutAdvice } from "../../common/timeoutFactor";
import { quoteOutput } from "../../common/toolOutput";
import { findCrmMonError } from "../model/status";
import type { ClusterNode } from "./clusterNode";

const cibadmin = "/usr/sbin/cibadmin";

/** Pacemaker's exit codes, as listed by `crm_error`: https://clusterlabs.org/projects/pacemaker/doc/ */
const exitInsufficientPrivileges = 4;
const exitTimeout = 124;
const exitNotConnected = 102;

const notInGroupRemedy =
  "The SSH user is not permitted to access the cluster: add it to the group haclient, or let it use sudo.";

/**
 * Builds the error for a failed Pacemaker command. If permission was denied, runs `id` on the node to tell whether the
 * SSH user is missing from the haclient group or is restricted by an ACL.
 */
export async function commandError(
  clusterNode: ClusterNode,
  command: string,
  result: ExecResult,
): Promise<PacemakerError> {
  const error = failure(clusterNode, command, result);
  if (result.code !== exitInsufficientPrivileges) return error;
  const idResult = await clusterNode.host.exec(["/usr/bin/id"], { reads: true }).catch(() => undefined);
  const user = /^uid=\d+\(([^)]+)\)/.exec(idResult?.stdout ?? "")?.[1];
  if (user === undefined || !/\(haclient\)/.test(idResult?.stdout ?? "")) return error;
  return failure(
    clusterNode,
    command,
    result,
    `${user} is in the group haclient, so a cluster ACL is denying access ("pcs acl" lists the ACLs). ` +
      `Give the user a role with write access: "pcs acl role create pulumi write xpath /cib", then "pcs acl user create ${user} pulumi" ` +
      `("pcs acl role assign pulumi to user ${user}" if it already has roles); or let it use sudo.`,
  );
}

/**
 * Throws if an ACL hides all or part of the CIB from the SSH user. Hidden objects would be mistaken for missing ones.
 */
export async function assertCibVisible(clusterNode: ClusterNode): Promise<void> {
  const argv = [cibadmin, "--query", "--no-children"];
  const header = await clusterNode.host.exec(argv, { rights: "cluster", reads: true });
  const isPartlyHidden = header.code === 0 && /<cib\b(?![^>]*\bepoch=)/.test(header.stdout);
  if (header.code !== exitInsufficientPrivileges && !isPartlyHidden) return;
  throw await commandError(clusterNode, argv.join(" "), {
    ...header,
    code: exitInsufficientPrivileges,
    ...(isPartlyHidden ? { stderr: "a part of the configuration is hidden" } : {}),
  });
}

/** Builds the error for a failed command, with the error kind and the remedy that match its exit code. */
function failure(
  clusterNode: ClusterNode,
  command: string,
  result: ExecResult,
  rightsRemedy = notInGroupRemedy,
): PacemakerError {
  const location = `${clusterNode.node === clusterNode.host.address ? "" : `${clusterNode.node}, `}${clusterNode.host.label}`;
  // With --output-as=xml, a tool puts its diagnosis into the XML.
  const output = result.stderr.trim() || findCrmMonError(result.stdout) || result.stdout.trim();
  const [kind, remedy]: [ErrorKind, string] =
    result.code === exitNotConnected
      ? ["quorum", `Pacemaker is not running on that node. Run "pcs cluster start" to start it.`]
      : result.code === exitInsufficientPrivileges
        ? ["rights", rightsRemedy]
        : result.code === 127
          ? ["configuration", `Pacemaker's command line tools are expected in /usr/sbin: is it a cluster node?`]
          : result.code === exitTimeout
            ? ["timeout", `See "pcs status" there. ${timeoutAdvice}`]
            : ["cluster", `See "pcs status" there.`];
  return new PacemakerError(
    kind,
    `${command} failed on ${location} with exit code ${result.code}:\n${quoteOutput(clusterNode.host, output)}\n${remedy}`,
    clusterNode.host.address,
  );
}
