/**
 * Reads the nodes' Postfix as it would be with the program's declarations, to compare the nodes and to find missing
 * packages.
 */
import { declaredMaps } from "./model/declaredTables";
import { startOfTable } from "./model/tableFile";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { isPackageFile } from "../../pacemaker/model/files";
import {
  declaredPostfixFiles,
  mainParametersForNode,
  perNodeParameters,
  planDeclaredAdditions,
  type DeclaredPostfix,
} from "./model/desiredFiles";
import { postfixConfigFolder, configFolderOfUnit } from "../model/instance";
import { joinServiceFields } from "./model/syntax";
import type { PerNodeValues, PlannedSettings, PostfixSetup } from "../comparison/model/sync";
import { comparedNodes, readPostfixSetups, type NodeSetups } from "../comparison/configDifferences";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { groupEntries } from "../../common/groups";
import { printable } from "../../common/toolOutput";

export interface PlannedSetups extends NodeSetups {
  /** Undefined if the program has no `PostfixConfiguration` for the instance. */
  readonly perNode: PerNodeValues | undefined;
}

/** The checked inputs of a resource that writes files. In a preview, they may have unknown values. */
interface FileDeclaration {
  readonly type: string;
  readonly inputs: Properties;
}

class PlannedPostfixState {
  /** By type and id: the declarations that `session.program` lacks, because they have unknown values. */
  readonly partlyKnown = new Map<string, FileDeclaration>();
  /** By what was asked. A rollout of the declared settings does not change the answer. */
  readonly reads = new Map<string, Promise<NodeSetups>>();
}

/** Records a resource that has unknown values. They will be the same on every node, so the rest can be compared. */
export function recordPartlyKnownFiles(session: ClusterSession | undefined, type: string, inputs: Properties): void {
  if (holdsUnknown(inputs))
    session?.stateOf(PlannedPostfixState).partlyKnown.set(`${type} ${String(inputs.resourceId)}`, { type, inputs });
}

/** Returns what the resources that were checked so far declare, or undefined if it is not known what they will change. */
function findDeclarations(
  session: ClusterSession,
  folder: string,
): { configurations: DeclaredPostfix[]; files: Record<string, string> } | undefined {
  const declarations: FileDeclaration[] = [
    ...session.program.checkedResources().map(({ type, inputs }) => ({ type: type.name, inputs })),
    ...session.stateOf(PlannedPostfixState).partlyKnown.values(),
  ];
  const inputsOf = (type: string): Properties[] =>
    declarations.filter((one) => one.type === type).map(({ inputs }) => inputs);
  const ofInstance = inputsOf("postfixConfiguration").filter(({ unit }) => configFolderOfUnit(unit) === folder);
  const synchronized = inputsOf("synchronizedFiles").map(({ files }) => ({ files }));
  const all = [...ofInstance, ...synchronized].map(
    ({ main = {}, master = {}, maps = {}, files = {}, tls }: Properties) =>
      ({ folder, main, master, maps, files, ...(tls !== undefined && { tls }) }) as DeclaredPostfix,
  );
  if (!all.every(hasKnownShape)) return undefined;
  const files = all
    .flatMap(({ tls, maps, ...rest }) =>
      declaredPostfixFiles({ ...rest, maps: declaredMaps(maps), ...(tls && { tls: { key: "", cert: "" } }) }),
    )
    .filter(({ path }) => !isPackageFile(path))
    // Every node will have the same file, so its start is enough.
    .map(({ path, content = "", pieces }) => [path, startOfTable(pieces?.() ?? [content]) ?? ""] as const);
  return { configurations: all.slice(0, ofInstance.length), files: Object.fromEntries(files) };
}

/** Whether the names of the parameters, services and files are known, and the text of a service or of main.cf itself. */
function hasKnownShape({ main, master, maps, files }: DeclaredPostfix): boolean {
  return (
    [main, master, maps, files].every(isProperties) &&
    !holdsUnknown(master) &&
    !Object.values(main).some((value) => isProperties(value) && !isProperties((value as Properties).perNode)) &&
    !Object.entries(files).some(([name, file]) => /(^|\/)(main|master)\.cf$/.test(name) && holdsUnknown(file))
  );
}

/** A `perNode` value that lacks the node is left out. The configuration's own check refuses it. */
function parametersFor({ main, ...declared }: DeclaredPostfix, node: string): PlannedSettings["main"] {
  const lacking = perNodeParameters(main).filter((name) => !(node in (main[name] as { perNode: object }).perNode));
  const known = Object.fromEntries(Object.entries(main).filter(([name]) => !lacking.includes(name)));
  return mainParametersForNode("", { ...declared, main: known }, node);
}

