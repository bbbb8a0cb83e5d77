/** `pulumi-pacemaker adopt`: the program that declares a cluster as it stands. */
import {
  adoptCib,
  mapDeclarations,
  allDeclarations,
  filterDeclarations,
  type AdoptedProgram,
} from "../adopt";
import { programHeader, type HeaderOptions } from "../adopt/header";
import type { Declaration } from "../adopt/declaration";
import { isHealthCheckDeclaration } from "../adopt/healthCheck";
import { printProgram } from "../adopt/program";
import {
  existsInCluster,
  selectObjects,
  findUnknownIds,
} from "../adopt/select";
import { findSmtpStacks } from "../adopt/stack";
import { dropInPath } from "../cluster/crashReport/dropIn";
import {
  dropInsOn,
  nodesWithOtherAgent,
} from "../cluster/nodes/installedFiles";
import { unitIn } from "../postfix/remote/strandedMail";
import { reachEach } from "../cluster/nodes/nodeSet";
import { listensNow } from "../cluster/await/serviceCheck";
import { disabledBy, runsTogether } from "../cluster/await/start";
import { actionsOf } from "../cluster/preflight/actions";
import type { MessageSink } from "../common/reporter";
import { observeShared, type Observation } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import { parseCib, type Cib } from "../model/cib";
import { isDisabled } from "../model/staging";
import { shortAgentName } from "../model/unit";
import {
  rehearseProgram,
  type Operation,
  type Rehearsal,
} from "../preview/dryRun";
import { trustedHostKeys } from "../ssh/knownKeys";
import { quoteArgv } from "../ssh/quote";
import { command, type Output, type Cli } from "./command";
import { connectionOptions, findConnectionWithOrigin } from "./connection";
import { checkOutFile, writeOutFile } from "./outFile";
import { WrongUsage } from "./usage";
import type { ClusterSession } from "../session/clusterSession";
import { resourceTypes } from "../resources/registry";
import { Deployment } from "../session/deployment";

export const adoptCommand = command({
  usage: "[--out FILE [--force]] [CONNECTION] [ID...]",
  help: `adopt reads a cluster and writes the program that declares it as it stands, or what of
it is named: "npx pulumi-pacemaker adopt --out index.ts". Secrets stand in it as Pulumi
config, with the commands that set them. Before it writes, the handlers of this
package take all of it over on a copy of the cluster's configuration: what "pulumi up"
would change is said. The cluster is not touched. If adopt fails while its standard
output is redirected, it prints a program that throws.

  ID                   a resource, group, clone, constraint, tag, ...; with a resource
                       come its group or clone, and what is about these alone
  --out FILE           where the program goes (the standard output). If adopt fails,
                       FILE is not touched
  --force              replace FILE if it exists
`,
  options: {
    ...connectionOptions,
    out: { type: "string" },
    force: { type: "boolean" },
  },
  takesWords: true,
  run: async ({ values, output, words: ids, cli }) => {
    const { force = false, identity, "known-hosts": knownHosts } = values;
    const file = values.out === "-" ? undefined : values.out;
    if (file !== undefined) checkOutFile(file, force);
    else if (force) throw new WrongUsage("--force needs --out FILE");
    const { connection, sshConfig } = await findConnectionWithOrigin(
      cli,
      values,
    );
    const { program, changes } = await adopt(
      cli,
      connection,
      ids,
      { identity, knownHosts, sshConfig },
      output,
    );
    if (file === undefined) output.out(program);
    else {
      writeOutFile(file, program, force);
      output.onFileWritten?.();
    }
    if (changes.length === 0) return 0;
    for (const change of changes) output.err(`${change}\n`);
    if (file !== undefined)
      output.err(
        `${file} was written. Read the messages above before you run "pulumi up".\n`,
      );
    return 1;
  },
});

