/** The Cluster resource type: the machines, their packages, and corosync's configuration. */
import { isDeepStrictEqual } from "node:util";
import { isDownError, withHosts } from "../../pacemaker/nodes/reach";
import { askAllMachines } from "../../pacemaker/nodes/hostReports";
import { pendingMembership, type Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { define } from "../../engine/lifecycle/define";
import { IncompleteChangeError } from "../../engine/lifecycle/resourceType";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import type { CommonInputs, Properties } from "../../engine/manifest/inputs";
import { clusterTraits } from "../../pacemaker/model/traits";
import { findReportedAddressFault } from "../../pacemaker/model/jointView";
import { convergeCluster, UnfinishedClusterError } from "../formation/converge";
import { destroyCluster } from "../formation/destroy";
import { describeOpenings } from "../formation/firewall";
import { prepareChange, type Preparation } from "../formation/prepare";
import { needsRecovery, planRecovery } from "../formation/recover";
import { refreshCluster } from "../formation/refresh";
import { describeSafeguards } from "../formation/safeguards";
import {
  answeringNodes,
  findBlockingFailure,
  surveyCluster,
  type ClusterRequest,
  type Survey,
} from "../formation/survey";
import { describeStep } from "../formation/plan/steps";
import { declaredWatchdog, describeWatchdog } from "../formation/plan/watchdog";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { clusterSchema } from "./schema";
import type { ClusterRecord, ClusterSpec, DeclaredNode } from "../formation/plan/spec";

// Converts between the state of a Cluster and its declaration and record. Two outputs extend the inputs of the same name.

/** What the state has instead of, and in addition to, the inputs. */
interface StoredOutputs extends Omit<ClusterRecord, "membershipId"> {
  /** With the keys pinned, and with `membershipId`. */
  readonly connection: Connection;
  /** The parts of `connection` and `nodes` that the outputs have replaced. */
  readonly declared: {
    readonly hosts: string[];
    readonly hostKeys?: Connection["hostKeys"] | undefined;
    readonly nodes?: DeclaredNode[] | undefined;
  };
}

export function toOutputs({ connection, nodes }: ClusterSpec, { membershipId, ...record }: ClusterRecord): Properties {
  const { hosts, hostKeys } = connection;
  const pinned = withHosts(connection, hosts, (host) => record.trustedKeys[host]?.key);
  return {
    ...record,
    connection: { ...pinned, membershipId: membershipId ?? pendingMembership },
    declared: { hosts, hostKeys, nodes },
  } satisfies StoredOutputs;
}

/** Returns the state with the inputs as they were declared. Stored inputs are returned as they are. */
function withDeclaredInputs(state: Properties): Properties {
  const { declared, connection } = state as Partial<StoredOutputs>;
  if (!declared || !connection) return state;
  const declaredConnection = { ...connection, hosts: declared.hosts, membershipId: pendingMembership };
  if (declared.hostKeys) declaredConnection.hostKeys = declared.hostKeys;
  else delete declaredConnection.hostKeys;
  return { ...state, connection: declaredConnection, nodes: declared.nodes };
}

/** `check` has validated these inputs, and has filled in `clusterName`. */
export const specOf = (properties: object): ClusterSpec =>
  withDeclaredInputs(properties as Properties) as unknown as ClusterSpec;

/** Returns undefined if the properties are only inputs. */
export function recordOf(state: object | undefined): ClusterRecord | undefined {
  const stored = state as StoredOutputs | undefined;
  if (!stored?.declared) return undefined;
  const { nodes, trustedKeys, isCreated, hasSafeguards, credentials, pendingNodes, attemptedOptions } = stored;
  const { membershipId: id } = stored.connection;
  const membershipId = id === pendingMembership ? undefined : id;
  return { nodes, trustedKeys, isCreated, hasSafeguards, credentials, pendingNodes, attemptedOptions, membershipId };
}

export const cluster = define<Properties>()({
  name: "cluster",
  schema: clusterSchema,
  traits: clusterTraits,
  hasCibId: false,
  declaredInputs: withDeclaredInputs,
  // The stored connection has the keys of all nodes, which that of another resource may lack.
  ownsConnection: true,
  appliesEveryUpdate: true,

  outsideCib: {
    predict: ({ verb }) =>
      verb === "same"
        ? { outcome: "unchanged" }
        : {
            outcome: "not looked at",
            why: 'it changes the nodes of the cluster, which "pulumi preview" describes',
            unseen: "stop",
          },
    importRefusal: (className) =>
      `a ${className} cannot be imported. Declare it as it is, and "pulumi up" adopts it. "npx pulumi-pacemaker adopt --cluster" shows its inputs.`,
  },

  // The id follows the cluster's name. A new Pulumi name with the old `clusterName` therefore replaces nothing.
  normalize(inputs: Properties): Properties {
    const clusterName = inputs.clusterName ?? inputs.resourceId;
    const { connection } = inputs;
    return {
      ...inputs,
      clusterName,
      resourceId: clusterName,
      ...(typeof connection === "object" && { connection: { membershipId: pendingMembership, ...connection } }),
    };
  },

  validate({ inputs: { clusterName }, previous: { clusterName: former } }) {
    const isRenamed = former !== undefined && former !== clusterName && !holdsUnknown(clusterName);
    return Promise.resolve(
      isRenamed
        ? new PacemakerError(
            "validation",
            `${String(former)}: a cluster cannot be renamed. Set clusterName to "${String(former)}", which is independent of the Pulumi name.`,
          )
        : undefined,
    );
  },

  async reviewChange({ session, inputs, previous, urn }) {
    const survey = await surveyCluster(toRequest(session, urn, inputs, previous), { isForChange: true });
    const { clusterName } = survey.spec;
    const failure = findBlockingFailure(survey);
    if (failure && !isDownError(failure)) throw failure;
    if (failure)
      return session.reporter.warn(clusterName, `the machines will be checked when they answer: ${failure.message}`);
    const actions = needsRecovery(survey)
      ? await describeRecovery(survey)
      : await describeChange(survey, await prepareChange(survey));
    for (const action of actions) session.reporter.preview(clusterName, `this change will ${action}.`);
  },

  // `reviewChange` takes the place of these two.
  preflight: () => Promise.resolve(),
  previewChange: () => Promise.resolve(),

  // A machine loses an address without any change of the program, so even an update without changes asks.
  async previewWarnings({ session, state }) {
    const nodes = recordOf(state)?.nodes ?? [];
    const reports = (await askAllMachines(session)).map((report) => ({
      ...report,
      node: nodes.find(({ host }) => host === report.address)?.name,
    }));
    const fault = findReportedAddressFault(reports);
    if (fault) session.reporter.warn(specOf(state).clusterName, `${fault.text}.`);
  },

  isUnfinished: ({ pendingNodes, drift, isCreated, hasSafeguards }) =>
    pendingNodes !== undefined || drift !== undefined || (isCreated === true && hasSafeguards === undefined),

  async apply({ session, inputs, previous, urn }) {
    const request = toRequest(session, urn, inputs, previous);
    try {
      const record = await convergeCluster(request);
      return { existed: true, outputs: toOutputs(request.spec, record) };
    } catch (error) {
      if (!(error instanceof UnfinishedClusterError)) throw error;
      const outputs = toOutputs(request.formerSpec ?? request.spec, error.record);
      throw new IncompleteChangeError(error.reason, outputs);
    }
  },

  // `apply` waits for the nodes after each of its steps.
  awaitReady: () => Promise.resolve({}),

  placedResources: () => [],

  async read({ session, state }) {
    const request = toRequest(session, undefined, state, state);
    const refreshed = await refreshCluster(withSessionAccess(request, state));
    if (!refreshed) return undefined;
    const { record, ...findings } = refreshed;
    return { ...state, ...(toOutputs(request.spec, record) as object), ...findings };
  },

  delete: ({ session, state, urn }) => destroyCluster(withSessionAccess(toRequest(session, urn, state, state), state)),
});

function toRequest(
  session: ClusterSession,
  urn: string | undefined,
  inputs: object,
  previous: object | undefined,
): ClusterRequest {
  const spec = specOf(inputs);
  return {
    session,
    spec,
    urn: urn ?? spec.clusterName,
    formerSpec: previous && specOf(previous),
    record: recordOf(previous),
  };
}

/** A refresh or a delete may get a session with newer credentials than the state has. */
function withSessionAccess(request: ClusterRequest, state: CommonInputs): ClusterRequest {
  const { connection } = request.session;
  return isDeepStrictEqual(connection, state.connection)
    ? request
    : { ...request, spec: { ...request.spec, connection } };
}

/** The rest of the change can be planned only when the cluster runs again. */
async function describeRecovery(survey: Survey): Promise<string[]> {
  const [first] = await planRecovery(survey, survey.conf!);
  return first?.text === survey.conf!.text
    ? ["finish the interrupted restart of corosync"]
    : ["replace a corosync.conf from which corosync cannot start, and start the nodes"];
}

/** Returns the ends of sentences that start with "this change will". */
async function describeChange(survey: Survey, { nodes, steps, installs, firewalls }: Preparation): Promise<string[]> {
  const { spec, conf, record } = survey;
  const listed = nodes.map(({ name, addresses }) => `${name} (${addresses.join(", ")})`).join(", ");
  const watchdog = declaredWatchdog(spec);
  return [
    ...[...installs].map(([{ host }, packages]) => `install ${packages.join(", ")} on ${host.address}`),
    ...(await survey.session.service.machines.describe(survey, answeringNodes(survey, nodes).values(), installs)),
    ...describeSafeguards(firewalls.safeguards),
    ...describeOpenings(firewalls),
    ...(conf ? [] : [`form a cluster of ${listed}`]),
    ...(watchdog && !conf ? [`fence by the watchdog ${describeWatchdog(watchdog)}`] : []),
    ...(conf && !record ? ["take over the existing cluster"] : []),
    ...(conf?.expectedVotes !== undefined && steps.some((step) => step.conf.expectedVotes === undefined)
      ? ["remove expected_votes from corosync.conf, so that corosync counts the votes itself"]
      : []),
    ...steps.map(describeStep),
    ...(steps.some(({ kind }) => kind === "remove")
      ? ["give the nodes that stay new tokens for pcs, which logs every other machine out of their pcsd"]
      : []),
  ];
}
