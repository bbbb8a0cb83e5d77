/** Follows docs/getting-started/migration.md on a lab. */
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Project } from "../cluster";
import { blockOf, onAdminHost } from "../commands/manual";
import { runOn } from "../production/guide";

export class MigrationPage {
  /** @param oldServer the own address of the old server, which a reader puts into the commands */
  constructor(
    private readonly project: Project,
    private readonly oldServer: string,
  ) {
    const folder = join(project.env.HOME!, ".ssh");
    mkdirSync(folder, { recursive: true });
    cpSync(project.lab.privateKeyPath, join(folder, "id_ed25519"));
    cpSync(project.lab.knownHostsPath, join(folder, "known_hosts"));
  }

  block(heading: string, index = 0): string {
    return blockOf("docs/getting-started/migration.md", heading, index).replaceAll("192.0.2.12", this.oldServer);
  }

  onMachine(machine: string, script: string): Promise<string> {
    return runOn(this.project.lab, machine, script);
  }

  onAdminHost(script: string): Promise<string> {
    return onAdminHost(this.project, script);
  }
}
