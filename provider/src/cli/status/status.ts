/** Builds the result of `status` as data, from which the text and the JSON output are derived. */
import type { UnmanagedService } from "../../mail/service/unmanaged";
import type { Replicas } from "../../mail/spool/replicas";
import type { SmtpProbe } from "../../mail/intake/intake";
import { diagnoseIdleNode } from "../../inspect/diagnosis/causes/otherNodes";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { withSafeAdvice } from "../../inspect/diagnosis/safeAdvice";
import type { Queue } from "../../mail/queues/model/queues";
import type { SpoolLocation } from "../../mail/spool/model/locate";
import type { Drift } from "./drift";
import { diagnosticToJson, findingKey, formatSummary, type Diagnostic } from "../../inspect/diagnosis/diagnostic";
import { explainResources, explainResource, withTestResults, type Answer } from "../explain/answer";
import { findFailovers, type Failover } from "../explain/failovers";
import { mailFlowToJson, noDeliveryFacts, type MailFlow } from "../../mail/diagnosis/mailFlow";
import type { HealthVerdict } from "../../mail/diagnosis/smtp";

export interface StatusReport {
  /** Whether each Postfix resource takes mail, and whether that leaves. */
  readonly mail: readonly MailFlow[];
  /** When the cluster was read, in epoch milliseconds. */
  readonly at: number;
  /** The node from which the data was read. */
  readonly from: string;
  /** The designated controller (DC). */
  readonly controller?: string | undefined;
  readonly quorate: boolean;
  readonly nodes: readonly {
    readonly name: string;
    /** Why the node cannot run resources. Empty if it can. */
    readonly idle: readonly Diagnostic[];
  }[];
  readonly resources: readonly ResourceRow[];
  /** The ids of the package's own agents that are well. */
  readonly helpers: readonly string[];
  readonly failovers: readonly Failover[];
  /** Findings that are worth knowing even if every resource runs. */
  readonly remarks: readonly Diagnostic[];
  /** The results of the intake test at the address of each running Postfix stack. */
  readonly smtp: readonly SmtpProbe[];
  /** The results of the same test on the other nodes. */
  readonly standbys: readonly SmtpProbe[];
  readonly healthChecks: readonly HealthVerdict[];
  /**
   * The mail queue of each node, if the cluster manages Postfix. An entry is undefined if the queue could not be read.
   */
  readonly queues?: Readonly<Record<string, Queue | undefined>> | undefined;
  /** Set if that queue is on a file system that moves with Postfix. */
  readonly spool?: SpoolLocation | undefined;
  /** Set if the spool is on DRBD. */
  readonly replicas?: Replicas | undefined;
  /** The differences between the cluster and the stack's state. Undefined if there is no stack. */
  readonly drift?: readonly Drift[] | undefined;
}

/** One resource in the table of `status`. */
export interface ResourceRow {
  readonly id: string;
  /** The nesting level: 0 for a top-level resource. */
  readonly depth: number;
  readonly kind: string;
  readonly state: Answer["state"];
  readonly nodes: readonly string[];
  /** The IP address, if the resource is a floating IP. */
  readonly address?: string;
  readonly agent?: string;
  /** The most likely cause, if the resource is not running. */
  readonly why?: Diagnostic;
}

/** Builds the status report. `JSON.stringify` turns it into the output of `status --json`. */
export function buildStatusReport(
  inspection: ClusterInspection,
  {
    smtp = [],
    standbys = [],
    ...extras
  }: Partial<Pick<StatusReport, "queues" | "spool" | "replicas" | "drift" | "smtp" | "standbys">> = {},
  unmanaged: readonly UnmanagedService[] = [],
  nodeRemarks: readonly Diagnostic[] = [],
  delivery = noDeliveryFacts(),
): StatusReport & { toJSON(): object } {
  const { evidence, status, from } = inspection;
  const { simulated, now } = evidence;
  const explanation = explainResources(inspection, [], smtp, unmanaged, nodeRemarks, standbys, delivery);
  const { mail, answers, helpers, remarks, healthChecks } = explanation;
  const nodes = simulated.nodes.map(({ name }) => ({
    name,
    idle: withSafeAdvice(inspection, diagnoseIdleNode(evidence, name)),
  }));
  const nodeKeys = new Set(nodes.flatMap((node) => node.idle.map(findingKey)));
  const report: StatusReport = {
    mail,
    at: now,
    from,
    controller: status.dc,
    quorate: status.quorate,
    nodes,
    resources: answers.flatMap(({ id }) => buildRows(inspection, smtp, nodeRemarks, id, 0)),
    helpers,
    failovers: findFailovers(inspection),
    remarks: remarks.filter((remark) => !nodeKeys.has(findingKey(remark))),
    smtp,
    standbys,
    healthChecks,
    ...extras,
  };
  return { ...report, toJSON: () => reportToJson(report) };
}

/** Returns the output of `status --json`, in which the diagnostics of nodes and resources are plain sentences. */
function reportToJson(report: StatusReport): object {
  return {
    ...report,
    mail: report.mail.map(mailFlowToJson),
    nodes: report.nodes.map(({ name, idle }) => ({ name, idle: idle.map((cause) => formatSummary(cause)) })),
    resources: report.resources.map((row) => (row.why ? { ...row, why: formatSummary(row.why) } : row)),
    remarks: report.remarks.map(diagnosticToJson),
  };
}

/** Returns the row of a resource, followed by the rows of its descendants. */
function buildRows(
  inspection: ClusterInspection,
  smtp: readonly SmtpProbe[],
  nodeRemarks: readonly Diagnostic[],
  id: string,
  depth: number,
): ResourceRow[] {
  const resource = inspection.evidence.placement.objects.get(id)!;
  const { state, nodes, kind, causes } = withTestResults(
    inspection,
    explainResource(inspection, id, false),
    smtp,
    nodeRemarks,
  );
  const primitive = inspection.cib.primitives.get(id);
  const address = primitive?.options.ip ?? primitive?.options.ipv6addr;
  return [
    {
      id,
      depth,
      kind,
      state,
      nodes,
      ...(address === undefined ? {} : { address }),
      ...(primitive ? { agent: primitive.agent } : {}),
      ...(causes[0] ? { why: causes[0] } : {}),
    },
    ...resource.children.flatMap((child) => buildRows(inspection, smtp, nodeRemarks, child, depth + 1)),
  ];
}
