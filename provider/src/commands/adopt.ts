/** `pulumi-pacemaker adopt`: the program that declares a cluster as it stands. */
import {
  adopted,
  changing,
  declarationsOf,
  keeping,
  type Adopted,
} from "../adopt";
import { headOf, type Told } from "../adopt/header";
import type { Declaration } from "../adopt/declaration";
import { isCheck } from "../adopt/healthCheck";
import { programText } from "../adopt/program";
import { isThere, selected, unknownIn } from "../adopt/select";
import { stacksIn } from "../adopt/stack";
import { dropInPath } from "../cluster/crashReport/dropIn";
import {
  dropInsOn,
  nodesWithOtherAgent,
} from "../cluster/nodes/installedFiles";
import { unitIn } from "../postfix/remote/strandedMail";
import { clusterOf, reachEach, type Cluster } from "../cluster/nodes/nodeSet";
import { listensNow } from "../cluster/await/serviceCheck";
import { disabledBy, runsTogether } from "../cluster/await/start";
import { actionsOf } from "../cluster/preflight/actions";
import { expectQuestions } from "../preview/warmUp";
import { reportBy } from "../common/reporter";
import { observeShared, type Observation } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import { parseCib, type Cib } from "../model/cib";
import { isDisabled } from "../model/staging";
import { shortAgent } from "../model/unit";
import { kindNamed } from "../lifecycle/registry";
import {
  rehearseProgram,
  type Operation,
  type Rehearsal,
} from "../preview/dryRun";
import { knownKeys } from "../ssh/knownKeys";
import { quoteArgv } from "../ssh/quote";
import { command, type Output } from "./command";
import { connectionOptions, findConnectionWithOrigin } from "./connection";
import { checkOutFile, writeOutFile } from "./outFile";
import { WrongUsage } from "./usage";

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
  run: async (values, output, ids) => {
    const { force = false, identity, "known-hosts": knownHosts } = values;
    const file = values.out === "-" ? undefined : values.out;
    if (file !== undefined) checkOutFile(file, force);
    else if (force) throw new WrongUsage("--force needs --out FILE");
    const { connection, sshConfig } = await findConnectionWithOrigin(values);
    const { program, changes } = await adopt(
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
  connection: Connection,
  ids: readonly string[],
  files: Omit<Told, "hasChanges">,
  { err }: Output,
): Promise<{ program: string; changes: readonly string[] }> {
  const told = new Set<string>();
  // What a handler foretells of a change says nothing here: there is to be none.
  reportBy(({ isWarning, text }) => {
    if (isWarning && !told.has(text)) err(`warning: ${text}\n`);
    told.add(text);
    return Promise.resolve();
  });
  expectQuestions();
  const cluster = clusterOf(connection);
  // Every node will be asked, by many at once.
  await Promise.all(reachEach(cluster));
  const seen = await observeShared(cluster);
  const { cib, member } = seen;
  const agents = [...cib.primitives.values()].map(({ agent }) => agent);
  const all = adopted(cib, await actionsOf(member, agents));
  const unknown = unknownIn(all, ids);
  const bare = unknown.filter((id) => isThere(cib, id));
  if (bare.length > 0)
    throw new WrongUsage(
      `${bare.join(", ")}: the cluster has it, but nothing of it that a program could declare by itself. Leave it out`,
    );
  if (unknown.length > 0)
    throw new WrongUsage(
      `the cluster has no ${unknown.join(", ")}: "pcs config" shows what there is`,
    );
  const wanted = ids.length === 0 ? all : selected(cib, all, ids);
  const { result, changes: inCluster } = await proved(
    connection,
    await asItListens(cluster, seen, await withCrashReports(seen, wanted)),
  );
  const changes = [...inCluster, ...(await agentChanges(cluster, result))];
  const program = programText(result.sections, result.undeclared, (secrets) =>
    headOf(connection, secrets, knownKeys, {
      ...files,
      hasChanges: changes.length > 0,
    }),
  );
  return { program, changes };
}

/** The CIB does not show `reportCrashes`: a service has it if the node has its drop-in. */
async function withCrashReports(
  { cib, member }: Observation,
  wanted: Adopted,
): Promise<Adopted> {
  const isService = ({ kind }: Declaration): boolean =>
    kind === "systemdResource";
  if (!declarationsOf(wanted).some(isService)) return wanted;
  const dropIns = await dropInsOn(member);
  return changing(wanted, (one) =>
    isService(one) && dropIns.has(dropInPath(one.id, unitIn(cib, one.id)!))
      ? { ...one, inputs: { ...one.inputs, reportCrashes: true } }
      : one,
  );
}

/** Names the nodes where `pulumi up` would install the agent of a health check. The CIB does not show these files. */
async function agentChanges(
  cluster: Cluster,
  result: Adopted,
): Promise<string[]> {
  const checks = stacksIn(declarationsOf(result)).flatMap(({ parts }) =>
    parts.filter(isCheck),
  );
  const found = await Promise.all(
    checks.map(async ({ id }) => {
      const nodes = await nodesWithOtherAgent(cluster, id);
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
  cluster: Cluster,
  { cib, status }: Observation,
  wanted: Adopted,
): Promise<Adopted> {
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
    if (!(await listensNow(cluster, expected))) silent.add(id);
  }
  return changing(wanted, (one) =>
    silent.has(one.id) && "listeningPorts" in one.inputs
      ? { ...one, inputs: { ...one.inputs, listeningPorts: [] } }
      : one,
  );
}

/** Where several instances stand behind Postfix's usual unit, the one that the cluster runs must be named. */
function withRealUnits(
  cib: Cib,
  wanted: Adopted,
  refused: ReadonlyMap<string, unknown>,
): Adopted | undefined {
  const isMeant = (one: Declaration): boolean =>
    refused.has(urnOf(one)) && one.inputs.followWrapper === true;
  if (!wanted.sections.some((one) => one.declarations.some(isMeant)))
    return undefined;
  return changing(wanted, (one) => {
    const agent = cib.primitives.get(one.id)?.agent ?? "";
    const unit = shortAgent(agent).replace(/^systemd:/, "");
    return isMeant(one)
      ? { ...one, inputs: { ...one.inputs, unit, followWrapper: false } }
      : one;
  });
}

interface Proved {
  /** Without what would be refused. */
  readonly result: Adopted;
  /** What would not be taken over untouched, in words. */
  readonly changes: readonly string[];
}

/** Takes all of it over on paper; where something is refused, once more without that, since others may rely on it. */
async function proved(
  connection: Connection,
  wanted: Adopted,
  before: readonly string[] = [],
): Promise<Proved> {
  const rehearsal = await rehearseProgram(
    connection,
    operationsOf(wanted),
    true,
  );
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
  const { cib } = await observeShared(clusterOf(connection));
  const named = withRealUnits(cib, wanted, refused);
  if (named) return proved(connection, named, before);
  const others = [...refused.values()];
  return proved(
    connection,
    keeping(wanted, (one) => !refused.has(urnOf(one)), others),
    [...before, ...others.map(({ id, why }) => `${id} ${why}`)],
  );
}

const urnOf = ({ kind, id }: { kind: string; id: string }): string =>
  `${kind} ${id}`;

function operationsOf({ sections }: Adopted): Operation[] {
  return sections
    .flatMap(({ declarations }) => declarations)
    .map((one) => ({
      ...{ urn: urnOf(one), name: one.id, kind: one.kind, verb: "create" },
      inputs: kindNamed(one.kind)!.normalise({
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
