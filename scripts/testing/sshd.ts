import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { untilUnlocked } from "../../lab/host";
import { command, findInPath, tail } from "../../harness/pulumiCli/command";

const POLICY = "/usr/sbin/policy-rc.d";

function missing(): string[] {
  return ["sshd", "ssh-keygen"].filter((name) => findInPath(name) === undefined);
}

/** Packages that hold services start them at once; this file, asked by Debian's tools, says no. */
async function withoutStartingServices<T>(work: () => Promise<T>): Promise<T> {
  const ours = !existsSync(POLICY) || isLeftOver();
  const remove = (): void => rmSync(POLICY, { force: true });
  if (ours) {
    writeFileSync(POLICY, REFUSAL, { mode: 0o755 });
    // No service would start on its installation any more, for ever.
    process.once("exit", remove);
  }
  try {
    return await work();
  } finally {
    if (ours) remove();
    process.off("exit", remove);
  }
}

const REFUSAL = `#!/bin/sh
# The tests of pulumi-pacemaker are installing packages.
exit 101
`;

/** No installation takes that long, in milliseconds. */
const longestRun = 3_600_000;

/** Whether the file is of a run of ours, and so old. */
const isLeftOver = (age = 0): boolean =>
  existsSync(POLICY) && readFileSync(POLICY, "utf8") === REFUSAL && Date.now() - statSync(POLICY).mtimeMs >= age;

/** The ssh tests talk to a real sshd of their own: installs OpenSSH where root may. Returns what is missing after. */
export async function ensureSshd(log: (line: string) => void): Promise<string[]> {
  if (missing().length === 0) {
    const isRoot = process.getuid?.() === 0;
    if (isRoot && isLeftOver(longestRun)) rmSync(POLICY, { force: true });
    return [];
  }
  if (process.getuid?.() !== 0 || findInPath("apt-get") === undefined) return missing();
  log(`${missing().join(" and ")} missing: apt-get install openssh-server openssh-client`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive", LC_ALL: "C.UTF-8" };
  await withoutStartingServices(async () => {
    for (const args of [
      ["update", "-q"],
      ["install", "-y", "-q", "--no-install-recommends", "openssh-server", "openssh-client"],
    ]) {
      const wait = ["-o", "DPkg::Lock::Timeout=300"]; // another installation may be under way
      const result = await untilUnlocked(async () => {
        const done = await command("apt-get", [...wait, ...args], { env, timeout: 10 * 60_000 });
        if (/Could not get lock/.test(done.stderr)) throw new Error(done.stderr);
        return done;
      });
      if (result.code !== 0) log(`apt-get ${args[0]} failed: ${tail(result.stderr, 4)}`);
    }
  });
  return missing();
}
