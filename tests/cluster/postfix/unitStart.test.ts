/** Compares what the trial says of a start with what systemd does, on each kind of unit that starts Postfix. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { onNode } from "../../../harness/cluster";
import { testLabName } from "../../../harness/cluster/labs";
import { execOnNode, labDown, labUp, type Lab } from "../../../lab";
import type { FilesNode } from "../../../provider/src/engine/files/inspect";
import type { ReportedTrialFinding } from "../../../provider/src/engine/files/trial";
import { postfixTrial } from "../../../provider/src/mail/configuration/trial";

const machines = [
  { title: "Debian 12", suite: "bookworm", unit: "postfix@-.service" },
  { title: "Debian 13", suite: "trixie", unit: "postfix.service" },
  { title: "RHEL's habits", suite: "trixie", variant: "rhel", unit: "postfix.service" },
] as const;

/** The arguments of postconf, and the machines on which the unit starts with them. */
const changes: [string, RegExp][] = [
  ["maillog_file=/dev/stdout", /none/],
  ["maillog_file=/var/log/absent/mail.log", /none/],
  ["maillog_file=/var/log/postfix.log", /./],
  ["maillog_file=/etc/postfix/log maillog_file_prefixes=/etc", /12|RHEL/],
  ["data_directory=/var/lib/postfix-new", /./],
  ["data_directory=/var/log", /none/],
  ["inet_interfaces=127.0.0.1,192.0.2.12", /none/],
  ["-M '2224/inet=2224 inet n - n - - smtpd'", /none/],
  ["-M '192.0.2.12:2525/inet=192.0.2.12:2525 inet n - n - - smtpd'", /none/],
];

const folder = "/etc/postfix";
const copy = `/run/variant${folder}`;
const trial = postfixTrial({
  folder,
  paths: ["main.cf", "master.cf", "clients"].map((name) => `${folder}/${name}`),
  pathsOfOthers: [],
  expectation: () => ({ servers: "none", serves: false, seconds: 0, addresses: [] }),
  warn: assert.fail,
});

for (const { title, unit, ...options } of machines)
  describe(`the trial of a start (${title})`, () => {
    let lab: Lab;
    const shell = (script: string) => onNode(lab, "node-01", "/bin/sh", "-ec", script);

    /** @param edit a script that changes the copy, in which `set_` runs postconf */
    async function tryOut(edit: string) {
      await shell(`rm -rf /run/variant; mkdir -p /run/variant/etc; cp -a ${folder} ${copy}; cd ${copy}
        set_() { postconf -c ${copy} "$@"; touch -d '1 hour ago' *.cf; }; ${edit}`);
      const command = trial.staged({} as FilesNode, false).map((word) => (word === `{${folder}}` ? copy : word));
      const { findings } = JSON.parse(await onNode(lab, "node-01", ...command)) as { findings: ReportedTrialFinding[] };
      return {
        isRefused: findings.some(({ kind }) => trial.refusing.includes(kind)),
        text: findings.flatMap((finding) => [trial.describe(finding), ...finding.lines]).join("\n"),
      };
    }

    /** Whether systemd starts the unit with the files of the last trial. */
    async function starts(): Promise<boolean> {
      const script = `systemctl stop ${unit}; systemctl reset-failed; cp -p ${copy}/*.cf ${folder}
        systemctl start ${unit}; code=$?; systemctl stop ${unit}; cp -p /run/kept/*.cf ${folder}; exit $code`;
      return (await execOnNode(lab, "node-01", ["/bin/sh", "-c", script])).code === 0;
    }

    async function withDropIn<T>(lines: string, work: () => Promise<T>): Promise<T> {
      const path = `/run/systemd/system/${unit}.d`;
      await shell(`mkdir -p ${path}; cat >${path}/own.conf <<'END'\n[Service]\n${lines}\nEND\nsystemctl daemon-reload`);
      return work().finally(() => shell(`rm -r ${path}; systemctl daemon-reload`));
    }

    before(
      async () => {
        lab = await labUp({ ...options, name: `${testLabName(options.suite)}-unit`, nodes: 2 }, () => undefined);
        await shell(`cp -a ${folder} /run/kept; systemctl start ${unit}`);
      },
      { timeout: 12 * 60_000 },
    );
    after(() => labDown(lab.name));

    const passed = { isRefused: false, text: "" };

    test("passes an address that the cluster may bring, and leaves the running Postfix and its node alone", async () => {
      const state = () =>
        shell(
          "cat /var/spool/postfix/pid/master.pid; find /etc /var/spool /var/log ! -path '*/journal*' -cnewer /run/kept/main.cf",
        );
      const before = await state();
      const outcome = await withDropIn(
        "ExecStartPre=+/bin/touch /etc/touched\nExecStartPre=+/bin/sh -c 'SYSTEMD_IGNORE_CHROOT=1 systemd-run touch /etc/asked'",
        () => tryOut("set_ inet_interfaces=127.0.0.1,192.0.2.25 maillog_file=/var/log/own.log"),
      );
      assert.deepEqual(outcome, passed);
      assert.equal(await state(), before);
    });

    for (const [change, startsOn] of changes)
      test(`agrees with systemd on ${change}`, async () => {
        const { isRefused, text } = await tryOut(`set_ ${change}`);
        const expected = startsOn.test(title);
        assert.equal(await starts(), expected);
        assert.match(text, expected ? /^$/ : /\.service would no longer start\n[^]*fatal: /);
        assert.equal(isRefused, !expected);
      });

    test("shares a port with another instance of Postfix, but not at the same address", async (t) => {
      await shell(`mkdir -p /run/other/pid; cd /run/other; install -d -o postfix data
        printf '%s\\n' queue_directory=/run/other data_directory=/run/other/data inet_protocols=ipv4 >main.cf
        echo '2525 inet n - n - - smtpd' >master.cf; touch -d '1 hour ago' *.cf
        "$(postconf -h daemon_directory)/master" -c /run/other -w`);
      t.after(() => shell("kill $(cat /run/other/pid/master.pid)"));
      const listenAt = (name: string) =>
        tryOut(`set_ inet_interfaces=all; set_ -M '${name}/inet=${name} inet n - n - - smtpd'`);
      assert.deepEqual(await listenAt("127.0.0.1:2525"), passed);
      assert.equal(await starts(), true);
      assert.equal((await listenAt("0.0.0.0:2525")).isRefused, true);
      assert.equal((await listenAt("2525")).isRefused, true);
    });

    test("runs a command of the operator with its variables, except for a change of a table", async () => {
      await withDropIn(
        `Environment=WORD=forbidden\nExecStartPre=/bin/sh -c '! grep -r \${WORD} ${folder}'`,
        async () => {
          assert.match((await tryOut("set_ mail_name=forbidden")).text, /would no longer start\n.*\/bin\/sh, fails/);
          await shell(`echo 'a b' >${folder}/clients; postconf smtp_generic_maps=texthash:${folder}/clients`);
          assert.deepEqual(await tryOut("echo 'a forbidden' >clients"), passed);
        },
      );
    });

    test("only warns if the present files do not start either, and passes their repair", async () => {
      await shell(`postconf maillog_file=/dev/stdout; touch -d '1 hour ago' ${folder}/main.cf`);
      const { isRefused, text } = await tryOut("set_ biff=yes");
      assert.match(text, /does not start in a trial, with the present files either\n[^]*\/dev\/stdout/);
      assert.equal(isRefused, false);
      assert.deepEqual(await tryOut("set_ maillog_file="), passed);
    });
  });
