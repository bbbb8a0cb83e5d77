import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { FilesNode } from "../../cluster/files/inspect";
import type { NodeRollout } from "../../cluster/files/rollout";
import type { Report } from "../../cluster/files/script";
import { restartByCluster, startWaiting } from "../../operations/restart";
import { cannotStop } from "../../operations/stop";
import { noInstance } from "../../postfix/remote/instance";
import { PacemakerError } from "../../common/errors";
import { ownWords } from "../../model/files";
import {
  parseAddresses,
  sameAddress,
  showAddressesCommand,
} from "../../model/network";
import { postfixCheckScript } from "../../postfix/check";
import {
  effectiveSettingsCommand,
  assertEffectiveSettings,
  parseEffectiveSettings,
} from "../../postfix/effective";
import {
  parseInterfaceAddresses,
  addressChangeAdvice,
} from "../../postfix/hotStandby";
import { restartRequiredParameters } from "../../postfix/mainCf";
import {
  findConfigFolderCommand,
  findPostfixServiceCommand,
  postfixConfigFolder,
  postfixInstanceOfUnit,
  emptyMynetworksOption,
  ensurePostfixRunningCommand,
  defaultPostfixInstance,
} from "../../postfix/instance";
import {
  mainParametersForNode,
  mapSourcePaths,
  postfixFilePaths,
  managedPostfixPaths,
  declaredPostfixFiles,
  planPostfixFiles,
  type DeclaredPostfix,
} from "../../postfix/desiredFiles";
import { compareTablesCommand } from "../../postfix/maps";
import { postfixTrial } from "../../postfix/trial";
import type {
  PostfixConfigurationArgs,
  PostfixConfigurationOutputs,
} from "../../sdk/postfixConfiguration";
import { gateSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { withFullModes } from "./schema";
import {
  filesLife,
  permitUpTo,
  type DeclaredFiles,
  isServiceStopped,
} from "./lifecycle";
import {
  connection,
  flag,
  id,
  ip,
  unit,
  unknownValue,
} from "../../lifecycle/schema";
import { postfixSchema, refuseSameFile } from "./postfixSchema";
import { declaredFor } from "../../manifest/queries";
import type { ClusterSession } from "../../session/clusterSession";
import type { ClusterStatus } from "../../model/status";
import type { Properties } from "../../lifecycle/resourceType";
import type { Disruption } from "../../preview/effects";

const schema = inputsOf<PostfixConfigurationArgs>()({
  connection,
  resourceId: id,
  service: id.optional(),
  address: id.optional(),
  hotAddresses: z.array(ip).optional(),
  unit: unit.optional(),
  ...gateSchema,
  ...postfixSchema,
  trial: flag.optional(),
}).superRefine((inputs, context) =>
  refuseSameFile(postfixConfigFolder(instanceIn(inputs.unit)), inputs, context),
);

type Inputs = z.output<typeof schema>;

/** The instance of a unit; one that is not named like Postfix's works with the usual one. */
const instanceIn = (unit: string | undefined): string =>
  postfixInstanceOfUnit(unit ?? "postfix") ?? defaultPostfixInstance;

/** What is not known yet passes. */
const isFurther = (unit: unknown): boolean =>
  typeof unit === "string"
    ? instanceIn(unit) !== defaultPostfixInstance
    : unit !== undefined;

export const postfixConfiguration = define<PostfixConfigurationOutputs>()({
  name: "postfixConfiguration",
  schema,
  hasCibId: false,
  estimateDisruption,
  normalize: ({ maps, files, unit: given, ...inputs }) => ({
    ...inputs,
    // The usual instance goes by several units, or by none.
    ...(isFurther(given) ? { unit: given } : {}),
    ...(maps === undefined ? {} : { maps: withFullModes(maps) }),
    ...(files === undefined ? {} : { files: withFullModes(files) }),
  }),
  ...filesLife(declared),
  // The trial waits 20 s for a greeting, and ends after 50 s.
  preflightSeconds: 120,
});

const postconf = "/usr/sbin/postconf";

const types = `folder=$(mktemp -d) && echo inet_interfaces=loopback-only >"$folder/main.cf" || exit
${postconf} -c "$folder" -m; code=$?; rm -r "$folder"; exit "$code"`;

const bindingsIn = (folder: string): string[] => [
  ...[
    postconf,
    "-c",
    folder,
    emptyMynetworksOption,
    "-hx",
    ...restartRequiredParameters,
  ],
];

const looksAt = (instance: string, folder: string): string[][] => [
  findConfigFolderCommand(instance),
  // What main.cf says of it counts for as long as it does.
  [postconf, "-d", "-h", "default_database_type"],
  // Where inet_interfaces names an address that is elsewhere now, it would not answer.
  ["/bin/sh", "-c", types],
  bindingsIn(folder),
  // Without a folder, it would speak for all instances.
  ["/usr/sbin/postfix", "-c", folder, "status"],
  findPostfixServiceCommand(instance),
  effectiveSettingsCommand(folder),
];

function declared(session: ClusterSession, inputs: Inputs): DeclaredFiles {
  const { resourceId, service, address } = inputs;
  const instance = instanceIn(inputs.unit);
  const folder = postfixConfigFolder(instance);
  const looks = looksAt(instance, folder);
  const { main, master } = postfixFilePaths(folder);
  const postfix: DeclaredPostfix = {
    folder,
    main: inputs.main ?? {},
    master: inputs.master ?? {},
    maps: inputs.maps ?? {},
    files: inputs.files ?? {},
    ...(inputs.tls ? { tls: inputs.tls } : {}),
  };
  const names = Object.entries(postfix.main).flatMap(([name, value]) =>
    value === null ? [] : [name],
  );
  return {
    session,
    resource: resourceId,
    active: address ?? service,
    look: {
      paths: managedPostfixPaths(postfix),
      texts: [main, master],
      owners: declaredPostfixFiles(postfix),
      reports: [
        ...looks,
        compareTablesCommand(folder, mapSourcePaths(postfix)),
      ],
    },
    requires(nodes) {
      refuseOtherInstance(resourceId, instance, nodes);
      // Where it is not installed, its folder and its group are missing as well: nobody is to make these by hand.
      for (const at of nodes) postfixOn(resourceId, at);
    },
    wanted: (at) =>
      planPostfixFiles(resourceId, postfix, postfixOn(resourceId, at)),
    checks: [
      [
        ...["/bin/sh", "-c", postfixCheckScript(), "the check of Postfix"],
        ...[`{${folder}}`, ...names],
      ],
    ],
    trial:
      inputs.trial === false
        ? undefined
        : postfixTrial({
            folder,
            paths: managedPostfixPaths(postfix),
            pathsOfOthers: [...session.program.resources.values()].flatMap(
              (other) => other.type.providedFiles?.(other.inputs) ?? [],
            ),
            warn: session.reporter.warnOnce,
          }),
    reports: [
      bindingsIn(`{${folder}}`),
      showAddressesCommand,
      effectiveSettingsCommand(`{${folder}}`),
    ],
    accept: (node, reports) =>
      assertEffectiveSettings(
        {
          resource: resourceId,
          node,
          main: mainParametersForNode(resourceId, postfix, node),
          hotAddresses: inputs.hotAddresses ?? [],
        },
        parseEffectiveSettings(reports),
      ),
    activation: (node, reports) => ({
      ...activation(session, inputs, node, reports),
      isServing: isServing(service, node.at),
    }),
    permit: permitUpTo(resourceId, inputs.maxDisruption, service),
  };
}

/** There must be such an instance on each node, with the folder that its files go to. */
function refuseOtherInstance(
  resource: string,
  instance: string,
  nodes: readonly FilesNode[],
): void {
  const folder = postfixConfigFolder(instance);
  const found = nodes.map(({ node, looked }) => {
    const [report] = looked.reports;
    const has = report?.code === 0 ? lastLine(report.words) : undefined;
    return { node, has };
  });
  const missing = found.filter(({ has }) => has === undefined);
  // Where Postfix is not installed, there is none of any name: that is said as it is.
  if (missing.length > 0 && instance !== defaultPostfixInstance)
    throw noInstance(
      resource,
      instance,
      missing.map(({ node }) => node).sort(),
    );
  const other = found.find(({ has }) => has !== undefined && has !== folder);
  if (other)
    throw new PacemakerError(
      "conflict",
      `${resource}: the Postfix of ${other.node} that is meant works with ${other.has}, and not with ${folder}, where ` +
        `its configuration would be written. Give it that folder there ("postmulti -l" lists the instances), or correct "unit". ` +
        `Nothing was changed.`,
    );
}

function postfixOn(resource: string, { node, who, looked }: FilesNode) {
  const [, defaultType, types] = looked.reports;
  const altered = looked.reports.at(-1);
  if (defaultType?.code !== 0 || types?.code !== 0)
    throw new PacemakerError(
      "configuration",
      `${resource}: Postfix on ${node} does not answer: ${[defaultType, types].map((one) => one?.words.trim().split("\n").at(-1)).join("; ")}. Install Postfix there, or fix its ` +
        `main.cf. Nothing was changed.`,
      who.host.address,
    );
  return {
    name: node,
    defaultType: lastLine(defaultType.words),
    types: types.words.split(/\s+/).filter(Boolean),
    altered: altered?.words.split("\n").filter(Boolean) ?? [],
    seen: looked.files,
    effective: parseEffectiveSettings(looked.reports),
  };
}

/** postconf warns before its answer, and of an unused parameter after it. */
function lastLine(words: string): string {
  const lines = words.trim().split("\n");
  return lines.filter((line) => !/^\S*postconf: /.test(line)).at(-1) ?? "";
}

const stillRuns = `sleep 1
/usr/sbin/postfix -c "$1" status >/dev/null 2>&1 && exit
echo '${ownWords}Postfix has ended since: "journalctl -t postfix/master" there says why, such as a service in master.cf that is unknown.'
exit 1`;

/**
 * Where Postfix does not run, its next start reads everything. Debian's copies below the queue's folder are made anew before it
 * reads its configuration again: their script takes the instance as its argument, from 3.9.1-4 on "postfix check" alone runs it.
 */
const reloadScript = `/usr/sbin/postfix -c "$1" status >/dev/null 2>&1 || exit 0
fresh=/usr/lib/postfix/configure-instance.sh
if [ -x "$fresh" ]; then
  if grep -q "internal script" "$fresh"; then /usr/sbin/postfix -c "$1" check || exit; else "$fresh" "$2" || exit; fi
fi
/usr/sbin/postfix -c "$1" reload || exit
[ "$3" = serves ] || exit 0
${stillRuns}`;

/** What it binds at its start is read only then. */
const restartScript = `systemctl reset-failed "$2" 2>/dev/null
systemctl restart "$2" || exit
${stillRuns}`;

const restart = (instance: string, unit: string): string[] => [
  ...["/bin/sh", "-c", restartScript, "the restart of Postfix"],
  ...[postfixConfigFolder(instance), unit],
];

/** @param serves whether it has to run on afterwards: it ends where it cannot bind what master.cf names, and says so in its log alone */
const reload = (instance: string, serves: boolean): string[] => [
  ...["/bin/sh", "-c", reloadScript, "postfix reload"],
  ...[postfixConfigFolder(instance), instance, ...(serves ? ["serves"] : [])],
];

/** Whether Pacemaker runs that instance, by whatever resource: then nobody else is to start it. */
const isPacemakers = (instance: string, { agents }: FilesNode): boolean =>
  agents.some((agent) => {
    const found = postfixInstanceOfUnit(agent.replace(/^.*:/, ""));
    return (
      found !== undefined &&
      postfixConfigFolder(found) === postfixConfigFolder(instance)
    );
  });

/** A Postfix that runs beside the cluster's service does not count: it is stopped before that service starts. */
function isServing(service: string | undefined, at: FilesNode): boolean {
  const [, , , , status] = at.looked.reports;
  return (
    status?.code === 0 &&
    (service === undefined || at.runs(service).includes(at.node))
  );
}

function activation(
  session: ClusterSession,
  { connection, resourceId, address, service, unit }: Inputs,
  { at }: NodeRollout,
  [after, addresses]: readonly Report[],
) {
  const [, , , before, status, ranBy] = at.looked.reports;
  const instance = instanceIn(unit);
  const { main } = postfixFilePaths(postfixConfigFolder(instance));
  const runsOn = service === undefined ? [] : at.runs(service);
  const isUnfinished = at.looked.files[main]?.isUnfinished === true;
  const isLast = at.isActive || address === undefined;
  if (service !== undefined && runsOn.length === 0 && isUnfinished && isLast)
    return {
      // Elsewhere it may have started since.
      argv: [reload(instance, false)],
      byCluster: () => startWaiting(session, service),
    };
  // Of a rollout that was broken off, the file may be new already, and Postfix not have started with it.
  const wasBrokenOff = runsOn.length === 1 && isUnfinished;
  const isBound =
    after !== undefined && (wasBrokenOff || words(before) !== words(after));
  const isOurs = runsOn.includes(at.node);
  const unitBefore = ranBy?.words.trim() ?? "";
  const isAlone = service === undefined && !isPacemakers(instance, at);
  const isBoundAnew =
    after !== undefined && (isUnfinished || words(before) !== words(after));
  if (isAlone && isBoundAnew && unitBefore !== "" && status?.code === 0)
    return {
      argv: [restart(instance, unitBefore)],
      isRestart: true,
      onReturn: [ensurePostfixRunningCommand(instance, unitBefore)],
    };
  if (service === undefined || !isBound || !isOurs || status?.code !== 0)
    return {
      argv: [reload(instance, service === undefined || isOurs)],
      ...(isAlone && unitBefore !== ""
        ? { onReturn: [ensurePostfixRunningCommand(instance, unitBefore)] }
        : {}),
    };
  if (runsOn.length > 1)
    throw new PacemakerError(
      "conflict",
      `${resourceId}: a change of ${restartRequiredParameters.join(" or ")} needs a stop and a start of Postfix, which runs on ` +
        `${[...runsOn].sort().join(", ")} at once. Set standby to "cold" for this change, or make it on each node by hand while that node is ` +
        `in standby.`,
    );
  const held = at.held(service);
  if (held) throw cannotStop(resourceId, [service], held);
  // A new one may be there by then, where the program says that it comes first: that shows in the change itself.
  const isComing = (ip: string): boolean =>
    !session.pulumi.previewWasShown() &&
    declaredFor(session.program, ip).some((id) => at.runs(id).length === 0);
  const absent = missingIn(
    addresses,
    parseInterfaceAddresses(words(after)),
  ).filter((ip) => !isComing(ip));
  // Postfix does not start where an address is not that inet_interfaces names.
  if (absent.length > 0)
    throw new PacemakerError(
      "conflict",
      `${resourceId}: Postfix would not start again on ${at.node}, where it runs: inet_interfaces names ${absent.join(", ")}, which is not ` +
        `there. Correct it; or, where the program changes the address too: ${addressChangeAdvice}`,
    );
  return {
    argv: [],
    byCluster: () => restartByCluster(session, service),
  };
}

/** Those of the addresses that a node does not have; none where that is not known. */
function missingIn(
  report: Report | undefined,
  addresses: readonly string[],
): string[] {
  // What `ip` warns of stands beside it.
  const json = report?.words.split("\n").find((line) => line.startsWith("["));
  if (report?.code !== 0 || json === undefined) return [];
  const there = parseAddresses(json);
  return addresses.filter(
    (one) => !there.some(({ ip }) => sameAddress(ip, one)),
  );
}

/** Without warnings: they begin with the program as it was called. */
function words(report: Report | undefined): string {
  return (report?.words ?? "")
    .split("\n")
    .filter((line) => !line.startsWith(`${postconf}: `))
    .join("\n");
}

/** A change restarts Postfix if it may affect a parameter that Postfix reads only at its start. Otherwise it reloads. */
function estimateDisruption(
  status: ClusterStatus,
  { main, service }: Properties,
  previous: Properties | undefined,
): Disruption {
  if (isServiceStopped(status, service)) return "none";
  if (main === unknownValue) return "restart";
  const startupValues = (given: unknown): unknown[] =>
    restartRequiredParameters.map(
      (name) => (given as Properties | undefined)?.[name],
    );
  // A node that has drifted, or has missed an update, may differ in one of those parameters.
  const hasOutdatedNode = [previous?.drift, previous?.pendingNodes].some(
    (nodes) => Object.keys(nodes ?? {}).length > 0,
  );
  const setsAny = startupValues(main).some((value) => value !== undefined);
  return isDeepStrictEqual(
    startupValues(main),
    startupValues(previous?.main),
  ) && !(hasOutdatedNode && setsAny)
    ? "reload"
    : "restart";
}
