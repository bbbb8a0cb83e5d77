/** `pulumi-pacemaker adopt`: generates a Pulumi program that declares an existing cluster. */
import { adoptCib, mapDeclarations, allDeclarations, filterDeclarations, type AdoptedProgram } from ".";
import { adoptCluster } from "./cluster";
import { programHeader, type HeaderOptions } from "./header";
import { withInputs, type Declaration } from "./declaration";
import { checkedServiceId, isHealthCheckDeclaration } from "./healthCheck";
import { printProgram } from "./program";
import { existsInCluster, selectObjects, findUnknownIds } from "./select";
import { findSmtpStacks } from "./stack";
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import { dropInPath } from "../../resources/systemd/crashReport/nodes";
import { listDropIns, findNodesWithOutdatedAgent } from "../../resources/agents/installedFiles";
import type { Operation, DryRunResult } from "../../engine/preview/operation";
import { connectToAllHosts } from "../../pacemaker/nodes/nodeSet";
import { arePortsOpen } from "../../engine/waits/serviceCheck";
import { findDisablingResource, findCommonStartedNode } from "../../engine/waits/start";
import { readAgentActions } from "../../inspect/preflight/agents";
import type { MessageSink } from "../../common/reporter";
import type { Connection } from "../../common/connection";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import { groupedMembers, hotStandbyAddresses } from "../../pacemaker/model/hotStandby";
import { isDisabled } from "../../pacemaker/marks/staged";
import { shortAgentName, findSystemdUnitName } from "../../pacemaker/model/unit";
import { dryRun } from "../../engine/preview/dryRun";
import { trustedHostKeys } from "../../ssh/trust";
import { quoteArgv } from "../../common/quote";
import { adoptPostfixServer } from "./postfix/command";
import { defineCommand, type Output, type Cli } from "../command";
import { connectionOptions, findConnectionWithOrigin } from "../connection";
import { checkOutFile, writeOutFile } from "../files";
import { UsageError } from "../usage";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { resourceTypes, service } from "../../registry";
import { Deployment } from "../../engine/lifecycle/deployment";

export const adoptCommand = defineCommand({
  usage: "[--cluster | --postfix HOST] [--out FILE [--force]] [CONNECTION] [ID...]",
  help: `adopt reads a cluster and writes a program that declares its current configuration, or
only the objects that you name: "npx pulumi-pacemaker adopt --out index.ts". The program
reads secrets from Pulumi config, and lists the commands that set them. Before writing,
adopt simulates the program on a copy of the cluster's configuration, and reports what
"pulumi up" would change. The cluster is not modified. If adopt fails while its standard
output is redirected, it prints a program that throws.

  ID                   a resource, group, clone, constraint, tag, ... A resource
                       includes its group or clone, and the objects that refer only
                       to the selected resources
  --cluster            also declare the cluster itself: its nodes and corosync's
                       options. It needs root, or sudo, on every node
  --postfix HOST       read the Postfix of one server instead, which needs no Pacemaker,
                       and write a module that exports it as the input "postfix" of an
                       SmtpStack. Its passwords and keys are stored as secrets of the
                       stack in this folder. It needs root, or sudo, on HOST
  --out FILE           write the program to FILE (default: standard output). If adopt
                       fails, FILE is left unchanged
  --force              replace FILE if it exists, and the secrets of --postfix
`,
  options: {
    ...connectionOptions,
    cluster: { type: "boolean" },
    postfix: { type: "string", multiple: true },
    out: { type: "string" },
    force: { type: "boolean" },
  },
  takesWords: true,
  run: async ({ values, output, words: ids, cli }) => {
    const { force = false, identity, "known-hosts": knownHosts } = values;
    const file = values.out === "-" ? undefined : values.out;
    if (file !== undefined) checkOutFile(file, force);
    else if (force) throw new UsageError("--force needs --out FILE");
    const write = (program: string): void => {
      if (file === undefined) return output.out(program);
      writeOutFile(file, program, force);
      output.onFileWritten?.();
    };
    if (values.postfix !== undefined) {
      const { program, listing, isComplete } = await adoptPostfixServer(cli, values, ids);
      write(program);
      output.err(`${listing}\n`);
      return isComplete ? 0 : 1;
    }
    const { connection, sshConfig } = await findConnectionWithOrigin(cli, values);
    const { program, changes } = await adopt(
      cli,
      connection,
      { ids, withCluster: values.cluster === true },
      { identity, knownHosts, sshConfig },
      output,
    );
    write(program);
    if (changes.length === 0) return 0;
    for (const change of changes) output.err(`${change}\n`);
    if (file !== undefined) output.err(`${file} was written. Read the messages above before you run "pulumi up".\n`);
    return 1;
  },
});

/**
 * Generates the program, and returns it with messages about anything that `pulumi up` would change or could not take
 * over.
 */
