import test from "node:test";
import assert from "node:assert/strict";
import {
  buildRemoteCommandLine,
  needsSudo,
  parseLoginUser,
  sudoersLines,
  parseSudoRefusal,
  wasStoppedByTimeout,
  LOGIN_USER_COMMAND,
} from "../../provider/src/ssh/command";
import type { Rights } from "../../provider/src/ssh/exec";

test("decides when sudo is needed", () => {
  const root = { uid: 0, groups: ["root"] };
  const member = { uid: 1000, groups: ["users", "haclient"] };
  const other = { uid: 1000, groups: ["users"] };
  const table: [Rights, typeof root, boolean | undefined, boolean][] = [
    ["none", root, undefined, false],
    ["root", root, undefined, false],
    ["root", root, true, false],
    ["none", member, undefined, false],
    ["cluster", member, undefined, false],
    ["root", member, undefined, true],
    ["none", other, undefined, false],
    ["cluster", other, undefined, true],
    ["root", other, undefined, true],
    ["none", other, true, true],
    ["login", other, true, false],
    ["cluster", member, true, true],
    ["root", other, false, false],
    ["cluster", other, false, false],
  ];
  for (const [rights, login, setting, expected] of table) {
    assert.equal(needsSudo(rights, login, setting), expected, `${rights} ${JSON.stringify(login)} ${setting}`);
  }
});

test("sudo directly precedes the command, and either sudo or a wrapper enforces the timeout", () => {
  const argv = ["/usr/sbin/pcs", "status"];
  assert.equal(buildRemoteCommandLine(argv, "sudo", 29.5, 5), "env LC_ALL=C sudo -n -T 30 -- /usr/sbin/pcs status");
  assert.equal(
    buildRemoteCommandLine(argv, "sudo timeout", 29.5, 5),
    "env LC_ALL=C sudo -n -- /usr/bin/timeout -k 5 29.5 /usr/sbin/pcs status",
  );
});

test("environment variables precede the command, and none changes the language of its messages", () => {
  assert.equal(
    buildRemoteCommandLine(["/usr/bin/systemctl", "stop", "a"], "plain", 30, 5, {
      SYSTEMCTL_SKIP_SYSV: "1",
      LC_ALL: "de_DE.UTF-8",
    }),
    "env SYSTEMCTL_SKIP_SYSV=1 LC_ALL=C timeout -k 5 30 /usr/bin/systemctl stop a",
  );
});

test("parses the login user", () => {
  // csh rejects an argument that contains a line break, and prints "Unmatched".
  assert.match(buildRemoteCommandLine(LOGIN_USER_COMMAND, "plain", 10, 5), /\n/);
  assert.deepEqual(parseLoginUser("pacemaker-login\n1000\nusers haclient\n"), {
    login: { uid: 1000, groups: ["users", "haclient"] },
    before: "",
  });
  assert.equal(parseLoginUser("hello\npacemaker-login\n0\nroot\n")?.before, "hello\n");
  assert.equal(parseLoginUser("This account is currently not available.\n"), undefined);
});

test("distinguishes sudo's refusals from similar output", () => {
  const password = "sudo: a password is required\n";
  assert.equal(parseSudoRefusal(1, "", password), "a password is required");
  assert.equal(
    parseSudoRefusal(1, "", "Sorry, user deploy is not allowed to execute '/usr/sbin/pcs' as root on node-01.\n"),
    "Sorry, user deploy is not allowed to execute '/usr/sbin/pcs' as root on node-01.",
  );
  assert.equal(
    parseSudoRefusal(1, "", `sudo: unable to resolve host node-01: Name or service not known\n${password}`),
    "a password is required",
  );
  assert.equal(
    parseSudoRefusal(1, "", "sudo: unable to resolve host node-01\nError: resource 'x' does not exist\n"),
    undefined,
  );
  for (const words of [
    "sudo: sorry, you must have a tty to run sudo\n",
    "deploy is not in the sudoers file.\n",
    "sudo: sorry, you are not allowed set a command timeout\n",
    "sudo: account validation failure, is your account locked?\n",
  ])
    assert.equal(parseSudoRefusal(1, "", words), words.trim().replace("sudo: ", ""));
  // Warnings, after which the command ran and ended by 1 itself.
  for (const words of [
    "sudo: setrlimit(RLIMIT_CORE): Operation not permitted\n",
    "sudo: unable to send audit message: Operation not permitted\n",
  ])
    assert.equal(parseSudoRefusal(1, "", words), undefined);
  assert.equal(parseSudoRefusal(1, "some output", password), undefined);
  assert.equal(parseSudoRefusal(0, "", password), undefined);
  assert.equal(
    parseSudoRefusal(127, "", "env: 'sudo': No such file or directory\n"),
    "sudo is not installed on the node",
  );
});

test("sudoers lines contain the whole command in sudoers syntax", () => {
  assert.deepEqual(sudoersLines("deploy", ["/usr/bin/systemctl", "stop", "a:b,c@-.service"], ""), [
    "Defaults:deploy user_command_timeouts",
    "deploy ALL=(root) NOPASSWD: /usr/bin/systemctl stop a\\:b\\,c@-.service",
  ]);
  assert.deepEqual(sudoersLines("deploy", ["/bin/x"], "sorry, you must have a tty to run sudo"), [
    "Defaults:deploy !requiretty, user_command_timeouts",
    'deploy ALL=(root) NOPASSWD: /bin/x ""',
  ]);
  assert.equal(sudoersLines("deploy", ["/bin/x", "a\nb"], "")[1], "deploy ALL=(root) NOPASSWD: /bin/x");
});

test("recognizes a timeout only if the time has passed and the exit code is that of the enforcing program", () => {
  assert.equal(wasStoppedByTimeout(124, 30_010, 30, "plain"), true);
  assert.equal(wasStoppedByTimeout(137, 35_000, 30, "plain"), true);
  assert.equal(wasStoppedByTimeout(124, 12_000, 30, "plain"), false);
  assert.equal(wasStoppedByTimeout(1, 31_000, 30, "plain"), false);
  assert.equal(wasStoppedByTimeout(124, 30_010, 30, "sudo timeout"), true);
  assert.equal(wasStoppedByTimeout(143, 30_010, 30, "sudo"), true);
  assert.equal(wasStoppedByTimeout(129, 30_010, 29.5, "sudo"), true);
  assert.equal(wasStoppedByTimeout(129, 29_600, 29.5, "sudo"), false);
  assert.equal(wasStoppedByTimeout(124, 30_010, 30, "sudo"), false);
});
