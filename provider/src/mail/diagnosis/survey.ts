/** Runs the tests on the nodes that `explain` and `status` share, all at once, and diagnoses their results. */
import { usableNodes } from "../../inspect/diagnosis/causes/evidence";
import type { ClusterInspection, LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { inspectMembership } from "../../inspect/diagnosis/membership";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { readDeliveries } from "../intake/delivery";
import { probeSmtp, probeStandbys, type SmtpProbe } from "../intake/intake";
import { connectFromHere, surveyNetwork } from "../intake/network";
import { tryNextHops, type StackTrials } from "../intake/nextHops";
import { findUnmanagedServices, readServiceQueues, type UnmanagedService } from "../service/unmanaged";
import { readSpoolReplicas, type Replication } from "../spool/replicas";
import { diagnoseDeliveries } from "./delivery";
import type { MailDiagnostic } from "./diagnostic";
import type { DeliveryFacts } from "./mailFlow";
import { diagnoseFailedConnection, diagnoseNetwork } from "./network";
import { diagnoseNextHops, withPublishedTrials } from "./nextHops";
import { findServedTargets } from "./splitCluster";
import { diagnoseReplicas, diagnoseSpools } from "./spool";

/** By the id of the spool. */
export type Replications = ReadonlyMap<string, Replication>;

export interface MailSurvey {
  /** The results of the intake test at the address of each running Postfix stack. */
  readonly smtp: readonly SmtpProbe[];
  /** The results of the same test on the other nodes. */
  readonly standbys: readonly SmtpProbe[];
  readonly unmanaged: readonly UnmanagedService[];
  readonly delivery: DeliveryFacts;
  readonly replication: Replications;
  /** The findings of all tests except the intake test. */
  readonly nodeRemarks: readonly MailDiagnostic[];
}

/** Returns what `read` returns, or the last result of the test with that name if its key was the same. */
export type SurveyCache = <Value>(test: string, key: unknown, read: () => Promise<Value>) => Promise<Value>;

export interface SurveyOptions {
  /** Selects the primitives to test. The default is all. */
  readonly isRequested?: (id: string) => boolean;
  /** Whether to connect to the addresses from this machine too. */
  readonly connect?: boolean;
  /** Whether the nodes try their next hops. Otherwise the health check's last trials are reported. */
  readonly triesNextHops?: boolean;
  /** Runs further tests meanwhile. Their findings follow those about the delivery. */
  readonly testNodes?: (replicating: Promise<Replications>) => Promise<MailDiagnostic[]>;
  /** Saves the expensive tests while no stack moves and the hosts' agreement stays the same. */
  readonly cache?: SurveyCache;
}

export async function surveyMail(
  session: ClusterSession,
  inspection: LiveInspection,
  { isRequested = () => true, connect, triesNextHops, testNodes, cache = (_test, _key, read) => read() }: SurveyOptions,
): Promise<MailSurvey> {
  const { cib, evidence, view } = inspection;
  const targets = findServedTargets(inspection).filter(({ service, addressId }) =>
    [service, addressId].some(isRequested),
  );
  const key = JSON.stringify([targets, view.isDecided, view.disagreements]);
  const probing = cache("intake", key, () => probeSmtp(session, inspection, targets));
  const counting = cache("queues", key, () => readServiceQueues(session, inspection, isRequested));
  const replicating = counting.then((found) => readSpoolReplicas(session, inspection, found));
  const [smtp, unconnected, standbys, queues, unmanaged, stalls, hops, replication, membership, network, further] =
    await Promise.all([
      probing,
      probing.then((probes) => connectFromHere(session, connect ? probes : [])),
      cache("standbys", key, () => probeStandbys(session, inspection, targets)),
      counting,
      counting.then((found) => cache("unmanaged", found, () => findUnmanagedServices(session, inspection, found))),
      counting.then((found) =>
        cache("delivery", found, async () =>
          diagnoseDeliveries(inspection, found, await readDeliveries(session, found)),
        ),
      ),
      triesNextHops
        ? tryNextHops(session, inspection, ({ service }) => isRequested(service.id))
        : counting.then((found) => [...found.keys()].map((service) => withoutTrials(inspection, service))),
      replicating,
      inspectMembership(session, view),
      cache("network", key, async () =>
        diagnoseNetwork(inspection, await surveyNetwork(session, inspection, isRequested)),
      ),
      testNodes?.(replicating) ?? [],
    ]);
  const deliveryFindings = [
    ...stalls,
    ...hops.flatMap((trials) => diagnoseNextHops(withPublishedTrials(cib, evidence.placement, trials))),
  ];
  const spoolFindings = diagnoseSpools(cib, queues);
  const nodeRemarks = [
    ...membership,
    ...network,
    ...unconnected.map(diagnoseFailedConnection),
    ...deliveryFindings,
    ...further,
    ...diagnoseReplicas(replication),
    ...spoolFindings,
  ];
  const delivery = { queues, findings: [...deliveryFindings, ...spoolFindings] };
  return { smtp, standbys, unmanaged, delivery, replication, nodeRemarks };
}

function withoutTrials({ evidence }: ClusterInspection, service: string): StackTrials {
  return { service, byNode: new Map(usableNodes(evidence).map((node) => [node, undefined])) };
}
