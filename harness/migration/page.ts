/** Follows docs/getting-started/migration.md on a lab. The lab's own namespace is the admin host. */
import assert from "node:assert/strict";
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { succeeded, type Project } from "../cluster";
import { runInLab } from "../cluster/pulumi";
import { REPO } from "../places";
import { runOn, sectionsOf } from "../production/guide";

export class MigrationPage {
  private readonly sections = sectionsOf("docs/getting-started/migration.md");

  /** @param oldServer the own address of the old server, which a reader puts into the commands */
  constructor(
    private readonly project: Project,
    private readonly oldServer: string,
  ) {
    const folder = join(project.env.HOME!, ".ssh");
    mkdirSync(folder);
    cpSync(project.lab.privateKeyPath, join(folder, "id_ed25519"));
    cpSync(project.lab.knownHostsPath, join(folder, "known_hosts"));
  }

  /** Returns a block of commands by its position below its heading. */
  block(heading: string, index = 0): string {
    const text = this.sections.find((section) => section.heading === heading)?.texts[index];
    assert.ok(text, `The page has no block ${index} below "${heading}".`);
    return text.replaceAll("192.0.2.12", this.oldServer).replaceAll(/pulumi (up|destroy)/g, "$& --yes");
  }

  onMachine(machine: string, script: string): Promise<string> {
    return runOn(this.project.lab, machine, script);
  }

  async onAdminHost(script: string): Promise<string> {
    const { lab, dir, env } = this.project;
    // ssh does not look for its files in $HOME, and the project has a link to the package instead of an installation.
    const prelude = `ssh() { command ssh -F none -i ~/.ssh/id_ed25519 -o "UserKnownHostsFile=$HOME/.ssh/known_hosts" "$@"; }
      npx() { shift; node ${join(REPO, "bin/pulumi-pacemaker.js")} "$@"; }
      exec 2>&1`;
    const outcome = await runInLab(lab, ["bash", "-ec", `${prelude}\n${script}`], {
      cwd: dir,
      env,
      timeoutSeconds: 1500,
    });
    return succeeded(outcome).output;
  }
}
