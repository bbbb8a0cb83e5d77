/** Builds the result of `status` as data, from which the text and the JSON output are derived. */
import type { Replicas } from "../../mail/spool/replicas";
import type { SmtpProbe } from "../../mail/intake/intake";
import { diagnoseIdleNode } from "../../inspect/diagnosis/causes/otherNodes";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { withSafeAdvice } from "../../inspect/diagnosis/safeAdvice";
import type { Queue } from "../../mail/queues/model/queues";
import type { SpoolLocation } from "../../mail/spool/model/locate";
import type { Drift } from "./drift";
import type { MailDiagnostic } from "../../mail/diagnosis/diagnostic";
import { findingKey, formatSummary, findingToJson } from "../../common/finding";
import { explainResources, explainResource, withTestResults, type Answer, type Answers } from "../explain/answer";
import { findFailovers, type Failover } from "./failovers";
import { mailFlowToJson } from "../../mail/diagnosis/mailFlow";
import type { MailSurvey } from "../../mail/diagnosis/survey";

export interface StatusReport extends Omit<Answers<MailDiagnostic>, "answers"> {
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
    readonly idle: readonly MailDiagnostic[];
  }[];
  readonly resources: readonly ResourceRow[];
  readonly failovers: readonly Failover[];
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
  readonly why?: MailDiagnostic;
}

/** Builds the status report. `JSON.stringify` turns it into the output of `status --json`. */
export function buildStatusReport(
  inspection: ClusterInspection,
  survey: Partial<MailSurvey> = {},
  extras: Pick<StatusReport, "queues" | "spool" | "replicas" | "drift"> = {},
): StatusReport & { toJSON(): object } {
  const { evidence, status, from } = inspection;
  const { simulated, now } = evidence;
  const { mail, answers, helpers, remarks, smtp, standbys, healthChecks } = explainResources(inspection, [], survey);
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
    resources: answers.flatMap(({ id }) => buildRows(inspection, smtp, survey.nodeRemarks ?? [], id, 0)),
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
    remarks: report.remarks.map(findingToJson),
  };
}

/** Returns the row of a resource, followed by the rows of its descendants. */
function buildRows(
  inspection: ClusterInspection,
  smtp: readonly SmtpProbe[],
  nodeRemarks: readonly MailDiagnostic[],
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
