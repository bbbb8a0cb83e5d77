/** Records the defaults of the Postfix of Debian 12 and 13 for `adopt --postfix`: npm run generate:defaults. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ensureBase } from "../lab/base";
import { capture } from "../lab/command";
import { isInternalParameter } from "../provider/src/mail/comparison/model/versionDefaults";

const folder = join(__dirname, "../provider/src/cli/adopt/postfix/nodeDefaults");

/** The lab's base stays as it is. Without a configuration, postconf adds no parameters for the services of master.cf. */
const script = `mount --bind "$1" "$1" && mount -o remount,bind,ro "$1" && mount -t tmpfs tmpfs "$1/etc/postfix" &&
  exec chroot "$1" /usr/sbin/postconf -d`;

async function record(suite: "bookworm" | "trixie"): Promise<void> {
  const base = await ensureBase(suite, (line) => console.error(line));
  const unshare = ["unshare", "--mount", "--propagation", "private"];
  const { code, stdout, stderr } = await capture([...unshare, "/bin/sh", "-c", script, "sh", base], {
    timeoutMs: 60_000,
  });
  if (code !== 0) throw new Error(`the defaults of ${suite}: ${stderr}`);
  const isWanted = ([name = ""]: string[]): boolean => name === "mail_version" || !isInternalParameter(name);
  const lines = stdout.split("\n").filter((line) => isWanted(line.split(" ")));
  writeFileSync(join(folder, `${suite}.cf`), `# Written by "npm run generate:defaults".\n${lines.join("\n")}`);
}

Promise.all([record("bookworm"), record("trixie")]).catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