/** Returns the program, and what "pulumi up" of it would change or cannot take over. */
async function adopt(
  cli: Cli,
  connection: Connection,
  ids: readonly string[],
  files: Omit<HeaderOptions, "hasChanges">,
  { err }: Output,
): Promise<{ program: string; changes: readonly string[] }> {
  const told = new Set<string>();
  // What a handler foretells of a change says nothing here: there is to be none.
  const sink: MessageSink = ({ isWarning, text }) => {
    if (isWarning && !told.has(text)) err(`warning: ${text}\n`);
    told.add(text);
    return Promise.resolve();
  };
  cli.pool.readInSessions();
  const session = new Deployment({
    transport: cli.pool,
    resourceTypes,
    sink,
  }).session(connection);
  // Every node will be asked, by many at once.
  await Promise.all(reachEach(session));
  const seen = await observeShared(session);
  const { cib, member } = seen;
  const agents = [...cib.primitives.values()].map(({ agent }) => agent);
  const all = adoptCib(cib, await actionsOf(member, agents));
  const unknown = findUnknownIds(all, ids);
  const bare = unknown.filter((id) => existsInCluster(cib, id));
  if (bare.length > 0)
    throw new WrongUsage(
      `${bare.join(", ")}: the cluster has it, but nothing of it that a program could declare by itself. Leave it out`,
    );
  if (unknown.length > 0)
    throw new WrongUsage(
      `the cluster has no ${unknown.join(", ")}: "pcs config" shows what there is`,
    );
  const wanted = ids.length === 0 ? all : selectObjects(cib, all, ids);
  const { result, changes: inCluster } = await proved(
    session,
    await asItListens(session, seen, await withCrashReports(seen, wanted)),
  );
  const changes = [...inCluster, ...(await agentChanges(session, result))];
  const program = printProgram(result.sections, result.undeclared, (secrets) =>
    programHeader(connection, secrets, trustedHostKeys, {
      ...files,
      hasChanges: changes.length > 0,
    }),
  );
  return { program, changes };
}

/** The CIB does not show `reportCrashes`: a service has it if the node has its drop-in. */
async function withCrashReports(
  { cib, member }: Observation,
  wanted: AdoptedProgram,
): Promise<AdoptedProgram> {
  const isService = ({ kind }: Declaration): boolean =>
    kind === "systemdResource";
  if (!allDeclarations(wanted).some(isService)) return wanted;
  const dropIns = await dropInsOn(member);
  return mapDeclarations(wanted, (one) =>
    isService(one) && dropIns.has(dropInPath(one.id, unitIn(cib, one.id)!))
      ? { ...one, inputs: { ...one.inputs, reportCrashes: true } }
      : one,
  );
}

/** Names the nodes where `pulumi up` would install the agent of a health check. The CIB does not show these files. */
async function agentChanges(
  session: ClusterSession,
  result: AdoptedProgram,
): Promise<string[]> {
  const checks = findSmtpStacks(allDeclarations(result)).flatMap(({ parts }) =>
    parts.filter(isHealthCheckDeclaration),
  );
  const found = await Promise.all(
    checks.map(async ({ id }) => {
      const nodes = await nodesWithOtherAgent(session, id);
      return nodes.length === 0
        ? []
        : [
            `"pulumi up" would install the agent of ${id} on ${nodes.join(", ")}: it is missing there, or differs from that of this version`,
          ];
    }),
  );
  return found.flat();
}

/** An update looks at the ports that a group declares: of one where nothing listens there today, none are declared. */
async function asItListens(
  session: ClusterSession,
  { cib, status }: Observation,
  wanted: AdoptedProgram,
): Promise<AdoptedProgram> {
  const silent = new Set<string>();
  for (const { id, inputs } of wanted.sections.flatMap(
    ({ declarations }) => declarations,
  )) {
    const ports = (inputs.listeningPorts ?? []) as number[];
    const members = (inputs.members ?? []) as string[];
    const node = runsTogether(status, members);
    if (ports.length === 0 || node === undefined) continue;
    const addresses = members.flatMap((member) => {
      const ip = cib.primitives.get(member)?.options.ip;
      return ip === undefined ? [] : [{ resource: member, ip }];
    });
    const expected = { resource: id, node, addresses, ports };
    if (!(await listensNow(session, expected))) silent.add(id);
  }
  return mapDeclarations(wanted, (one) =>
    silent.has(one.id) && "listeningPorts" in one.inputs
      ? { ...one, inputs: { ...one.inputs, listeningPorts: [] } }
      : one,
  );
}

