/** The resource type behind `PostfixConfiguration`. */
import { z } from "zod";
import type { FilesNode } from "../../engine/files/inspect";
import type { NodeRollout } from "../../engine/files/nodeRollout";
import { pathsAtStake } from "../../engine/files/rollout";
import type { CommandReport } from "../../engine/files/script";
import { type Properties, isProperties } from "../../engine/manifest/inputs";
import type { Disruption } from "../../pacemaker/model/disruption";
import { restartResource, resumeInterruptedRestart, cannotStopError } from "../../engine/changes/stop";
import { missingPostfixInstanceError } from "../service/instance";
import { PacemakerError, refusedChange } from "../../common/errors";
import { debian } from "../../common/distributions";
import { addedSettingsRevision } from "./model/addedSettings";
import { listRoutesCommand, parseRoutes } from "./model/fixedHops";
import { holdCommand } from "./model/hold";
import { reloadCommand, restartCommand } from "./model/reload";
import { describeRemovedServices, listRemovedServicesCommand } from "./model/removedServices";
import { parseAddresses, sameAddress, showAddressesCommand } from "../../pacemaker/model/network";
import { describeExpiry } from "./model/certificates";
import { declaredMaps, withTableDigests } from "./model/declaredTables";
import { findOnlyTable, isReadByNewSessions } from "./model/onlyTable";
import { normalizePem } from "./model/declaredText";
import { effectiveSettingsCommand, assertEffectiveSettings, parseEffectiveSettings } from "./model/effective";
import { parseInterfaceAddresses, addressChangeAdvice } from "../model/listening";
import { parseMainCf, restartRequiredParameters } from "./model/syntax";
import {
  findConfigFolderCommand,
  findPostfixServiceCommand,
  postfixConfigFolder,
  postfixInstanceOfUnit,
  emptyMynetworksOption,
  ensurePostfixRunningCommand,
  defaultPostfixInstance,
  instanceOfUnit,
  configFolderOfUnit,
} from "../model/instance";
import {
  mainParametersForNode,
  mapSourcePaths,
  postfixFilePaths,
  managedPostfixPaths,
  declaredPostfixFiles,
  perNodeParameters,
  planPostfixFiles,
  type DeclaredPostfix,
  resolvePostfixPath,
} from "./model/desiredFiles";
import { compareTablesCommand, builtTableExtensions } from "./model/maps";
import { redirectParameters } from "./model/desiredTable";
import { temporarySettings } from "../../pacemaker/marks/temporarySettings";
import { deleteDroppedFiles, findPostfixLeftovers } from "./leftovers";
import { withMailChanges } from "./mailChanges";
import { recordPartlyKnownFiles, warnOfMissingPackages } from "./plannedPostfix";
import { reportingLeftovers } from "../../resources/files/leftovers";
import { warnOfRefusingHops } from "../intake/refusingHops";
import { postfixChecks } from "./checks";
import { postfixTrial } from "./trial";
import { expectFilePath, planExpectFile } from "./model/policy";
import type { PostfixConfigurationArgs, PostfixConfigurationOutputs } from "./postfixConfiguration";
import { maxDisruptionSchema } from "../../resources/commonSchema";
import type { ResourceType } from "../../engine/lifecycle/resourceType";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { isCertificateOnly } from "../../common/certificateOnly";
import { findOtherChanges, onlyCertificate } from "./certificateOnly";
import { changedInputs } from "../../engine/lifecycle/changedInputs";
import { changeKey } from "../../engine/lifecycle/context";
import { mapDefaults, postfixFileDefaults, type PermissionDefaults } from "../../pacemaker/plan/permissions";
import { withDeclaredModes, withoutFormerDefaults, permittedFile } from "../../resources/files/permissions";
import {
  filesLifecycle,
  type DeclaredFiles,
  type FilesOutputs,
  isServiceStopped,
} from "../../resources/files/lifecycle";
import { connection, flag, id, ip, unit, unknownValue } from "../../engine/lifecycle/schema";
import { postfixSchema, checkDuplicateFiles } from "./schema";
import { findServerProviders } from "./servers";
import { isServingRelay, lookForServingRelay } from "./servingRelay";
import { declaredFor } from "../../engine/manifest/queries";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { readersOfFiles } from "../model/fileReaders";
import { hasPostfixOfUnit } from "../model/stacks";
import { findHiddenSettings, type DeclaredSettings } from "./model/secretSettings";
import { expectServers, type ServerExpectation } from "./model/expectation";

