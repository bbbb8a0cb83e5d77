/** What the intake test said of a cluster's Postfix stacks before this run changed anything. */
import { PromiseCache } from "../../common/promises";
import type { SmtpProbe } from "./intake";

export class EarlierIntake {
  private readonly taking = new PromiseCache<void>();
  private probes: readonly SmtpProbe[] = [];
  private readonly notReady = new Set<string>();

  /** Runs the tests unless this run has done so. All callers wait for the same tests. */
  takeOnce(test: () => Promise<readonly SmtpProbe[]>): Promise<void> {
    return this.taking.get("", async () => {
      this.probes = await test();
    });
  }

  /**
   * Records that a resource is new, or that its last change has failed. No earlier fault excuses it: that change may be
   * the cause, and a failed `pulumi up` must not pass merely because it is repeated.
   */
  recordNotReady(id: string): void {
    this.notReady.add(id);
  }

  /** Whether a test after the change of the resource `id` shows no fault that its stack did not have before. */
  hasShown(id: string, probe: SmtpProbe): boolean {
    if (this.notReady.has(id)) return false;
    const ofAddress = this.probes.filter(({ addressId }) => addressId === probe.addressId);
    const earlier = ofAddress.length > 0 ? ofAddress : this.probes.filter(({ service }) => service === probe.service);
    return earlier.length > 0 && earlier.every((one) => includesFault(one, probe));
  }
}

/** The texts and the node are not compared. A defect that has gone does not make the remaining ones new. */
function includesFault(earlier: SmtpProbe, later: SmtpProbe): boolean {
  const known = refusingDefects(earlier);
  return earlier.outcome === later.outcome && refusingDefects(later).every((defect) => known.includes(defect));
}

function refusingDefects({ defects = [] }: SmtpProbe): string[] {
  return defects
    .filter(({ refuses }) => refuses)
    .map(({ part, name, problem }) => JSON.stringify([part, name, problem]));
}
