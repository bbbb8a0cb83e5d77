/** The resource type behind `ReplicatedDisk`. */
import { z } from "zod";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findPreflightError } from "../../inspect/preflight/preflight";
import { PacemakerError } from "../../common/errors";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { IncompleteChangeError } from "../../engine/lifecycle/resourceType";
import { connection, id, port, text, wrong } from "../../engine/lifecycle/schema";
import { filesTraits } from "../../pacemaker/model/traits";
import type { DiskRecord, DiskSpec, Replica } from "../../pacemaker/model/drbd/config";
import { defaultReplicationPort, replicatedDevice } from "../../pacemaker/model/drbd/names";
import { describeRules } from "../model/firewall";
import { removeDiskConfiguration, setUpDisk, surveyDisk, type DiskSurvey } from "./apply";
import type { DiskPlan, NodeWork } from "./plan/plan";
import type { ReplicatedDiskArgs, ReplicatedDiskOutputs } from "./replicatedDisk";

const expectedNodes = `the names of two different nodes, such as ["node-01", "node-02"]`;

const schema = inputsOf<ReplicatedDiskArgs>()({
  connection,
  resourceId: id,
  disk: text(`the path of a block device, of letters, digits and "_.:@+-", such as "/dev/vdb"`, (value) =>
    /^\/dev(\/\w[\w.:@+-]*)+$/.test(value),
  ),
  nodes: z
    .array(
      text("the name of a node", (value) => /^[\w.-]+$/.test(value)),
      { error: (issue) => wrong(issue.input, expectedNodes) },
    )
    .refine((nodes) => nodes.length === 2 && nodes[0] !== nodes[1], {
      error: (issue) => wrong(issue.input, expectedNodes),
    })
    .optional(),
  port: port.default(defaultReplicationPort),
});

type Inputs = z.output<typeof schema>;

/** The outputs, and the state field that is not public. */
interface DiskState extends Omit<ReplicatedDiskOutputs, "port"> {
  /** Absent until the first set-up has succeeded. */
  replicas: readonly Replica[];
}

const specOf = ({ resourceId, disk, port, nodes }: Inputs): DiskSpec => ({ name: resourceId, disk, port, nodes });

function recordOf(inputs: Inputs, state: (Inputs & Partial<DiskState>) | undefined): DiskRecord | undefined {
  if (!state?.replicas || state.resourceId !== inputs.resourceId) return undefined;
  return { disk: state.disk, port: state.port, replicas: state.replicas };
}

export const replicatedDisk = define<DiskState>()({
  name: "replicatedDisk",
  schema,
  traits: filesTraits,
  hasCibId: false,
  claims: ({ port }) => [`the replication port ${port}`],

  outsideCib: {
    predict({ verb, isUnchanged }) {
      if (isUnchanged) return { outcome: "unchanged" };
      if (verb === "delete") return { outcome: "deleted" };
      return { outcome: "not looked at", why: 'it sets up disks, which "pulumi preview" describes', unseen: "none" };
    },
    importRefusal: (className) =>
      `a ${className} cannot be imported. Declare it with its former id, and "pulumi up" takes its replicas over.`,
  },

  async reviewChange({ session, inputs, previous }) {
    const refusal = await findPreflightError(session, async () => {
      const plan = await surveyDisk(session, specOf(inputs), recordOf(inputs, previous));
      for (const action of Object.values(describeWork(inputs, plan)))
        session.reporter.preview(inputs.resourceId, `this change will ${action}`);
    });
    if (refusal) throw refusal;
  },

  // `reviewChange` takes the place of these two.
  preflight: () => Promise.resolve(),
  previewChange: () => Promise.resolve(),

  isUnfinished: ({ pendingNodes, drift }) => pendingNodes !== undefined || drift !== undefined,

  // Two resources may name the same blank disk, and the second must see the mark of the first.
  apply: ({ session, inputs, previous }) =>
    session.queue.locks.run("disks", async () => {
      const [spec, record] = [specOf(inputs), recordOf(inputs, previous)];
      const plan = await surveyDisk(session, spec, record);
      await setUpDisk(session, spec, plan).catch((error: unknown) => {
        // With a state, a destroy removes the files that were written.
        throw new IncompleteChangeError(error, {});
      });
      warnOfWhatIsLeft(session, inputs, plan, record !== undefined);
      const { replicas, pendingNodes } = plan;
      return { existed: !plan.isNew, outputs: { replicas, ...(pendingNodes.length > 0 && { pendingNodes }) } };
    }),

  // DRBD starts later, with the resources that depend on this one.
  awaitReady: () => Promise.resolve({}),

  placedResources: () => [],

  async read({ session, state }) {
    const { drift, pendingNodes } = await findDrift(session, state);
    for (const problem of new Set(Object.values(drift)))
      session.reporter.warn(state.resourceId, `is not as declared: "pulumi up" will ${problem}`);
    const stillPending = (state.pendingNodes ?? []).filter((node) => pendingNodes?.includes(node) ?? true);
    return {
      ...state,
      drift: Object.keys(drift).length > 0 ? drift : undefined,
      pendingNodes: stillPending.length > 0 ? stillPending : undefined,
    };
  },

  delete: ({ session, state }) => removeDiskConfiguration(session, specOf(state), recordOf(state, state)),
});