const schema = inputsOf<PostfixConfigurationArgs>()({
  connection,
  resourceId: id,
  service: id.optional(),
  address: id.optional(),
  requires: z.array(id).optional(),
  hotAddresses: z.array(ip).optional(),
  unit: unit.optional(),
  ...maxDisruptionSchema,
  ...postfixSchema,
  trial: flag.optional(),
  undoRemoved: flag.optional(),
})
  // `normalize` sets this input, so that a release which adds other settings updates the resource.
  .extend({ addedSettings: z.string().optional() })
  .superRefine((inputs, context) => checkDuplicateFiles(configFolderOfUnit(inputs.unit), inputs, context));

type Inputs = z.output<typeof schema>;

/** Whether the unit belongs to an instance other than the default one. A unit that is still unknown counts as such. */
const isSecondaryInstance = (unit: unknown): boolean =>
  typeof unit === "string" ? instanceOfUnit(unit) !== defaultPostfixInstance : unit !== undefined;

function normalizeMaps(inputs: Properties): unknown {
  const folder = configFolderOfUnit(inputs.unit);
  return withDeclaredModes(
    withTableDigests(folder, inputs, (value) => value !== unknownValue),
    mapDefaults,
  );
}

const lifecycle = reportingLeftovers(
  "postfixConfiguration",
  findPostfixLeftovers,
  filesLifecycle(declareChange, estimateDisruption),
);

export const postfixConfiguration: ResourceType = define<PostfixConfigurationOutputs>()({
  name: "postfixConfiguration",
  schema,
  hasCibId: false,
  configuredPostfix: (inputs) => instanceOfUnit(inputs.unit),
  secretKeys({ main, master }) {
    const declared = { main: isProperties(main) ? main : {}, master: isProperties(master) ? master : {} };
    const hidden = findHiddenSettings(declared as DeclaredSettings);
    return { main: hidden, master: hidden };
  },
  isUsedByCluster: (cib, inputs) => hasPostfixOfUnit(cib, inputs.unit),
  normalize: ({ maps, files, unit: unitName, ...inputs }) => ({
    ...inputs,
    addedSettings: addedSettingsRevision(),
    // Several unit names, or none, mean the default instance. Drop them, so that they cause no diff.
    ...(isSecondaryInstance(unitName) ? { unit: unitName } : {}),
    ...(maps === undefined ? {} : { maps: normalizeMaps({ ...inputs, maps, unit: unitName }) }),
    ...(files === undefined ? {} : { files: withDeclaredModes(files, postfixFileDefaults) }),
  }),
  upgradeState: withoutFormerDefaults({ maps: mapDefaults, files: postfixFileDefaults }),
  ...lifecycle,
  async preflight(request) {
    const { session, inputs } = request;
    const expiry = inputs.tls && describeExpiry(normalizePem(inputs.tls.cert), Date.now());
    if (expiry) session.reporter.warn(inputs.resourceId, `the certificate in tls.cert ${expiry}.`);
    if (inputs.service !== undefined) await lookForServingRelay(session, inputs);
    const isDaily =
      session.pulumi.engine?.isUpdating() && request.previous && changesOnlyMaps(request.previous, inputs);
    await Promise.all([
      lifecycle.preflight(request),
      isDaily || warnOfMissingPackages(session, inputs.resourceId, instanceOfUnit(inputs.unit)),
    ]);
  },
  async validate({ session, inputs, previous }) {
    recordPartlyKnownFiles(session, "postfixConfiguration", inputs);
    if (!isCertificateOnly()) return undefined;
    const changed = changedInputs(postfixConfiguration, previous, inputs);
    return findOtherChanges(String(inputs.resourceId), changed, Object.keys(previous).length === 0);
  },
  async apply(request) {
    if (request.inputs.service !== undefined) await lookForServingRelay(request.session, request.inputs);
    const applied = await lifecycle.apply(request);
    if (!request.previous || !isCertificateOnly()) return applied;
    // The next update still has this work to do.
    const { drift, addedSettings } = request.previous as Inputs & FilesOutputs;
    return { ...applied, outputs: { ...applied.outputs, drift, addedSettings } };
  },
  // The trial run of Postfix waits up to 20 s for the SMTP greeting, and ends after at most 50 s.
  preflightSeconds: 120,
});

const changesOnlyMaps = (previous: Inputs, inputs: Inputs): boolean =>
  changedInputs(postfixConfiguration, previous, inputs).every((name) => name === "maps");

