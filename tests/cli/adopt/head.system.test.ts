/** Runs the commands in the header of the generated program with a real shell. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { after, before, test } from "node:test";
import { programHeader, type HeaderOptions } from "../../../provider/src/cli/adopt/header";
import type { Connection } from "../../../provider/src/common/connection";

const secret = { key: "key", id: "power", name: "passwd", isOption: true };

/** The command that sets the secret. */
const commandFor = (connection: Connection, headerOptions?: HeaderOptions): string =>
  programHeader(connection, [secret], () => ({}), headerOptions)
    .split("\n")
    .at(-1)!
    .trim();

let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), "pacemaker-head-"));
});
after(() => rmSync(folder, { recursive: true, force: true }));

/**
 * @param ssh what the shell does in its place
 * @returns what ssh was given, a line each, and the secret that is set then; undefined: none
 */
function run(connection: Connection, ssh: string, headerOptions?: HeaderOptions) {
  const set = join(folder, "set");
  const given = join(folder, "given");
  for (const file of [set, given]) rmSync(file, { force: true });
  const programs = { ssh: `printf '%s\\n' "$@" >'${given}'\n${ssh}`, pulumi: `cat >'${set}'` };
  for (const [name, text] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`);
    chmodSync(join(folder, name), 0o755);
  }
  let hasFailed = false;
  try {
    execFileSync("/bin/sh", ["-ec", `${commandFor(connection, headerOptions)}\ntrue`], {
      env: { PATH: folder + delimiter + process.env.PATH, HOME: "/home/me" },
    });
  } catch {
    hasFailed = true;
  }
  return {
    hasFailed,
    // All but the first, which is "-n".
    words: readFileSync(given, "utf8").trimEnd().split("\n").slice(1),
    secret: existsSync(set) ? readFileSync(set, "utf8") : undefined,
  };
}

const query = ["/usr/sbin/crm_resource", "--resource", "power", "--get-parameter", "passwd"];

test("reads the secret from a node, and sets no secret if that fails", () => {
  const connection = { hosts: ["192.0.2.11"] };
  const secretText = `it's "$HOME" \\n %s`;
  assert.deepEqual(run(connection, `cat <<'end'\n${secretText}\nend`), {
    hasFailed: false,
    words: ["root@192.0.2.11", ...query],
    secret: secretText,
  });
  const { hasFailed, secret } = run(connection, "exit 255");
  assert.deepEqual({ hasFailed, secret }, { hasFailed: true, secret: undefined });
});

test("reads the secret through each jump host, and as root if necessary", () => {
  const hosts = ["2001:db8::11"];
  const proxy = { hosts: ["2001:db8::1"], user: "jump", port: 2222, proxy: { hosts: ["outer.example.org"] } };
  const words = (connection: Connection) => run(connection, "echo x").words;
  assert.deepEqual(words({ hosts, user: "pulumi", sudo: true, proxy }), [
    "-J",
    "root@outer.example.org:22,jump@[2001:db8::1]:2222",
    "pulumi@2001:db8::11",
    "sudo",
    "-n",
    ...query,
  ]);
  assert.deepEqual(words({ hosts, user: "pulumi" }), [
    "pulumi@2001:db8::11",
    `${query.join(" ")} 2>/dev/null || sudo -n ${query.join(" ")}`,
  ]);
  assert.deepEqual(words({ hosts, user: "pulumi", sudo: false }), ["pulumi@2001:db8::11", ...query]);
});

test("reads the secret with the identity and known_hosts files that adopt was given", () => {
  const connection = { hosts: ["192.0.2.11"] };
  const words = (headerOptions: HeaderOptions) => run(connection, "echo x", headerOptions).words;
  assert.deepEqual(words({ identity: "~/my keys/one", knownHosts: "~/.ssh/lab" }), [
    "-i",
    "/home/me/my keys/one",
    "-o",
    "UserKnownHostsFile=~/.ssh/lab",
    "root@192.0.2.11",
    ...query,
  ]);
  assert.deepEqual(words({ knownHosts: "/my keys/hosts" }).slice(0, 2), ["-o", 'UserKnownHostsFile="/my keys/hosts"']);
});

test("promises that nothing changes only if adopt has verified it", () => {
  const head = (headerOptions?: HeaderOptions) =>
    programHeader({ hosts: ["192.0.2.11"] }, [], () => ({}), headerOptions);
  assert.match(head(), /adopts everything declared here, and changes nothing/);
  const warned = head({ hasChanges: true });
  assert.doesNotMatch(warned, /changes nothing/);
  assert.match(warned, /Read its messages first/);
});

test("each prompting command reads its own value when the commands are pasted as one block", () => {
  const connection = {
    hosts: ["192.0.2.11"],
    password: "a",
    proxy: { hosts: ["192.0.2.1"], user: "jump", privateKeyPassword: "b" },
  };
  const pager = { key: "pager", id: "night", name: "value", isOption: false };
  const head = programHeader(connection, [pager, secret], () => ({}));
  const pasted = head.split("\n").filter((line) => line.startsWith("    "));
  writeFileSync(join(folder, "ssh"), "#!/bin/sh\necho four\n");
  // As Pulumi does: a value that is not given is read.
  writeFileSync(
    join(folder, "pulumi"),
    `#!/bin/sh
case "$*" in *--secret*) read -r value; set -- "$@" "$value";; esac
shift 2; echo "$@" >>'${folder}/all'
`,
  );
  for (const name of ["ssh", "pulumi"]) chmodSync(join(folder, name), 0o755);
  // Bash reads its commands from where they read: a terminal's input is shared in the same way.
  execFileSync("bash", {
    input: [...pasted, "one", "two", "three", ""].join("\n"),
    env: { PATH: folder + delimiter + process.env.PATH },
  });
  assert.deepEqual(readFileSync(join(folder, "all"), "utf8").trimEnd().split("\n"), [
    "--path pacemaker:connection.hosts[0] 192.0.2.11",
    "--path pacemaker:connection.proxy.hosts[0] 192.0.2.1",
    "--path pacemaker:connection.proxy.user jump",
    "--path --secret pacemaker:connection.password one",
    "--path --secret pacemaker:connection.proxy.privateKeyPassword two",
    "--secret pager three",
    "--secret key four",
  ]);
});
