/** Lint rules for cluster-wide settings and node states: fencing, quorum, maintenance and standby. */
import { enabledFencingDevices, fencingDevices, isFencedByWatchdog, mayFence } from "../../../pacemaker/model/fencing";
import { describeMetaSource, commandToRemoveMeta, unmanagingSettings } from "../../../pacemaker/model/inherited";
import { isFalse, isTrue } from "../../../pacemaker/model/placement";
import { findProperty } from "../../../pacemaker/model/propertyNames";
import { missingVoteRemedy } from "../../../pacemaker/model/votes";
import { votingNodeNames, type LintEvidence, type LintProblem, type LintRule } from "../evidence";
import { hasGate } from "./gate";

export const clusterRules = {
  "no-fencing": (evidence) => {
    const { name, value: enabled } = fencingProperty(evidence);
    if (votingNodeNames(evidence).length < 2) return [];
    const devices = fencingDevices(evidence.cib);
    if (isFalse(enabled) && hasGate(evidence.cib)) return [];
    if (isFalse(enabled))
      return [
        {
          object: "cluster",
          why:
            `A node that stops responding is not fenced (${name}=false): the other nodes start its resources ` +
            "while they may still run there, and both write to the same data.",
          ...(devices.length > 0 ? { command: `pcs property set ${name}=true` } : { otherwise: fencingRemedy(name) }),
        },
      ];
    if (enabledDevices(evidence).length > 0 || isFencedByWatchdog(evidence.placement)) return [];
    return devices.length > 0
      ? [
          {
            object: "cluster",
            why: "Every fencing device is disabled: a lost node cannot be fenced, and its resources do not start on another node.",
            command: `pcs stonith enable ${devices.map(({ id }) => id).join(" ")}`,
          },
        ]
      : [
          {
            object: "cluster",
            why: `There is no fencing device, and without one Pacemaker starts nothing (${name} is true).`,
            otherwise: fencingRemedy(name),
          },
        ];
  },

  "unfenced-node": (evidence) => {
    const { value: enabled } = fencingProperty(evidence);
    const devices = enabledDevices(evidence);
    if (isFalse(enabled) || devices.length === 0 || isFencedByWatchdog(evidence.placement)) return [];
    return votingNodeNames(evidence)
      .filter((node) => !devices.some((device) => mayFence(device, node)))
      .map((node) => ({
        object: node,
        why: `No fencing device can fence ${node}: if it is lost, the cluster waits for it to be fenced, and starts nothing that may run there.`,
        otherwise: `Add ${node} to the device's pcmk_host_list or pcmk_host_map ("pcs stonith update"); for a StonithDevice, add it to the input "hosts".`,
      }));
  },

  "quorum-ignored": (evidence) =>
    evidence.placement.properties["no-quorum-policy"] === "ignore" &&
    votingNodeNames(evidence).length > 1 &&
    !hasGate(evidence.cib)
      ? [
          {
            object: "cluster",
            why:
              "Nodes that lose contact with each other all keep running (no-quorum-policy=ignore), and each runs every resource. A two-node " +
              "cluster does not need this setting: corosync's two_node gives the remaining node quorum.",
            command: "pcs property set no-quorum-policy=stop",
          },
        ]
      : [],

  "two-node-quorum": (evidence) => {
    const { quorumFlags: flags } = evidence;
    if (hasGate(evidence.cib)) return [];
    const flagsThatKeepQuorum = ["2Node", "Qdevice", "AutoTieBreaker"];
    if (!flags || votingNodeNames(evidence).length !== 2 || evidence.nodesWithoutDeviceVote?.length) return [];
    return flags.some((flag) => flagsThatKeepQuorum.includes(flag))
      ? []
      : [
          {
            object: "cluster",
            why: "Both nodes are needed for quorum: if one is lost, the other one stops all resources.",
            otherwise:
              `Set "two_node: 1" in the section "quorum" of /etc/corosync/corosync.conf on one node, and run "pcs cluster sync corosync" and ` +
              `"pcs cluster reload corosync" there; or add a third vote ("pcs quorum device add").`,
          },
        ];
  },

  "no-device-vote": ({ nodesWithoutDeviceVote: nodes = [] }) =>
    nodes.length > 0
      ? [
          {
            object: "cluster",
            why: `The quorum device gives no vote to ${nodes.join(", ")}: the next failure of a node may cost the others their quorum.`,
            otherwise: `${missingVoteRemedy}.`,
          },
        ]
      : [],

  "no-wait-for-all": ({ quorumFlags: flags, cib }) =>
    flags?.includes("2Node") && !flags.includes("WaitForAll") && !hasGate(cib)
      ? [
          {
            object: "cluster",
            why:
              "A node that starts and cannot reach the other one has quorum immediately (wait_for_all is off): it fences the other one, which " +
              "does the same when it is back, and so on.",
            otherwise: `While the cluster is stopped on both nodes, run "pcs quorum update wait_for_all=1".`,
          },
        ]
      : [],

  maintenance: (evidence) => [
    ...findClusterMaintenance(evidence),
    ...findNodesInMaintenance(evidence),
    ...findUnmanagedResources(evidence),
  ],

  standby: ({ placement }) =>
    placement.nodes
      .filter(({ attributes }) => {
        const standby = attributes.get("standby");
        return isTrue(standby?.value) && !standby?.isTransient;
      })
      .map(({ name }) => ({
        object: name,
        why: `${name} is in standby: it runs nothing, and nothing can move there.`,
        command: `pcs node unstandby ${name}`,
      })),

  "all-stopped": ({ placement }) =>
    isTrue(placement.properties["stop-all-resources"])
      ? [
          {
            object: "cluster",
            why: "Every resource is kept stopped (stop-all-resources=true).",
            command: "pcs property set stop-all-resources=false",
          },
        ]
      : [],
} satisfies Record<string, LintRule>;