const postconf = "/usr/sbin/postconf";

/** Lists the lookup table types that Postfix supports, using a temporary main.cf. Postfix would wait for a new one. */
const listTableTypesScript = `folder=$(mktemp -d) && echo inet_interfaces=loopback-only >"$folder/main.cf" || exit
touch -d @0 "$folder/main.cf"
${postconf} -c "$folder" -m; code=$?; rm -r "$folder"; exit "$code"`;

/** Returns the command that prints the parameters which Postfix reads only when it starts. */
const startupParametersCommand = (folder: string): string[] => [
  postconf,
  "-c",
  folder,
  emptyMynetworksOption,
  "-hx",
  ...restartRequiredParameters,
];

/** Returns the commands to run on each node before planning. Their reports are read by position. */
const inspectionCommands = (instance: string, folder: string): string[][] => [
  findConfigFolderCommand(instance),
  // Query the built-in defaults. A value in main.cf applies only as long as it stays in that file.
  [
    postconf,
    "-d",
    "default_database_type",
    "data_directory",
    "meta_directory",
    "queue_directory",
    ...redirectParameters,
  ],
  // With the real main.cf, postconf fails if inet_interfaces names an address that is on another node now.
  ["/bin/sh", "-c", listTableTypesScript],
  startupParametersCommand(folder),
  // Without -c, the command would report on all instances.
  ["/usr/sbin/postfix", "-c", folder, "status"],
  findPostfixServiceCommand(instance),
  effectiveSettingsCommand(folder),
  ["/bin/sh", "-c", 'test -s "$1" && test -s "$2"', "sh", debian.placeholder.certificate, debian.placeholder.key],
];

function declareChange(session: ClusterSession, inputs: Inputs, previous?: Inputs): DeclaredFiles {
  if (!previous || !isCertificateOnly()) return declareFiles(session, inputs, previous);
  const current = { ...inputs, addedSettings: previous.addedSettings };
  const before = declareFiles(session, { ...current, tls: previous.tls });
  return onlyCertificate(configFolderOfUnit(inputs.unit), declareFiles(session, current), before);
}

