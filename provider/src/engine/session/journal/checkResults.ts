import type { UnitOnNodes } from "../../../pacemaker/systemd/findUnit";
import type { Cib } from "../../../pacemaker/model/cib";

/** How long the state of a unit counts as current. Pulumi calls `create` within milliseconds after `check`. */
const unitMaxAgeMs = 2000;

/** Results of checks that a later step needs. */
export class CheckResults {
  private readonly failedFollowers = new Map<string, ReadonlySet<string>>();
  private readonly mailQueuesChecked = new Set<string>();
  private readonly storedActiveNodes = new Map<string, string>();
  private readonly units = new Map<string, { units: UnitOnNodes; epoch: number; at: number }>();

  /** Records what the check of a new resource has found out about its unit. */
  recordUnit(id: string, { version: { epoch } }: Cib, units: UnitOnNodes): void {
    this.units.set(id, { units, epoch, at: performance.now() });
  }

  /** Returns the recorded unit once, if it was read a moment ago and the configuration has not changed since. */
  takeUnit(id: string, { version: { epoch } }: Cib): UnitOnNodes | undefined {
    const recorded = this.units.get(id);
    this.units.delete(id);
    return recorded?.epoch === epoch && performance.now() - recorded.at < unitMaxAgeMs ? recorded.units : undefined;
  }

  /** Records the members after a member of a group that had failed before it was changed. It replaces an earlier record. */
  recordFailedFollowers(member: string, failed: readonly string[]): void {
    this.failedFollowers.set(member, new Set(failed));
  }

  followersFailedBefore(member: string): ReadonlySet<string> {
    return this.failedFollowers.get(member) ?? new Set();
  }

  /** Records that a group has checked the mail queues of its members, before it stops them for a delete. */
  recordMailQueuesChecked(members: readonly string[]): void {
    for (const id of members) this.mailQueuesChecked.add(id);
  }

  wasMailQueueChecked(member: string): boolean {
    return this.mailQueuesChecked.has(member);
  }

  /**
   * Records the `activeNode` output in the state of an unchanged resource.
   *
   * @param node undefined if the state has none, or if it is known to be out of date
   */
  recordStoredActiveNode(id: string, node: string | undefined): void {
    if (node === undefined) this.storedActiveNodes.delete(id);
    else this.storedActiveNodes.set(id, node);
  }

  /** Returns the resources that this run does not update, and whose `activeNode` output is one of the nodes. */
  resourcesStoredOn(nodes: readonly string[]): string[] {
    return [...this.storedActiveNodes].filter(([, node]) => nodes.includes(node)).map(([id]) => id);
  }
}
