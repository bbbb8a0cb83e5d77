/** A Debian installation that does not boot: each command runs in an overlay over a base of the lab, without a network. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { basePath, prepareLabs, type Suite } from "../../lab";
import { stateRoot } from "../../lab/paths";
import type { ExecResult } from "../../provider/src/ssh/exec";

export interface Installation {
  readonly exec: (argv: readonly string[], stdin?: string) => Promise<ExecResult>;
  /** Runs a shell script, which must succeed, and returns its output. */
  readonly sh: (script: string, stdin?: string) => Promise<string>;
}

/** Gives Debian 13 the two defaults of Debian 12 in which the comparison of the nodes tells them apart. */
export const settleDefaults = "postconf -e smtpd_forbid_bare_newline=no smtpd_forbid_unauth_pipelining=no";

/** The mounts end with the command's namespaces. */
const enter = `base=$1 folder=$2 name=$3; shift 3
mount -t overlay overlay -o "lowerdir=$base,upperdir=$folder/upper,workdir=$folder/work" "$folder/root"
for device in null urandom; do touch "$folder/root/dev/$device"; mount --bind /dev/$device "$folder/root/dev/$device"; done
mount -t proc proc "$folder/root/proc"
ip link set lo up
hostname "$name"
exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$folder/root" "$@"`;

/** Returns a machine with Postfix as the release installs it, under the given host name. */
export async function newInstallation(t: TestContext, suite: Suite, name: string): Promise<Installation> {
  await prepareLabs([suite]);
  const folder = mkdtempSync(join(stateRoot(), "..", "pacemaker-installation-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  for (const part of ["upper", "work", "root"]) mkdirSync(join(folder, part));
  const exec: Installation["exec"] = async (argv, stdin = "") => {
    const namespaces = ["--mount", "--uts", "--net", "--pid", "--fork"];
    const child = spawn("unshare", [...namespaces, "sh", "-ec", enter, "sh", basePath(suite), folder, name, ...argv]);
    child.stdin.end(stdin);
    const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
    return { code: code as number, stdout, stderr };
  };
  // Postfix's tools wait until a main.cf that was just written is a second old.
  const sh: Installation["sh"] = async (script, stdin) => {
    const { code, stdout, stderr } = await exec(["sh", "-ec", `${script}\ntouch -d @1 /etc/postfix/*.cf`], stdin);
    assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
    return stdout;
  };
  await sh(`echo '127.0.1.1 ${name}.lab.example ${name}' >/etc/hosts; echo ${name}.lab.example >/etc/mailname
    sed -i 's/^myhostname.*/myhostname = ${name}.lab.example/' /etc/postfix/main.cf`);
  return { exec, sh };
}