function declareFiles(session: ClusterSession, inputs: Inputs, previous?: Inputs): DeclaredFiles {
  const { resourceId, service, address, requires = [] } = inputs;
  const instance = instanceOfUnit(inputs.unit);
  const folder = postfixConfigFolder(instance);
  const commands = inspectionCommands(instance, folder);
  const { main, master } = postfixFilePaths(folder);
  const postfix: DeclaredPostfix = {
    folder,
    main: inputs.main ?? {},
    master: inputs.master ?? {},
    maps: declaredMaps(inputs.maps),
    files: inputs.files ?? {},
    ...(inputs.tls ? { tls: inputs.tls } : {}),
    hasAdditions: inputs.addedSettings === addedSettingsRevision(),
    undoesRemoved: inputs.undoRemoved === true,
  };
  const postfixOn = (nodes: readonly FilesNode[]): DeclaredPostfix =>
    withPostfixPermissions(session, changeKey(postfixConfiguration, inputs), postfix, nodes);
  const expectFile = expectFilePath(folder, resourceId);
  const wanted: DeclaredFiles["wanted"] = (target, others = []) => {
    const planned = planPostfixFiles(resourceId, postfixOn([target, ...others]), parseNodePostfix(resourceId, target));
    return { ...planned, files: [...planned.files, ...planExpectFile(expectFile, inputs, target.inspection.files)] };
  };
  const onlyTableOf = ({ at, paths }: NodeRollout): string | undefined =>
    findOnlyTable(mapSourcePaths(postfix), paths, at.inspection.files);
  const needsNoReload = (node: NodeRollout): boolean => {
    const table = onlyTableOf(node);
    return table !== undefined && isReadByNewSessions(folder, table, node.files);
  };
  const hold = (node: NodeRollout) => holdCommand(instance, node.files, pathsAtStake(node), session.connection);
  const declared: DeclaredFiles = {
    session,
    resource: resourceId,
    fileSet: { key: `postfixConfiguration-${resourceId}`, readers: readersOfFiles(service, [main]) },
    isFromUser: true,
    checksInRollout: true,
    isUnused: (nodes) =>
      service !== undefined &&
      nodes.every(({ at }) => !at.resources.some(({ id }) => id === service) && !isServing(session, inputs, at)),
    perNode: perNodeParameters(postfix.main),
    active: address ?? service,
    look: {
      paths: [...managedPostfixPaths(postfix), expectFile],
      texts: [main, master],
      owners: declaredPostfixFiles(postfixOn([])),
      reports: [
        ...commands,
        listRoutesCommand(folder, postfix.main, session.connection),
        compareTablesCommand(folder, mapSourcePaths(postfix)),
      ],
    },
    requires(nodes) {
      assertInstanceExists(resourceId, instance, nodes);
      // Report a missing Postfix first. Otherwise the user would be told to create its folder and group by hand.
      for (const target of nodes) parseNodePostfix(resourceId, target);
    },
    wanted,
    async afterRollout(nodes, updated) {
      if (inputs.undoRemoved) await deleteDroppedFiles({ session, resource: resourceId, wanted }, folder, nodes);
      const keepsRoutes = updated.length > 0 && updated.every(needsNoReload);
      if (service !== undefined && !keepsRoutes) await warnOfRefusingHops(session, [service]);
    },
    ...postfixChecks(session, postfix),
    temporaryLines: temporarySettings,
    trial:
      inputs.trial === false
        ? undefined
        : postfixTrial({
            folder,
            paths: managedPostfixPaths(postfix),
            pathsOfOthers: session.program
              .checkedResources()
              .flatMap((other) => other.type.providedFiles?.(other.inputs) ?? []),
            accept: inputs.accept,
            // A node that somebody has changed must still get its new certificate.
            expectFile: isCertificateOnly() ? undefined : expectFile,
            expectation: (target, isPreflight) => serverExpectation(session, inputs, target, isPreflight),
            warn: session.reporter.warn,
            scale: session.connection,
          }),
    reports: [
      startupParametersCommand(`{${folder}}`),
      showAddressesCommand,
      effectiveSettingsCommand(`{${folder}}`),
      listRemovedServicesCommand(folder, session.connection),
    ],
    accept(node, reports) {
      const [, , , removed] = reports;
      const hang = removed?.code === 0 && describeRemovedServices(node, removed.words);
      if (hang) session.reporter.warn(resourceId, hang);
      assertEffectiveSettings(
        {
          resource: resourceId,
          node,
          main: mainParametersForNode(resourceId, postfix, node),
          hotAddresses: inputs.hotAddresses ?? [],
        },
        parseEffectiveSettings(reports),
      );
    },
    isDataOnly: (node) => onlyTableOf(node) !== undefined,
    activation(node, reports) {
      if (needsNoReload(node)) return { argv: [] };
      return {
        ...planActivation(session, inputs, node, reports),
        hold: hold(node),
        // Without a service that it requires, a session can end an smtpd, and the master then throttles the port.
        isServing:
          isServing(session, inputs, node.at) &&
          requires.every((required) => node.at.nodesRunning(required).includes(node.at.node)),
      };
    },
  };
  return withMailChanges(declared, {
    postfix,
    previous,
    service,
    hold,
    maxDisruption: inputs.maxDisruption,
    secretPaths: session.deployment.secretPaths.get(changeKey(postfixConfiguration, inputs)) ?? [],
    isServing: (at) => isServing(session, inputs, at),
  });
}

function serverExpectation(
  session: ClusterSession,
  inputs: Inputs,
  target: FilesNode,
  isPreflight: boolean,
): ServerExpectation {
  const { service, unit, requires = [] } = inputs;
  const isClustered = service !== undefined || isManagedByPacemaker(instanceOfUnit(unit), target);
  return expectServers({
    phase: !isPreflight ? "rollout" : session.pulumi.engine?.isUpdating() ? "check" : "preview",
    postfix: !isServing(session, inputs, target) ? "idle" : isClustered ? "clustered" : "standalone",
    node: target.node,
    nodesRunning: target.nodesRunning,
    requires,
    ...findServerProviders(session.program, target),
  });
}

/** Throws unless every node has the Postfix instance, with the configuration folder that the files are written to. */
function assertInstanceExists(resource: string, instance: string, nodes: readonly FilesNode[]): void {
  const folder = postfixConfigFolder(instance);
  const folders = nodes.map(({ node, inspection }) => {
    const [report] = inspection.reports;
    return { node, has: report?.code === 0 ? lastValueLine(report.words) : undefined };
  });
  const missing = folders.filter(({ has }) => has === undefined);
  // A missing default instance means that Postfix is not installed, which `parseNodePostfix` reports.
  if (missing.length > 0 && instance !== defaultPostfixInstance)
    throw missingPostfixInstanceError(resource, instance, missing.map(({ node }) => node).sort());
  const mismatch = folders.find(({ has }) => has !== undefined && has !== folder);
  if (mismatch)
    throw refusedChange(
      `${resource}: the selected Postfix instance on ${mismatch.node} uses ${mismatch.has}, not ${folder}, where ` +
        `its configuration would be written. Configure the instance to use that folder ("postmulti -l" lists the instances), or correct "unit".`,
    );
}