async function adopt(
  cli: Cli,
  connection: Connection,
  { ids, withCluster }: { ids: readonly string[]; withCluster: boolean },
  files: Omit<HeaderOptions, "hasChanges">,
  { err }: Output,
): Promise<{ program: string; changes: readonly string[] }> {
  const printed = new Set<string>();
  // Print each warning once. The handlers' other messages preview changes, and an adoption is meant to make none.
  const sink: MessageSink = ({ isWarning, text }) => {
    if (isWarning && !printed.has(text)) err(`warning: ${text}\n`);
    printed.add(text);
    return Promise.resolve();
  };
  cli.pool.readInSessions();
  const session = new Deployment({ transport: cli.pool, resourceTypes, service, sink }).session(connection);
  // Connect to all nodes up front, because many concurrent checks will query each of them.
  await Promise.all(connectToAllHosts(session));
  const observation = await observeShared(session);
  const { cib, clusterNode: node } = observation;
  const agents = [...cib.primitives.values()].map(({ agent }) => agent);
  const all = adoptCib(cib, await readAgentActions(node, agents));
  const unknown = findUnknownIds(all, ids);
  const undeclarable = unknown.filter((id) => existsInCluster(cib, id));
  if (undeclarable.length > 0)
    throw new UsageError(
      `${undeclarable.join(", ")}: exists in the cluster, but has nothing that a program can declare separately. Remove it from the command line`,
    );
  if (unknown.length > 0)
    throw new UsageError(`the cluster has no ${unknown.join(", ")}: run "pcs config" to see the existing ids`);
  const selected = ids.length === 0 ? all : selectObjects(cib, all, ids);
  const { result, changes: inCluster } = await verifyByDryRun(
    session,
    await withoutClosedPorts(session, observation, await withCrashReports(observation, selected)),
  );
  const cluster = withCluster ? await adoptCluster(session, node) : undefined;
  const changes = [...(cluster?.changes ?? []), ...inCluster, ...(await describeAgentChanges(session, result))];
  const program = printProgram(
    result.sections,
    result.undeclared,
    (secrets) => programHeader(connection, secrets, trustedHostKeys, { ...files, hasChanges: changes.length > 0 }),
    cluster?.declaration,
  );
  return { program, changes };
}

/**
 * Sets `reportCrashes` on each systemd resource whose drop-in file is on the node. The CIB does not record this input.
 */
async function withCrashReports(
  { cib, clusterNode: node }: Observation,
  program: AdoptedProgram,
): Promise<AdoptedProgram> {
  const isService = ({ kind }: Declaration): boolean => kind === "systemdResource";
  if (!allDeclarations(program).some(isService)) return program;
  const dropIns = await listDropIns(node);
  return mapDeclarations(program, (declaration) =>
    isService(declaration) && dropIns.has(dropInPath(declaration.id, findSystemdUnitName(cib, declaration.id)!))
      ? withInputs(declaration, { reportCrashes: true })
      : declaration,
  );
}

/**
 * Returns a message for each health check whose agent `pulumi up` would install on a node. The CIB does not record
 * these files.
 */
async function describeAgentChanges(session: ClusterSession, result: AdoptedProgram): Promise<string[]> {
  const checks = findSmtpStacks(allDeclarations(result)).flatMap(({ parts }) => parts.filter(isHealthCheckDeclaration));
  const messages = await Promise.all(
    checks.map(async (check) => {
      const { id } = check;
      const nodes = await findNodesWithOutdatedAgent(session, { check: id, service: checkedServiceId(check) });
      return nodes.length === 0
        ? []
        : [
            `"pulumi up" would install the agent of ${id} on ${nodes.join(", ")}: it is missing there, or differs from the agent in this version of the package`,
          ];
    }),
  );
  return messages.flat();
}

/**
 * Clears `listeningPorts` on running groups that do not listen on those ports now, because `pulumi up` would check
 * them.
 */
async function withoutClosedPorts(
  session: ClusterSession,
  { cib, status }: Observation,
  program: AdoptedProgram,
): Promise<AdoptedProgram> {
  const notListening = new Set<string>();
  for (const { id, inputs } of allDeclarations(program)) {
    const ports = (inputs.listeningPorts ?? []) as number[];
    const members = (inputs.members ?? []) as string[];
    const requires = inputs.requires as string[] | undefined;
    const everyNode = inputs.everyNode as string[] | undefined;
    const onOneNode =
      inputs.standby === "hot" ? hotStandbyAddresses({ members, requires }) : groupedMembers({ members, everyNode });
    const node = findCommonStartedNode(status, onOneNode);
    if (ports.length === 0 || node === undefined) continue;
    const addresses = members.flatMap((member) => {
      const ip = cib.primitives.get(member)?.options.ip;
      return ip === undefined ? [] : [{ resource: member, ip }];
    });
    const expected = { resource: id, node, addresses, ports };
    if (!(await arePortsOpen(session, expected))) notListening.add(id);
  }
  return mapDeclarations(program, (declaration) =>
    notListening.has(declaration.id) && "listeningPorts" in declaration.inputs
      ? withInputs(declaration, { listeningPorts: [] })
      : declaration,
  );
}

