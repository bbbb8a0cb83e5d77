import { PacemakerError } from "../../common/errors";
import { withLaterGroupMembers, type Cib } from "../../model/cib";
import type { ClusterStatus } from "../../model/status";
import {
  findSettingsBoundTo,
  hotStandbyParameters,
  addressChangeAdvice,
  hotStandbyError,
  parsePostconfOutput,
  findHotStandbyProblems,
  type PostfixSettings,
} from "../hotStandby";
import {
  formatPostfixCommand,
  findConfigFolderCommand,
  postfixConfigFolder,
  instanceShellFunctions,
  postfixInstanceOfUnit,
  emptyMynetworksOption,
  shortInstanceName,
  defaultPostfixInstance,
} from "../instance";
import { expansionArguments } from "../references";
import { ignoreWarning } from "../../common/reporter";
import {
  asPacemakerError,
  memberOn,
  type Member,
} from "../../cluster/nodes/nodeSet";
import { onlineMembers } from "../../cluster/nodes/online";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Debian's unit is there for any name: whether there is such an instance of Postfix is asked on every node that can be reached.
 * Of the usual one, and of other services, nothing is asked.
 *
 * @throws PacemakerError (conflict) with the nodes that have none.
 */
export async function refuseMissingInstance(
  session: ClusterSession,
  status: ClusterStatus,
  resource: string,
  unit: string,
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined || instance === defaultPostfixInstance) return;
  const { members } = await onlineMembers(
    session,
    status,
    resource,
    ignoreWarning,
  );
  const missing = await Promise.all(
    members.map(async ({ node, host }) => {
      const argv = findConfigFolderCommand(instance);
      return (await host.exec(argv, { reads: true })).code === 0 ? [] : [node];
    }),
  );
  const nodes = missing.flat().sort();
  if (nodes.length > 0) throw noInstance(resource, instance, nodes);
}

/** Whoever needs an instance of Postfix that is not there. */
export function noInstance(
  resource: string,
  instance: string,
  nodes: readonly string[],
): PacemakerError {
  const name = `postfix-${shortInstanceName(instance)}`;
  return new PacemakerError(
    "conflict",
    `${resource}: there is no instance "${instance}" of Postfix on ${nodes.join(", ")}. Make it there ("postmulti -e init", ` +
      `"postmulti -I ${name} -e create", "postmulti -i ${name} -e enable"), or correct "unit". Nothing was changed.`,
  );
}

/**
 * Asks Postfix on every node that can be reached whether it can run where the addresses are not, and answer once they come.
 * Of other services nothing is asked.
 *
 * @throws PacemakerError (conflict) that says what to set where.
 */
export async function checkStandsHot(
  session: ClusterSession,
  status: ClusterStatus,
  resource: string,
  unit: string,
  addresses: readonly string[],
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined || addresses.length === 0) return;
  const { members } = await onlineMembers(
    session,
    status,
    resource,
    ignoreWarning,
  );
  const found = await Promise.all(
    members.map(async (member) => {
      const settings = await settingsOn(member, instance, hotStandbyParameters);
      return {
        node: member.node,
        reasons: addresses.flatMap((ip) =>
          findHotStandbyProblems(settings, ip),
        ),
      };
    }),
  );
  const nodes = new Map<string, string[]>();
  for (const { node, reasons } of found)
    for (const reason of reasons)
      nodes.set(reason, [...(nodes.get(reason) ?? []), node]);
  if (nodes.size > 0) throw hotStandbyError(resource, nodes);
}

/**
 * Pacemaker restarts what comes after an address that changes. Asks the Postfix among that whether it would start without the old one.
 *
 * @throws PacemakerError (conflict) that says what names the address, and how to change it.
 */
export async function refuseNamedAddress(
  session: ClusterSession,
  { cib, status }: { readonly cib: Cib; readonly status: ClusterStatus },
  resource: string,
  ip: string,
): Promise<void> {
  for (const id of withLaterGroupMembers(cib, resource)) {
    const agent = cib.primitives.get(id)?.agent ?? "";
    const instance = postfixInstanceOfUnit(agent.replace(/^systemd:/, ""));
    const [node] = status.resources.get(id)?.nodes ?? [];
    if (instance === undefined || node === undefined) continue;
    const member = await memberOn(session, node);
    if (!member) continue;
    const settings = await settingsOn(member, instance, [
      "inet_interfaces",
    ]).catch((error: unknown) => {
      // Who logs in may not be allowed to read main.cf.
      const { message } = asPacemakerError(error);
      session.reporter.warn(
        resource,
        `whether Postfix on ${node} names ${ip}, and would not start without it, is not known: ${message}`,
      );
      return undefined;
    });
    const names = settings ? findSettingsBoundTo(settings, ip) : [];
    if (names.length > 0)
      throw new PacemakerError(
        "conflict",
        `${resource}: ${id} would not start again without ${ip}, which its Postfix names on ${node} (${names.join(", ")}). ${addressChangeAdvice}`,
      );
  }
}

/** `ask.sh NAME WORD...`: has postconf say something of an instance. */
const askInstance = `export PATH=/usr/sbin:/usr/bin:/sbin:/bin
${instanceShellFunctions}
config=$(configOf "$1") && shift && exec postconf -c "$config" "$@"`;

/** @throws PacemakerError (cluster) where Postfix there does not say. */
export async function settingsOn(
  member: Member,
  instance: string,
  names: readonly string[],
): Promise<PostfixSettings> {
  const ask = async (...words: string[]): Promise<string> => {
    const argv =
      instance === defaultPostfixInstance
        ? ["/usr/sbin/postconf", ...words]
        : ["/bin/sh", "-c", askInstance, "postconf", instance, ...words];
    const { code, stdout, stderr } = await member.host.exec(argv, {
      reads: true,
    });
    if (code === 0) return stdout;
    throw new PacemakerError(
      "cluster",
      `"${formatPostfixCommand(instance, postfixConfigFolder(instance), ["/usr/sbin/postconf", ...words].join(" "))}" on ${member.node} ended with exit code ${code}: ${(stderr || stdout).trim()}. What Postfix ` +
        `works with there is not known without it. Fix it ("${formatPostfixCommand(instance, postfixConfigFolder(instance), "postfix check")}" there). Nothing was changed.`,
      member.host.address,
    );
  };
  const [parameters, master] = await Promise.all([
    ask("-x", emptyMynetworksOption, ...names),
    ask("-M", "-x", emptyMynetworksOption),
  ]);
  const services = master.split("\n").filter((line) => line.trim() !== "");
  const expandedNames = await Promise.all(
    services
      .map((line) => line.split(/\s/)[0]!)
      .filter((name) => name.includes("$"))
      .map(async (name) => {
        const expanded = await ask(
          emptyMynetworksOption,
          ...expansionArguments(name),
        );
        return [name, expanded.trim()] as const;
      }),
  );
  return {
    parameters: parsePostconfOutput(parameters),
    services,
    expandedNames: new Map(expandedNames),
  };
}