/** Returns the facts about a node's Postfix from the inspection reports. Throws if postconf failed there. */
function parseNodePostfix(resource: string, { node, target: who, inspection: looked }: FilesNode) {
  const [, builtIn, tableTypes, , , , , snakeoil] = looked.reports;
  const altered = looked.reports.at(-1);
  if (builtIn?.code !== 0 || tableTypes?.code !== 0)
    throw new PacemakerError(
      "configuration",
      `${resource}: Postfix on ${node} could not be queried: ${[builtIn, tableTypes].map((report) => report?.words.trim().split("\n").at(-1)).join("; ")}. Install Postfix there, or fix its ` +
        `main.cf. Nothing was changed.`,
      who.host.address,
    );
  const { default_database_type: defaultType = "", ...defaults } = Object.fromEntries(
    parseMainCf(outputWithoutWarnings(builtIn)),
  );
  return {
    name: node,
    defaultType,
    defaults,
    types: tableTypes.words.split(/\s+/).filter(Boolean),
    altered: altered?.words.split("\n").filter(Boolean) ?? [],
    seen: looked.files,
    effective: parseEffectiveSettings(looked.reports),
    routes: parseRoutes(looked.reports),
    hasSnakeoil: snakeoil?.code === 0,
  };
}

/** Returns the last line of output that is not a postconf warning. Warnings can precede or follow the value. */
function lastValueLine(output: string): string {
  const lines = output.trim().split("\n");
  return lines.filter((line) => !/^\S*postconf: /.test(line)).at(-1) ?? "";
}

/** Whether any Pacemaker resource runs this instance. If so, only Pacemaker may start it. */
const isManagedByPacemaker = (instance: string, { resources }: FilesNode): boolean =>
  resources.some(({ agent }) => {
    const agentInstance = postfixInstanceOfUnit(agent.replace(/^.*:/, ""));
    return agentInstance !== undefined && postfixConfigFolder(agentInstance) === postfixConfigFolder(instance);
  });

/**
 * Whether Postfix serves clients on the node. A Postfix that runs outside of the cluster's service does not count,
 * because it is stopped before that service starts, unless it has the address and is taken over.
 */
function isServing(session: ClusterSession, inputs: Inputs, { node, inspection, nodesRunning }: FilesNode): boolean {
  const [, , , , status] = inspection.reports;
  const { service } = inputs;
  const isInUse =
    service === undefined || nodesRunning(service).includes(node) || isServingRelay(session, inputs, node);
  return status?.code === 0 && isInUse;
}

/**
 * Decides how a node activates the new files. A reload is enough unless a parameter changed that Postfix reads only at
 * its start. Then the cluster restarts its service, or systemd restarts a Postfix that the cluster does not manage.
 * @throws PacemakerError if a restart is needed but is not possible, or Postfix would not start again.
 */