const fencingProperty = ({ placement }: LintEvidence) => findProperty(placement.properties, "stonith-enabled");

const fencingRemedy = (name: string): string =>
  `Declare a StonithDevice, and "${name}": true in ClusterProperties; or run "pcs stonith create", then "pcs property set ` +
  `${name}=true". A relay with a queue on each node can have "waitForQuorum: false" instead.`;

const enabledDevices = ({ cib, placement, now }: LintEvidence) => enabledFencingDevices(cib, placement, now);

const noRecoveryPhrase = "Pacemaker neither restarts nor moves";

function findClusterMaintenance({ placement }: LintEvidence): LintProblem[] {
  return isTrue(placement.properties["maintenance-mode"])
    ? [
        {
          object: "cluster",
          why: `The cluster is in maintenance: ${noRecoveryPhrase} resources that fail.`,
          command: "pcs property set maintenance-mode=false",
        },
      ]
    : [];
}

function findNodesInMaintenance({ placement }: LintEvidence): LintProblem[] {
  return placement.nodes
    .filter(({ attributes }) => isTrue(attributes.get("maintenance")?.value))
    .map(({ name }) => ({
      object: name,
      why: `${name} is in maintenance: ${noRecoveryPhrase} resources that fail there.`,
      command: `pcs node unmaintenance ${name}`,
    }));
}

/**
 * Reports the resources that `is-managed=false` or `maintenance=true` applies to, once for each object that sets the
 * attribute.
 */
function findUnmanagedResources({ placement, now }: LintEvidence): LintProblem[] {
  const problems = new Map<string, LintProblem>();
  for (const id of placement.objects.keys())
    for (const [name, setting] of unmanagingSettings(placement, id, now)) {
      const object = setting.by === "itself" ? id : setting.holder;
      problems.set(`${object} ${name}`, {
        object,
        why: `${noRecoveryPhrase} it when it fails: ${describeMetaSource(setting)} sets ${name}=${setting.value}.`,
        command: commandToRemoveMeta(setting, name),
      });
    }
  return [...problems.values()];
}
