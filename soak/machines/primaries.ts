/** Records from outside when each node is DRBD's primary, by its kernel's console and the host's clock. */
import { readFileSync, statSync } from "node:fs";
import { resetsOf, type Lab } from "../../lab";
import { nodePaths } from "../../lab/paths";
import { clusterNodes } from "../../harness/machines/observe";
import type { RoleChange } from "./verdict";

export class PrimaryWatch {
  private readonly since = Date.now();
  private readonly changes: RoleChange[];
  private readonly offsets: Map<string, number>;
  private readonly timer = setInterval(() => this.read(), 100);

  constructor(
    private readonly lab: Lab,
    active: string,
  ) {
    this.changes = [{ at: this.since, node: active, isPrimary: true }];
    this.offsets = new Map(clusterNodes.map((node) => [node, statSync(nodePaths(lab.name, node).console).size]));
  }

  notePowerCut(node: string): void {
    this.read();
    this.changes.push({ at: Date.now(), node, isPrimary: false });
  }

  resets(node: string): number[] {
    return resetsOf(this.lab, node).filter((at) => at >= this.since);
  }

  /** Returns the changes in their order. */
  stop(): RoleChange[] {
    clearInterval(this.timer);
    this.read();
    const resets = clusterNodes.flatMap((node) => this.resets(node).map((at) => ({ at, node, isPrimary: false })));
    return [...this.changes, ...resets].sort((a, b) => a.at - b.at);
  }

  private read(): void {
    for (const [node, offset] of this.offsets) {
      const path = nodePaths(this.lab.name, node).console;
      if (statSync(path).size === offset) continue;
      const added = readFileSync(path, "latin1").slice(offset);
      const lines = added.slice(0, added.lastIndexOf("\n") + 1);
      this.offsets.set(node, offset + lines.length);
      for (const [, role] of lines.matchAll(/ role\( \w+ -> (\w+) \)/g))
        this.changes.push({ at: Date.now(), node, isPrimary: role === "Primary" });
    }
  }
}
