/** How the cluster is at one look, as data: what `status` prints is made from it. */
import type { SmtpProbe } from "../../postfix/remote/greetings";
import { whyIdle } from "../../diagnosis/causes/otherNodes";
import type { Situation } from "../../diagnosis/inspectCluster";
import type { Queue } from "../../postfix/queues";
import type { Drift } from "./drift";
import {
  diagnosticToJson,
  findingKey,
  formatSummary,
  type Diagnostic,
} from "../../diagnosis/diagnostic";
import {
  answersTo,
  answerTo,
  withSmtpFaults,
  type Answer,
} from "../explain/answer";
import { failoversIn, type Failover } from "../explain/failovers";
import type { HealthVerdict } from "../../diagnosis/smtp";

export interface StatusReport {
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** The node that told it. */
  readonly from: string;
  readonly controller?: string | undefined;
  readonly quorate: boolean;
  readonly nodes: readonly {
    readonly name: string;
    /** Why it runs nothing; empty where it may run something. */
    readonly idle: readonly Diagnostic[];
  }[];
  readonly resources: readonly Row[];
  readonly failovers: readonly Failover[];
  /** What is not as it should be, though all may run. */
  readonly remarks: readonly Diagnostic[];
  /** What a connection to the address of each running Postfix stack has shown. */
  readonly smtp: readonly SmtpProbe[];
  readonly healthChecks: readonly HealthVerdict[];
  /** Where Postfix is managed: by node; undefined where its queue could not be read. */
  readonly queues?: Readonly<Record<string, Queue | undefined>> | undefined;
  /** What the cluster has otherwise than the stack's state; undefined where there is no stack. */
  readonly drift?: readonly Drift[] | undefined;
}

export interface Row {
  readonly id: string;
  /** 0: it stands by itself. */
  readonly depth: number;
  readonly kind: string;
  readonly state: Answer["state"];
  readonly nodes: readonly string[];
  /** Of a floating address. */
  readonly address?: string;
  readonly agent?: string;
  /** Why it does not run. */
  readonly why?: Diagnostic;
}

export function statusOf(
  situation: Situation,
  {
    smtp = [],
    ...more
  }: Partial<Pick<StatusReport, "queues" | "drift" | "smtp">> = {},
): StatusReport & { toJSON(): object } {
  const { evidence, status, from } = situation;
  const { simulated, now } = evidence;
  const { answers, remarks, healthChecks } = answersTo(situation, [], smtp);
  const idle = simulated.nodes.map(({ name }) => ({
    name,
    idle: whyIdle(evidence, name),
  }));
  const nodeKeys = new Set(idle.flatMap((node) => node.idle.map(findingKey)));
  const report: StatusReport = {
    ...{ at: now, from, controller: status.dc, quorate: status.quorate },
    nodes: idle,
    resources: answers.flatMap(({ id }) => rowsOf(situation, smtp, id, 0)),
    failovers: failoversIn(situation),
    remarks: remarks.filter((remark) => !nodeKeys.has(findingKey(remark))),
    smtp,
    healthChecks,
    ...more,
  };
  return { ...report, toJSON: () => reportToJson(report) };
}

/** Returns the output of `status --json`, in which the diagnostics of nodes and resources are plain sentences. */
function reportToJson(report: StatusReport): object {
  return {
    ...report,
    nodes: report.nodes.map(({ name, idle }) => ({
      name,
      idle: idle.map((cause) => formatSummary(cause)),
    })),
    resources: report.resources.map((row) =>
      row.why ? { ...row, why: formatSummary(row.why) } : row,
    ),
    remarks: report.remarks.map(diagnosticToJson),
  };
}

function rowsOf(
  situation: Situation,
  smtp: readonly SmtpProbe[],
  id: string,
  depth: number,
): Row[] {
  const found = situation.evidence.placement.objects.get(id)!;
  const { state, nodes, kind, causes } = withSmtpFaults(
    situation,
    answerTo(situation, id, false),
    smtp,
  );
  const primitive = situation.cib.primitives.get(id);
  const address = primitive?.options.ip ?? primitive?.options.ipv6addr;
  return [
    {
      ...{ id, depth, kind, state, nodes },
      ...(address === undefined ? {} : { address }),
      ...(primitive ? { agent: primitive.agent } : {}),
      ...(causes[0] ? { why: causes[0] } : {}),
    },
    ...found.children.flatMap((one) => rowsOf(situation, smtp, one, depth + 1)),
  ];
}
