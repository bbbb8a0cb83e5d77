import test, { after, before, describe } from "node:test";
import assert from "node:assert/strict";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecOptions } from "../../provider/src/ssh/exec";
import { createPool } from "../../provider/src/ssh/pool";
import { startFake, type Fake } from "./fake";
import { scratch } from "./scratch";
import { connectionTo, refused, SHORT } from "./support";

describe("on a node", () => {
  const folder = scratch();
  const pool = createPool(SHORT);
  let fake: Fake;
  let asked = 0;

  const stub = (name: string, text: string) => {
    writeFileSync(join(folder.path, name), `#!/bin/sh\n${text}\n`);
    chmodSync(join(folder.path, name), 0o755);
  };
  /** Logs in as a user of the stubs' making. Each name is a login of its own. */
  const exec = async (user: string, argv: string[], options?: ExecOptions, sudo?: boolean) => {
    const connection = connectionTo(fake.port, {
      user,
      sudo,
      password: "x",
      hostKeys: { "127.0.0.1": fake.hostKey.public },
    });
    return (await pool.openHost(connection, "127.0.0.1")).exec(argv, options);
  };

  before(async () => {
    stub("id", `case "$1" in -u) echo 1000 ;; *) echo users $GROUPS_STUB ;; esac`);
    stub("sudo", `[ "$1 $2 $3 $4" = "-n -T 30 --" ] || exit 9; shift 4; echo "by sudo: $*"`);
    fake = await startFake({
      onAuth: (context) => context.accept(),
      onSession: () => ++asked > 0,
      env: { PATH: `${folder.path}:${process.env.PATH}` },
    });
  });
  after(async () => {
    await pool.closeAll();
    await fake.stop();
    folder.remove();
  });

  test("uses sudo if the user lacks the required rights, and looks up the user once", async () => {
    const before = fake.commands.length;
    const all = await Promise.all([
      exec("deploy", ["echo", "a"], { rights: "root" }),
      exec("deploy", ["echo", "b"], { rights: "cluster" }),
      exec("deploy", ["echo", "c"]),
    ]);
    assert.deepEqual(
      all.map(({ stdout }) => stdout),
      ["by sudo: echo a\n", "by sudo: echo b\n", "c\n"],
    );
    assert.equal(fake.commands.length - before, 4);
  });

  test("the connection's sudo setting forces or disables sudo", async () => {
    assert.equal((await exec("deploy", ["echo", "a"], {}, true)).stdout, "by sudo: echo a\n");
    assert.equal((await exec("deploy", ["echo", "a"], { rights: "root" }, false)).stdout, "a\n");
  });

  test("enforces the timeout externally if sudo cannot, and checks that once per connection", async () => {
    stub(
      "sudo",
      `echo "$*" >>"${folder.path}/asked"
       [ "$2" = -T ] && { echo "sudo: sorry, you are not allowed set a command timeout" >&2; exit 1; }
       shift 2; exec "$@"`,
    );
    for (const word of ["a", "b"])
      assert.equal((await exec("all", ["echo", word], { rights: "root" })).stdout, `${word}\n`);
    assert.deepEqual(readFileSync(join(folder.path, "asked"), "utf8").split("\n"), [
      "-n -T 30 -- echo a",
      "-n -- /usr/bin/timeout -k 1 30 echo a",
      "-n -- /usr/bin/timeout -k 1 30 echo b",
      "",
    ]);
  });

  test("enforces the timeout externally for sudo-rs, whose rule needs no option", async () => {
    // What sudo-rs 0.2 says, and where.
    const usage = "invalid option provided\\nusage: sudo -h | -K | -k | -V\\n";
    stub(
      "sudo",
      `[ "$2" = -T ] && { printf '${usage}' >&2; exit 1; }
       [ "$3" = echo ] || { echo "sudo: I'm sorry rusty. I'm afraid I can't do that" >&2; exit 1; }
       shift 2; exec "$@"`,
    );
    const before = fake.commands.length;
    assert.equal((await exec("rusty", ["echo", "a"], { rights: "root" })).stdout, "a\n");
    assert.equal(fake.commands.at(-1), "env LC_ALL=C timeout -k 1 30 sudo -n -- echo a");
    const { message } = await refused(exec("rusty", ["/bin/x", "y"], { rights: "root" }), "rights");
    assert.match(
      message,
      /I'm afraid I can't do that\. .* on every node:\n {2}rusty ALL=\(root\) NOPASSWD: \/bin\/x y\nor log in/,
    );
    // Who the user is, with a bound and without, and the refused one.
    assert.equal(fake.commands.length - before, 4);
  });

  test("sudo's refusal says what to add to sudoers", async () => {
    stub("sudo", `echo "sudo: a password is required" >&2; exit 1`);
    const error = await refused(exec("deploy", ["/usr/sbin/pcs", "status"], { rights: "root" }), "rights");
    assert.equal(
      error.message,
      `127.0.0.1:${fake.port}: "deploy" may not run /usr/sbin/pcs as root: a password is required. To allow it, add these ` +
        "lines to /etc/sudoers.d/pacemaker on every node:\n  Defaults:deploy user_command_timeouts\n" +
        "  deploy ALL=(root) NOPASSWD: /usr/sbin/pcs status\nor log in as root. docs/cluster/connection.md#rights has all the lines " +
        "that a program needs.",
    );
  });

  test("returns a result for a command that sudo does not find, as without sudo", async () => {
    stub("sudo", `echo "sudo: pcs: command not found" >&2; exit 1`);
    assert.equal((await exec("deploy", ["pcs"], { rights: "root" })).code, 127);
  });

  test("reports a login shell that prints output", async () => {
    stub("env", `echo "Welcome!"; exec /usr/bin/env "$@"`);
    const error = await refused(exec("chatty", ["true"], { rights: "root" }), "configuration");
    assert.match(error.message, /the login shell of "chatty" prints "Welcome!\\n" before every command's output/);
    const never = exec("chatty, no sudo", ["true"], { rights: "root" }, false);
    assert.match((await refused(never, "configuration")).message, /the login shell of "chatty, no sudo" prints/);
    stub("env", `echo "This account is currently not available."; exit 1`);
    const nologin = await refused(exec("nologin", ["true"], { rights: "root" }), "configuration");
    assert.match(nologin.message, /cannot determine the login user: `id` printed "This account is/);
    stub("env", `exec /usr/bin/env "$@"`);
  });
});