/** Where several instances stand behind Postfix's usual unit, the one that the cluster runs must be named. */
function withRealUnits(
  cib: Cib,
  wanted: AdoptedProgram,
  refused: ReadonlyMap<string, unknown>,
): AdoptedProgram | undefined {
  const isMeant = (one: Declaration): boolean =>
    refused.has(urnOf(one)) && one.inputs.followWrapper === true;
  if (!wanted.sections.some((one) => one.declarations.some(isMeant)))
    return undefined;
  return mapDeclarations(wanted, (one) => {
    const agent = cib.primitives.get(one.id)?.agent ?? "";
    const unit = shortAgentName(agent).replace(/^systemd:/, "");
    return isMeant(one)
      ? { ...one, inputs: { ...one.inputs, unit, followWrapper: false } }
      : one;
  });
}

interface Proved {
  /** Without what would be refused. */
  readonly result: AdoptedProgram;
  /** What would not be taken over untouched, in words. */
  readonly changes: readonly string[];
}

/** Takes all of it over on paper; where something is refused, once more without that, since others may rely on it. */
async function proved(
  session: ClusterSession,
  wanted: AdoptedProgram,
  before: readonly string[] = [],
): Promise<Proved> {
  const rehearsal = await rehearseProgram(session, operationsOf(wanted), {
    runsPreflight: true,
  });
  const refused = new Map(
    rehearsal.results.flatMap(
      ({ operation: { urn, name }, outcome, why = "" }) =>
        outcome === "refused"
          ? [[urn, { id: name, why: `would be refused: ${why}` }] as const]
          : [],
    ),
  );
  if (refused.size === 0)
    return { result: wanted, changes: [...before, ...changesIn(rehearsal)] };
  const { cib } = await observeShared(session);
  const named = withRealUnits(cib, wanted, refused);
  if (named) return proved(session, named, before);
  const others = [...refused.values()];
  return proved(
    session,
    filterDeclarations(wanted, (one) => !refused.has(urnOf(one)), others),
    [...before, ...others.map(({ id, why }) => `${id} ${why}`)],
  );
}

const urnOf = ({ kind, id }: { kind: string; id: string }): string =>
  `${kind} ${id}`;

function operationsOf({ sections }: AdoptedProgram): Operation[] {
  return sections
    .flatMap(({ declarations }) => declarations)
    .map((one) => ({
      ...{
        urn: urnOf(one),
        name: one.id,
        type: resourceTypes.get(one.kind)!,
        verb: "create",
      },
      inputs: resourceTypes.get(one.kind)!.normalize({
        ...one.inputs,
        resourceId: one.id,
      }),
      ...{ isReplacement: false, after: [] },
    }));
}

function changesIn({ results, paper, stopped }: Rehearsal): string[] {
  const changed = results
    .filter(({ outcome }) => outcome !== "taken over")
    .map(({ operation, outcome, why }) =>
      [
        `${operation.name} ${outcome === "not looked at" ? "could not be checked" : `would be ${outcome}`}`,
        ...(why === undefined ? [] : [why]),
      ].join(": "),
    );
  const onNodes = paper.asides.map(
    ({ node, argv }) => `"pulumi up" would run on ${node}: ${quoteArgv(argv)}`,
  );
  const cib = parseCib(paper.first.text);
  const waited = [...stopped]
    .filter(([id]) => !isHeldStopped(cib, id))
    .map(
      ([id, why]) =>
        `${id} does not run. "pulumi up" tries to start it, and takes it over as it is if that fails: ${why.join("; ")}`,
    );
  return [...changed, ...waited, ...new Set(onNodes)];
}

/** Whether an operator has disabled it, what holds it or one before it in its group: nobody waits for that. */
export function isHeldStopped(cib: Cib, id: string): boolean {
  const clone = cib.clones.get(cib.primitives.get(id)?.parent?.id ?? "");
  return (
    disabledBy(cib, id) !== undefined ||
    (clone !== undefined && isDisabled(clone))
  );
}
