/** How the cluster is at one look, as data: what `status` prints is made from it. */
import type { SmtpProbe } from "../../postfix/remote/greetings";
import { whyIdle } from "../../diagnosis/causes/otherNodes";
import type { Situation } from "../../diagnosis/inspectCluster";
import type { Queue } from "../../postfix/queues";
import type { Drift } from "./drift";
import { adviceIn, type Advice } from "../../diagnosis/remedies";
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
    readonly idle: readonly string[];
  }[];
  readonly resources: readonly Row[];
  readonly failovers: readonly Failover[];
  /** What is not as it should be, though all may run. */
  readonly remarks: readonly Advice[];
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
  readonly why?: string;
}

export function statusOf(
  situation: Situation,
  {
    smtp = [],
    ...more
  }: Partial<Pick<StatusReport, "queues" | "drift" | "smtp">> = {},
): StatusReport {
  const { evidence, status, from } = situation;
  const { simulated, now } = evidence;
  const { answers, remarks, healthChecks } = answersTo(situation, [], smtp);
  const idle = simulated.nodes.map(({ name }) => ({
    name,
    idle: whyIdle(evidence, name).map((line) => adviceIn(line).why),
  }));
  const told = new Set(idle.flatMap((node) => node.idle));
  return {
    ...{ at: now, from, controller: status.dc, quorate: status.quorate },
    nodes: idle,
    resources: answers.flatMap(({ id }) => rowsOf(situation, smtp, id, 0)),
    failovers: failoversIn(situation),
    remarks: remarks.filter(({ why }) => !told.has(why)),
    smtp,
    healthChecks,
    ...more,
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
      ...(causes[0] ? { why: causes[0].why } : {}),
    },
    ...found.children.flatMap((one) => rowsOf(situation, smtp, one, depth + 1)),
  ];
}