/**
 * Replaces the Postfix wrapper unit with the unit that the cluster runs, in refused declarations that use
 * `followWrapper`. This is needed if the wrapper has several instances. Returns undefined if there is no such
 * declaration.
 */
function withRealUnits(
  cib: Cib,
  program: AdoptedProgram,
  refused: ReadonlyMap<string, unknown>,
): AdoptedProgram | undefined {
  const needsRealUnit = (declaration: Declaration): boolean =>
    refused.has(urnOf(declaration)) && declaration.inputs.followWrapper === true;
  if (!allDeclarations(program).some(needsRealUnit)) return undefined;
  return mapDeclarations(program, (declaration) => {
    const agent = cib.primitives.get(declaration.id)?.agent ?? "";
    const unit = shortAgentName(agent).replace(/^systemd:/, "");
    return needsRealUnit(declaration) ? withInputs(declaration, { unit, followWrapper: false }) : declaration;
  });
}

interface VerifiedProgram {
  /** The program without the declarations that would be refused. */
  readonly result: AdoptedProgram;
  /** A message for each resource that would not be taken over unchanged. */
  readonly changes: readonly string[];
}

/**
 * Checks in a dry run that the program takes over the cluster unchanged. Refused declarations are corrected or dropped,
 * and the dry run is repeated, because other declarations may depend on them.
 */
async function verifyByDryRun(
  session: ClusterSession,
  program: AdoptedProgram,
  earlierChanges: readonly string[] = [],
): Promise<VerifiedProgram> {
  const simulation = await dryRun(session, toCreateOperations(program), { runsPreflight: true });
  const refused = new Map(
    simulation.results.flatMap(({ operation: { urn, name }, outcome, why = "" }) =>
      outcome === "refused" ? [[urn, { id: name, why: `would be refused: ${why}` }] as const] : [],
    ),
  );
  if (refused.size === 0) return { result: program, changes: [...earlierChanges, ...describeChanges(simulation)] };
  const { cib } = await observeShared(session);
  const corrected = withRealUnits(cib, program, refused);
  if (corrected) return verifyByDryRun(session, corrected, earlierChanges);
  const refusals = [...refused.values()];
  return verifyByDryRun(
    session,
    filterDeclarations(program, (declaration) => !refused.has(urnOf(declaration)), refusals),
    [...earlierChanges, ...refusals.map(({ id, why }) => `${id} ${why}`)],
  );
}

/** Returns the key that stands in for a declaration's URN in the dry run. */
const urnOf = ({ kind, id }: { kind: string; id: string }): string => `${kind} ${id}`;

/** Returns a create operation for each declaration, as the input of a dry run. */
function toCreateOperations(program: AdoptedProgram): Operation[] {
  return allDeclarations(program).map((declaration) => ({
    urn: urnOf(declaration),
    name: declaration.id,
    type: resourceTypes.get(declaration.kind)!,
    verb: "create",
    inputs: resourceTypes.get(declaration.kind)!.normalize({ ...declaration.inputs, resourceId: declaration.id }),
    isReplacement: false,
    after: [],
  }));
}

/** Returns a message for each way in which the dry run changed the cluster, or would start a resource. */
function describeChanges({ results, shadow, stopped }: DryRunResult): string[] {
  const changed = results
    .filter(({ outcome }) => outcome !== "taken over")
    .map(({ operation, outcome, why }) =>
      [
        `${operation.name} ${outcome === "not looked at" ? "could not be checked" : outcome === "not reached" ? "would not be reached" : `would be ${outcome}`}`,
        ...(why === undefined ? [] : [why]),
      ].join(": "),
    );
  const nodeCommands = shadow.skippedCommands.map(
    ({ node, argv }) => `"pulumi up" would run on ${node}: ${quoteArgv(argv)}`,
  );
  const cib = parseCib(shadow.initial.text);
  const notRunning = [...stopped]
    .filter(([id]) => !isDisabledByOperator(cib, id))
    .map(
      ([id, why]) =>
        `${id} is not running. "pulumi up" will try to start it, and will adopt it as it is if that fails: ${why.join("; ")}`,
    );
  return [...changed, ...notRunning, ...new Set(nodeCommands)];
}

/**
 * Whether an operator has disabled the resource, its group or clone, or an earlier member of its group. `pulumi up`
 * does not wait for such a resource to start.
 */
export function isDisabledByOperator(cib: Cib, id: string): boolean {
  const clone = cib.clones.get(cib.primitives.get(id)?.parent?.id ?? "");
  return findDisablingResource(cib, id) !== undefined || (clone !== undefined && isDisabled(clone));
}
