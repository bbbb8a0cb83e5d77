/** Sums up what the tests have found about the mail of each Postfix resource. `explain` and `status` begin with it. */
import { managedIpAddress } from "../../pacemaker/model/addresses";
import type { Primitive } from "../../pacemaker/model/cib";
import { countQueuedMessages, toQueueCounts, type Queue } from "../queues/model/queues";
import { locateSpool } from "../spool/model/locate";
import { findPostfixStacks } from "../model/stacks";
import { stableNodesOf, type SmtpProbe } from "../intake/intake";
import { queueOfNode, type Queues } from "../queues/queues";
import {
  diagnosticToJson,
  findingKey,
  type Diagnostic,
  type DiagnosticCode,
  type DiagnosticJson,
} from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { isUndecided } from "../../inspect/diagnosis/safeAdvice";
import { describeSymptom } from "./smtp";

/** The property names are part of the JSON output of `explain` and `status`. */
export interface MailFlow<Finding = Diagnostic> {
  /** The id of the Postfix resource. */
  readonly service: string;
  readonly addresses: readonly AddressIntake[];
  /**
   * - `leaves`: no fault was found, and no mail waits in the queues that were read, except on hold.
   * - `queued`: no fault was found, and mail waits.
   * - `stalls`: a fault keeps mail from leaving.
   * - `unknown`: a finding leaves doubt, or the queue of a node that runs Postfix could not be read.
   */
  readonly delivery: "leaves" | "queued" | "stalls" | "unknown";
  /** Why mail does not leave, or may not. These are among the remarks too. */
  readonly findings: readonly Finding[];
  /** By node. It is null for a queue that could not be read. */
  readonly queues: Readonly<Record<string, Queue | null>>;
  /** The offline nodes whose own queue could not be read, and may hold mail. */
  readonly mayWaitOn: readonly string[];
}

export interface AddressIntake {
  readonly address: string;
  readonly intake: "taken" | "not taken" | "unknown";
  /** The node that has the address. */
  readonly node?: string;
  /** Why mail is not taken, or why that is unknown. */
  readonly why?: string;
}

/** What has been read about the mail that Postfix has accepted. */
export interface DeliveryFacts {
  /** By the id of the Postfix resource. */
  readonly queues: ReadonlyMap<string, Queues>;
  /** The findings of the tests of delivery, next hops and spools. */
  readonly findings: readonly Diagnostic[];
}

export const noDeliveryFacts = (): DeliveryFacts => ({ queues: new Map(), findings: [] });

const stallCodes: readonly DiagnosticCode[] = ["mail-stalls", "mail-waits", "hop-refuses", "node-refused"];

/** @param reported all remarks, with the advice that is safe */
export function summarizeMail(
  inspection: ClusterInspection,
  smtp: readonly SmtpProbe[],
  facts: DeliveryFacts,
  reported: readonly Diagnostic[],
): MailFlow[] {
  const { cib, status } = inspection;
  const deliveryKeys = new Set(facts.findings.map(findingKey));
  return [...facts.queues].map(([service, read]): MailFlow => {
    const { addresses = [] } = findPostfixStacks(cib).find((stack) => stack.service.id === service) ?? {};
    const intakes = addresses.map((address) => judgeIntake(inspection, service, address, smtp, reported));
    const running = stableNodesOf(status, service);
    const sending = addresses.length > 0 ? intakes.flatMap(({ node }) => node ?? []) : running;
    const spool = locateSpool(cib, read);
    const findings = reported
      .filter((one) => deliveryKeys.has(findingKey(one)) && [service, spool?.id].includes(one.subject))
      .filter(({ code }) => code === "smtp-remark" || stallCodes.includes(code))
      // A next hop that refuses only a standby keeps no mail back yet.
      .filter(({ code, nodes = [] }) => code !== "node-refused" || nodes.some((node) => sending.includes(node)));
    const nodes = status.nodes.filter(({ name, isRemote }) => !isRemote || queueOfNode(read, name));
    const queues = nodes.map(({ name }) => [name, queueOfNode(read, name)] as const);
    const isUnread = read.found.size === 0 || sending.some((node) => !queueOfNode(read, node));
    const isQueued = [...read.found.values()].some((queue) => countQueuedMessages(queue) > queue.hold);
    const isStalled = findings.some(({ code }) => stallCodes.includes(code));
    return {
      service,
      addresses: intakes,
      delivery: isStalled ? "stalls" : findings.length > 0 || isUnread ? "unknown" : isQueued ? "queued" : "leaves",
      findings,
      queues: Object.fromEntries(queues.map(([node, queue]) => [node, queue ? toQueueCounts(queue) : null])),
      // The mail on a spool is not lost with a node. If no node has mounted the spool, a finding says so.
      mayWaitOn: spool ? [] : nodes.flatMap(({ name, online }) => (online || queueOfNode(read, name) ? [] : name)),
    };
  });
}

function judgeIntake(
  inspection: ClusterInspection,
  service: string,
  primitive: Primitive,
  smtp: readonly SmtpProbe[],
  reported: readonly Diagnostic[],
): AddressIntake {
  const probe = smtp.find((one) => one.addressId === primitive.id && one.service === service);
  const node = probe?.node ?? stableNodesOf(inspection.status, primitive.id)[0];
  const place = { address: managedIpAddress(primitive)!, ...(node !== undefined && { node }) };
  const hasFinding = (code: DiagnosticCode, subject: string): boolean =>
    reported.some((one) => one.code === code && one.subject === subject && (one.nodes ?? []).includes(node ?? ""));
  const tested = probe ? judgeProbe(probe) : judgeUntested(inspection, service, primitive.id, node);
  if (tested.intake === "not taken") return { ...place, ...tested };
  if (hasFinding("network-outage", primitive.id))
    return { ...place, intake: "not taken", why: "clients may not reach the address" };
  if (hasFinding("connections-paused", service))
    return { ...place, intake: "not taken", why: "new connections are dropped" };
  return { ...place, ...tested };
}

type Verdict = Pick<AddressIntake, "intake" | "why">;

function judgeProbe(probe: SmtpProbe): Verdict {
  switch (probe.outcome) {
    case "not configured":
      return { intake: "not taken", why: "Postfix has no SMTP service at the address" };
    case "declined":
      return { intake: "unknown", why: `Postfix greets the test with "${probe.reply}"` };
    case "unknown":
      return { intake: "unknown", why: "the test could not run" };
    default: {
      const why = describeSymptom(probe);
      return why === undefined ? { intake: "taken" } : { intake: "not taken", why };
    }
  }
}

function judgeUntested(inspection: ClusterInspection, service: string, id: string, node: string | undefined): Verdict {
  if (node === undefined)
    return isUndecided(inspection)
      ? { intake: "unknown", why: `${id} does not run on the side of ${inspection.from}` }
      : { intake: "not taken", why: `${id} does not run` };
  return stableNodesOf(inspection.status, service).includes(node)
    ? { intake: "unknown", why: "the address was not tested" }
    : { intake: "not taken", why: `${service} does not run there` };
}

export function mailFlowToJson(flow: MailFlow): MailFlow<DiagnosticJson> {
  return { ...flow, findings: flow.findings.map(diagnosticToJson) };
}
