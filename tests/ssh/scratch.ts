import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A folder of this test's own; its tests remove it. */
export function scratch(): { path: string; remove(): void } {
  const path = mkdtempSync(join(tmpdir(), "pacemaker-ssh-"));
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}