function planActivation(
  session: ClusterSession,
  inputs: Inputs,
  { at: target }: NodeRollout,
  [newParameters, addresses]: readonly CommandReport[],
) {
  const { resourceId, address, unit } = inputs;
  // Until Pacemaker manages a Postfix that is being taken over, only systemd can restart it.
  const isBeingTakenOver = isServingRelay(session, inputs, target.node);
  const service = isBeingTakenOver ? undefined : inputs.service;
  const [, , , oldParameters, status, unitReport] = target.inspection.reports;
  const instance = instanceOfUnit(unit);
  const { main } = postfixFilePaths(postfixConfigFolder(instance));
  const serviceNodes = service === undefined ? [] : target.nodesRunning(service);
  const isUnfinished = target.inspection.files[main]?.isUnfinished === true;
  const isLastNode = target.isActive || address === undefined;
  if (service !== undefined && serviceNodes.length === 0 && isUnfinished && isLastNode)
    return {
      // Postfix may have started in the meantime. The reload does nothing if it is not running.
      argv: [reloadCommand(instance, false, session.connection)],
      byCluster: () => resumeInterruptedRestart(session, service),
    };
  // After an interrupted rollout, main.cf may already be new while Postfix still runs with the old values.
  const wasInterrupted = serviceNodes.length === 1 && isUnfinished;
  const needsRestart = (isPending: boolean): boolean =>
    newParameters !== undefined &&
    (isPending || outputWithoutWarnings(oldParameters) !== outputWithoutWarnings(newParameters));
  const serviceRunsHere = serviceNodes.includes(target.node);
  const runningUnit = unitReport?.words.trim() ?? "";
  const isOutsideCluster = isBeingTakenOver || (service === undefined && !isManagedByPacemaker(instance, target));
  if (isOutsideCluster && needsRestart(isUnfinished) && runningUnit !== "" && status?.code === 0)
    return {
      argv: [restartCommand(instance, runningUnit)],
      isRestart: true,
      onReturn: [ensurePostfixRunningCommand(instance, runningUnit)],
    };
  if (service === undefined || !needsRestart(wasInterrupted) || !serviceRunsHere || status?.code !== 0)
    return {
      argv: [reloadCommand(instance, service === undefined || serviceRunsHere, session.connection)],
      ...(isOutsideCluster && runningUnit !== ""
        ? { onReturn: [ensurePostfixRunningCommand(instance, runningUnit)] }
        : {}),
    };
  if (serviceNodes.length > 1)
    throw new PacemakerError(
      "conflict",
      `${resourceId}: a change of ${restartRequiredParameters.join(" or ")} requires a full stop and start of Postfix, which runs on ` +
        `${[...serviceNodes].sort().join(", ")} at once. Set standby to "cold" for this change, or make it on each node by hand while that node is ` +
        `in standby.`,
    );
  const unmanagedReason = target.findHold(service);
  if (unmanagedReason) throw cannotStopError(resourceId, [service], unmanagedReason);
  // In a preview, accept an address that a resource of the program may still bring up. The update checks it again.
  const isPendingAddress = (ip: string): boolean =>
    !session.pulumi.previewWasShown() &&
    declaredFor(session.program, ip).some((id) => target.nodesRunning(id).length === 0);
  const absent = findMissingAddresses(addresses, parseInterfaceAddresses(outputWithoutWarnings(newParameters))).filter(
    (ip) => !isPendingAddress(ip),
  );
  // Postfix does not start if inet_interfaces names an address that the node does not have.
  if (absent.length > 0)
    throw new PacemakerError(
      "conflict",
      `${resourceId}: Postfix would fail to restart on ${target.node}, where it is running: inet_interfaces lists ${absent.join(", ")}, which the node does not ` +
        `have. Correct inet_interfaces. If the program also changes the address: ${addressChangeAdvice}`,
    );
  return { argv: [], byCluster: () => restartResource(session, service) };
}

/** Returns the addresses that the node does not have, according to `ip`. The list is empty if `ip` failed. */
function findMissingAddresses(report: CommandReport | undefined, addresses: readonly string[]): string[] {
  // The output may also contain warnings of `ip`.
  const json = report?.words.split("\n").find((line) => line.startsWith("["));
  if (report?.code !== 0 || json === undefined) return [];
  const nodeAddresses = parseAddresses(json);
  return addresses.filter((report) => !nodeAddresses.some(({ ip }) => sameAddress(ip, report)));
}

/** Returns a report's output without postconf's warnings, which start with the path of the program. */
function outputWithoutWarnings(report: CommandReport | undefined): string {
  return (report?.words ?? "")
    .split("\n")
    .filter((line) => !line.startsWith(`${postconf}: `))
    .join("\n");
}

/** A change that the nodes have not been asked about may reset sessions or restart Postfix. */
function estimateDisruption(status: ClusterStatus, { service }: Properties): Disruption {
  return isServiceStopped(status, service) ? "none" : "restart";
}

/** Returns a configuration whose maps and files have their permissions on the first of the nodes. */
export function withPostfixPermissions(
  session: ClusterSession,
  key: string,
  postfix: DeclaredPostfix,
  nodes: readonly FilesNode[],
): DeclaredPostfix {
  const complete = (input: "maps" | "files", defaults: PermissionDefaults, extensions?: readonly string[]) =>
    Object.fromEntries(
      Object.entries(postfix[input]).map(([name, file]) => {
        const declared = { ...file, path: resolvePostfixPath(postfix.folder, name) };
        return [name, permittedFile(session, [key, input, name], declared, defaults, nodes, extensions)];
      }),
    );
  return {
    ...postfix,
    maps: complete("maps", mapDefaults, builtTableExtensions),
    files: complete("files", postfixFileDefaults),
  };
}
