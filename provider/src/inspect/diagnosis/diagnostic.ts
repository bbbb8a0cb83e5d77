/** The kinds of finding about a running cluster. */
import type { Finding } from "../../common/finding";

export type DiagnosticCode =
  // The state of a resource. "stopped" means that nothing else is notable about its state.
  | "stopped"
  | "resource-state"
  | "on-offline-node"
  | "multiple-active"
  | "orphaned"
  // The whole cluster.
  | "cluster-maintenance"
  | "no-quorum"
  | "undecided"
  | "no-device-vote"
  | "link-down"
  | "lacking-address"
  | "unnamed-address"
  | "no-fencing-device"
  | "stop-all-resources"
  // Nodes. The plural codes list all affected nodes in one diagnostic.
  | "node-offline"
  | "node-standby"
  | "node-standby-on-fail"
  | "node-maintenance"
  | "node-unclean"
  | "unfenced-node"
  | "fencing-failed"
  | "node-shutdown"
  | "node-pending"
  | "node-unhealthy"
  | "outdated-files"
  | "node-disagrees"
  | "stray-host"
  | "foreign-host"
  | "refused-unit"
  | "nodes-offline"
  | "nodes-standby"
  | "nodes-standby-on-fail"
  // Meta attributes and other settings of a resource.
  | "unmanaged"
  | "disabled"
  | "disabled-indirectly"
  | "held-stopped"
  | "clone-limit"
  | "shutdown-lock"
  | "multiple-active-blocked"
  | "utilization"
  // Constraints and groups.
  | "location-ban"
  | "opt-in-cluster"
  | "exclusive-discovery"
  | "colocation"
  | "colocated-with-stopped"
  | "ordered-after-stopped"
  | "earlier-member-stopped"
  | "group-runs-elsewhere"
  | "ticket-missing"
  | "ticket-freeze"
  // Promotion.
  | "promotion-disabled"
  | "promotion-limit"
  | "promotion-ban"
  | "no-promotion-score"
  // Failures.
  | "failure"
  | "failed-stop"
  | "past-failure"
  | "fail-count"
  | "misconfigured"
  | "not-installed"
  | "cleanup-needed"
  // The network of a floating address.
  | "network-outage"
  | "network-fault"
  // A gate or a health check keeps a resource off a node.
  | "gate-closed"
  | "health-check-ban"
  // No specific cause was found.
  | "node-allowed"
  | "unknown-reason";

export type Diagnostic = Finding<DiagnosticCode>;