/** Returns, by node, the end of a sentence that starts with "this change will". */
function describeWork({ disk }: Inputs, { isNew, work, replicas, missingRules }: DiskSurvey): Record<string, string> {
  const describe = ({ needsMetadata, hasGrown, isDetached }: NodeWork): string => {
    if (isNew) return `format ${disk}`;
    if (needsMetadata) return `copy the other replica to ${disk}`;
    if (hasGrown) return `move DRBD's metadata to the new end of ${disk}`;
    return isDetached ? "connect the replica again" : "write DRBD's configuration";
  };
  const entries = replicas.flatMap(({ node }): [string, string][] => {
    const rules = missingRules.get(node);
    const actions = [
      ...(rules ? [`open ${describeRules(rules)}`] : []),
      ...work.filter((one) => one.node === node).map(describe),
    ];
    return actions.length > 0 ? [[node, `${actions.join(", and ")} on ${node}.`]] : [];
  });
  return Object.fromEntries(entries);
}

/** A refusal counts as drift, so that a refresh succeeds and the next update reports it. */
async function findDrift(
  session: ClusterReader,
  state: Inputs & Partial<DiskState>,
): Promise<{ drift: Record<string, string>; pendingNodes?: readonly string[] }> {
  try {
    const plan = await surveyDisk(session, specOf(state), recordOf(state, state));
    return { drift: describeWork(state, plan), pendingNodes: plan.pendingNodes };
  } catch (error) {
    if (!(error instanceof PacemakerError) || error.kind !== "conflict") throw error;
    return {
      drift: Object.fromEntries((state.replicas ?? []).map(({ node }) => [node, `be refused: ${error.message}`])),
    };
  }
}

function warnOfWhatIsLeft(
  { reporter }: NodeClient,
  { resourceId, port }: Inputs,
  { isNew, work, pendingNodes }: DiskPlan,
  hasExisted: boolean,
): void {
  if (isNew && hasExisted) reporter.warn(resourceId, "both disks were blank, so its file system is new and empty.");
  for (const { node } of isNew ? [] : work.filter(({ needsMetadata }) => needsMetadata))
    reporter.warn(
      resourceId,
      `${node} cannot take over until DRBD has copied the data to it. "npx pulumi-pacemaker status" shows how much is left.`,
    );
  if (work.some(({ hasGrown }) => hasGrown))
    reporter.warn(
      resourceId,
      `its file system keeps its size. Once both disks have grown, run "resize2fs ${replicatedDevice(port)}" on the active node.`,
    );
  if (pendingNodes.length > 0)
    reporter.warn(
      resourceId,
      `could not be set up on ${pendingNodes.join(", ")}, because a node is offline. Run "pulumi up" once it is back.`,
    );
}