/**
 * Reads the online nodes as they would be with the declared settings, once for all callers in a run. Returns undefined
 * if too little of those settings is known yet.
 *
 * @throws PacemakerError if the cluster cannot be read.
 */
export async function readPlannedSetups(session: ClusterSession, instance: string): Promise<PlannedSetups | undefined> {
  const folder = postfixConfigFolder(instance);
  const nodes = comparedNodes((await observeShared(session)).status);
  const declared = findDeclarations(session, folder);
  if (!declared) return undefined;
  const { configurations, files } = declared;
  const master = Object.fromEntries(
    configurations
      .flatMap((one) => Object.entries(one.master))
      .map(([key, fields]) => [key, fields && joinServiceFields(fields)]),
  );
  const plannedFor = (node: string): PlannedSettings => ({
    main: Object.fromEntries(configurations.flatMap((one) => Object.entries(parametersFor(one, node)))),
    master,
    files,
  });
  const { reads } = session.stateOf(PlannedPostfixState);
  const key = JSON.stringify([folder, nodes, files, master, nodes.map((node) => plannedFor(node).main)]);
  if (!reads.has(key)) reads.set(key, readPostfixSetups(session, nodes, instance, plannedFor));
  const perNode = configurations.length > 0 ? perNodeValues(configurations, nodes) : undefined;
  const read = await reads.get(key)!;
  const setups = new Map([...read.setups].map(([node, setup]) => [node, configurations.reduce(withAdditions, setup)]));
  return { ...read, setups, perNode };
}

/** Returns the setup with the settings that the package will add to a declared configuration. */
function withAdditions(setup: PostfixSetup, declared: DeclaredPostfix): PostfixSetup {
  const [main, master] = [new Map(Object.entries(setup.main)), new Map(Object.entries(setup.master))];
  const { changes } = planDeclaredAdditions({ ...declared, hasAdditions: true }, { ...setup, main, master });
  const changed = (values: PostfixSetup["main"]): PostfixSetup["main"] =>
    Object.fromEntries(
      Object.entries({ ...values, ...changes }).filter((entry): entry is [string, string] => entry[1] !== null),
    );
  return { ...setup, main: changed(setup.main), effective: changed(setup.effective) };
}

/**
 * Reads the online nodes as they are now. An update does not restore a declared setting that was edited by hand, so the
 * declarations only tell which parameters are `perNode`.
 *
 * @throws PacemakerError if the cluster cannot be read.
 */
export async function readPresentSetups(session: ClusterSession, instance: string): Promise<PlannedSetups> {
  const nodes = comparedNodes((await observeShared(session)).status);
  const { configurations = [] } = findDeclarations(session, postfixConfigFolder(instance)) ?? {};
  return { ...(await readPostfixSetups(session, nodes, instance)), perNode: perNodeValues(configurations, nodes) };
}

function perNodeValues(configurations: readonly DeclaredPostfix[], nodes: readonly string[]): PerNodeValues {
  const valuesOf = (node: string): [string, string | null][] =>
    configurations.flatMap((one) =>
      Object.entries(parametersFor(one, node)).filter(([name]) => perNodeParameters(one.main).includes(name)),
    );
  return new Map(nodes.map((node) => [node, Object.fromEntries(valuesOf(node))]));
}

/**
 * Warns of the packages and programs that the declared configuration needs, and that a node lacks. This is no refusal,
 * because another resource of the same update may install the package. Never throws.
 */
export async function warnOfMissingPackages(
  session: ClusterSession,
  resource: string,
  instance: string,
): Promise<void> {
  if (session.isShadow || session.pulumi.previewWasShown()) return;
  // The check of the files reports a cluster or a Postfix that cannot be read.
  const planned = await readPlannedSetups(session, instance).catch(() => undefined);
  const missing = [...(planned?.setups ?? [])].flatMap(([node, { needs }]) =>
    Object.entries(needs)
      .filter(([, { isMet }]) => !isMet)
      .map(([what, { setting }]): [string, string] => [`${setting} needs ${what}`, node]),
  );
  for (const [need, nodes] of groupEntries(missing))
    session.reporter.warn(
      resource,
      `${printable(session, need)}, which is missing on ${nodes.join(", ")}. Install it there, or the mail that depends on it fails.`,
    );
}
