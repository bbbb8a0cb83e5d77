/** Runs the manual's commands. The lab's own namespace is the admin host. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { succeeded, type Project } from "../cluster";
import { runInLab } from "../cluster/pulumi";
import { REPO } from "../places";
import { sectionsOf } from "../production/guide";

/** Returns a block of commands by its position below its heading, with the answers to their questions. */
export function blockOf(page: string, heading: string, index = 0): string {
  const text = sectionsOf(page).find((section) => section.heading === heading)?.texts[index];
  assert.ok(text, `${page} has no block ${index} below "${heading}".`);
  return text.replaceAll(/pulumi (up|destroy)|apt-get upgrade/g, "$& --yes");
}

/** Runs a script in the project's folder, and returns its output. */
export async function onAdminHost({ lab, dir, env }: Project, script: string): Promise<string> {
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
