/** Preflight checks that query the Postfix instance on the nodes. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError, refusedChange } from "../../common/errors";
import { withLaterGroupMembers, type Cib } from "../../pacemaker/model/cib";
import type { ClusterStatus } from "../../pacemaker/model/status";
import {
  findSettingsBoundTo,
  hotStandbyParameters,
  addressChangeAdvice,
  hotStandbyError,
  parsePostconfOutput,
  findHotStandbyProblems,
  type PostfixSettings,
} from "../model/listening";
import {
  formatPostfixCommand,
  findConfigFolderCommand,
  postfixConfigFolder,
  instanceShellFunctions,
  postfixInstanceOfUnit,
  emptyMynetworksOption,
  shortInstanceName,
  defaultPostfixInstance,
} from "../model/instance";
import { expansionArguments } from "../configuration/model/references";
import { ignoreWarning } from "../../common/reporter";
import { asPacemakerError, findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findOnlineNodes } from "../../pacemaker/nodes/online";
import { printable } from "../../common/toolOutput";
import { groupEntries } from "../../common/groups";

/**
 * Verifies that the unit's Postfix instance exists on every reachable node. Debian's template unit accepts any instance
 * name, so the existence of the unit proves nothing. Does nothing for the default instance, or for other services.
 *
 * @throws PacemakerError (conflict) that names the nodes without the instance.
 */
export async function assertPostfixInstanceExists(
  session: NodeClient,
  status: ClusterStatus,
  resource: string,
  unit: string,
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined || instance === defaultPostfixInstance) return;
  const { clusterNodes } = await findOnlineNodes(session, status, resource, ignoreWarning);
  const missing = await Promise.all(
    clusterNodes.map(async ({ node, host }) => {
      const argv = findConfigFolderCommand(instance);
      return (await host.exec(argv, { reads: true })).code === 0 ? [] : [node];
    }),
  );
  const nodes = missing.flat().sort();
  if (nodes.length > 0) throw missingPostfixInstanceError(resource, instance, nodes);
}

/** Returns the error for a resource that needs a Postfix instance that does not exist on some nodes. */
export function missingPostfixInstanceError(
  resource: string,
  instance: string,
  nodes: readonly string[],
): PacemakerError {
  const name = `postfix-${shortInstanceName(instance)}`;
  return refusedChange(
    `${resource}: there is no instance "${instance}" of Postfix on ${nodes.join(", ")}. Create it there ("postmulti -e init", ` +
      `"postmulti -I ${name} -e create", "postmulti -i ${name} -e enable"), or correct "unit".`,
  );
}

/**
 * Verifies on every reachable node that Postfix can run in hot standby: it must start without the addresses, and accept
 * connections once they move to the node. Does nothing for other services.
 *
 * @throws PacemakerError (conflict) that says which settings to change on which nodes.
 */
export async function assertPostfixSupportsHotStandby(
  session: NodeClient,
  status: ClusterStatus,
  resource: string,
  unit: string,
  addresses: readonly string[],
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined || addresses.length === 0) return;
  const { clusterNodes } = await findOnlineNodes(session, status, resource, ignoreWarning);
  const problemsByNode = await Promise.all(
    clusterNodes.map(async (clusterNode) => {
      const settings = await readPostfixSettings(clusterNode, instance, hotStandbyParameters);
      return { node: clusterNode.node, reasons: addresses.flatMap((ip) => findHotStandbyProblems(settings, ip)) };
    }),
  );
  const nodesByReason = groupEntries(problemsByNode.flatMap(({ node, reasons }) => reasons.map((one) => [one, node])));
  if (nodesByReason.size > 0) throw hotStandbyError(resource, nodesByReason);
}

/**
 * Verifies that no Postfix after an address in its group is configured to bind to the old IP. Pacemaker restarts the
 * later members when the address changes, and such a Postfix would not start again.
 *
 * @throws PacemakerError (conflict) that lists the settings that contain the IP, and says how to change the address.
 */
export async function assertPostfixNotBoundTo(
  session: NodeClient,
  { cib, status }: { readonly cib: Cib; readonly status: ClusterStatus },
  resource: string,
  ip: string,
): Promise<void> {
  for (const id of withLaterGroupMembers(cib, resource)) {
    const agent = cib.primitives.get(id)?.agent ?? "";
    const instance = postfixInstanceOfUnit(agent.replace(/^systemd:/, ""));
    const [node] = status.resources.get(id)?.nodes ?? [];
    if (instance === undefined || node === undefined) continue;
    const clusterNode = await findNodeByName(session, node);
    if (!clusterNode) continue;
    const settings = await readPostfixSettings(clusterNode, instance, ["inet_interfaces"]).catch((error: unknown) => {
      // The login user may not be allowed to read main.cf.
      const { message } = asPacemakerError(error);
      session.reporter.warn(
        resource,
        `could not check whether Postfix on ${node} is bound to ${ip} and would fail to start without it: ${message}`,
      );
      return undefined;
    });
    const boundSettings = settings ? findSettingsBoundTo(settings, ip) : [];
    if (boundSettings.length > 0)
      throw new PacemakerError(
        "conflict",
        `${resource}: ${id} would not start again without ${ip}, because Postfix on ${node} is bound to that address (${boundSettings.join(", ")}). ${addressChangeAdvice}`,
      );
  }
}

/**
 * A shell script that runs postconf for an instance. Its arguments are the instance name, followed by the arguments for
 * postconf.
 */
const instancePostconfScript = `export PATH=/usr/sbin:/usr/bin:/sbin:/bin
${instanceShellFunctions}
config=$(configOf "$1") && shift && exec postconf -c "$config" "$@"`;

/**
 * Reads the named main.cf parameters and the master.cf services of a Postfix instance on a node, with variables
 * expanded.
 *
 * @throws PacemakerError (cluster) if postconf fails.
 */
export async function readPostfixSettings(
  clusterNode: ClusterNode,
  instance: string,
  names: readonly string[],
): Promise<PostfixSettings> {
  const runPostconf = async (...args: string[]): Promise<string> => {
    const argv =
      instance === defaultPostfixInstance
        ? ["/usr/sbin/postconf", ...args]
        : ["/bin/sh", "-c", instancePostconfScript, "postconf", instance, ...args];
    const { code, stdout, stderr } = await clusterNode.host.exec(argv, { reads: true });
    if (code === 0) return stdout;
    throw new PacemakerError(
      "cluster",
      `"${formatPostfixCommand(instance, postfixConfigFolder(instance), ["/usr/sbin/postconf", ...args].join(" "))}" on ${clusterNode.node} failed with exit code ${code}: ${printable(clusterNode.host, stderr || stdout)}. The effective ` +
        `Postfix settings could not be read. Fix the configuration (run "${formatPostfixCommand(instance, postfixConfigFolder(instance), "postfix check")}" on that node). Nothing was changed.`,
      clusterNode.host.address,
    );
  };
  const [parameters, masterCf] = await Promise.all([
    runPostconf("-x", emptyMynetworksOption, ...names),
    runPostconf("-M", "-x", emptyMynetworksOption),
  ]);
  const services = masterCf.split("\n").filter((line) => line.trim() !== "");
  const expandedNames = await Promise.all(
    services
      .map((line) => line.split(/\s/)[0]!)
      .filter((name) => name.includes("$"))
      .map(async (name) => {
        const expanded = await runPostconf(emptyMynetworksOption, ...expansionArguments(name));
        return [name, expanded.trim()] as const;
      }),
  );
  return { parameters: parsePostconfOutput(parameters), services, expandedNames: new Map(expandedNames) };
}
