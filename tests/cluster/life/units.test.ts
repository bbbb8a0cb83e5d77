/** How the provider takes over systemd units, with the real systemd. tests/resources/unit*.test.ts has the variants. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  oneSuite,
  onEveryNode,
  onLab,
  onlyOn,
  onNode,
  remembered,
  smtpStack,
  succeeded,
  whereAre,
  type Project,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { dummy, meta, modify } from "./causes";
import { byId } from "../../../harness/life/observe";
import { address, group, makeUnits, programOf, service } from "../../../harness/life/programs";
import { runInLab, type Outcome } from "../../../harness/cluster/pulumi";

/** By node: whether each unit is active and enabled, and its main process. */
function states(lab: Lab, ...units: string[]): Promise<Record<string, string>> {
  return onEveryNode(
    lab,
    `for unit in ${units.join(" ")}; do
      echo $unit $(systemctl show --value -p ActiveState -p UnitFileState -p ExecMainPID $unit)
    done`,
  );
}

const unusable = (id: string, unit: string, where: string): string =>
  `[cluster] ${id}: there is no usable unit "${unit}" on ${where}. Install the service there ("systemctl status ${unit}" ` +
  `shows what systemd knows), or correct "unit". Nothing was changed.`;

/**
 * Calls `check` for new SystemdResources with these ids and units. A preview would end at the first refusal.
 *
 * @returns the reason for each refusal by id, and the text of the warnings
 */
async function check(project: Project, units: Record<string, string>) {
  const script = `
    const { systemdResource } = require("pulumi-pacemaker/provider");
    const { connection } = JSON.parse(process.env.LAB);
    Promise.all(${JSON.stringify(Object.entries(units))}.map(async ([resourceId, unit]) => {
      const { failures } = await systemdResource.check({}, { connection, resourceId, unit });
      return [resourceId, failures[0]?.reason];
    })).then((all) => {
      console.log(JSON.stringify(Object.fromEntries(all)));
      process.exit(0);
    });`;
  const options = { cwd: project.dir, env: project.env, timeoutSeconds: 120 };
  const { stdout, stderr } = succeeded(await runInLab(project.lab, [process.execPath, "-e", script], options));
  return { refusals: JSON.parse(stdout) as Record<string, string>, warnings: stderr };
}

const installInitScript = `cat >/etc/init.d/u-old <<'EOS'
#!/bin/sh
### BEGIN INIT INFO
# Provides: u-old
# Required-Start:
# Required-Stop:
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
# Short-Description: an old script
### END INIT INFO
case $1 in
  start) touch /run/u-old;;
  stop) rm -f /run/u-old;;
  status) test -e /run/u-old || exit 3;;
esac
EOS
chmod 755 /etc/init.d/u-old; systemctl daemon-reload`;

/** By unit name: the systemd setting that starts the service, and the phrase that the warning has for it. */
const starters = {
  "s-upholds": ["Upholds", "again whenever Pacemaker stops it"],
  [String.raw`s-on\x2dfailure`]: ["OnFailure", "whenever it fails"],
  "s-success": ["OnSuccess", "whenever it exits successfully"],
};

const suite = oneSuite("bookworm");

onLab(suite, "systemd units", (lab) => {
  const sh = (script: string, node = "node-01") => onNode(lab(), node, "/bin/sh", "-ec", script);
  const assertNoFailure = async () =>
    assert.deepEqual(
      (await remembered(lab())).filter((name) => /fail/.test(name)),
      [],
    );

  test("a unit is refused if another resource manages it under any name, or if it is unusable on a node", async (t) => {
    const plain = ["u-service", "u-dot", "u-clone", "u-base", "u-template", "u-lost", "u-bad"];
    await makeUnits(t, lab(), {
      ...Object.fromEntries(plain.map((name) => [name, []])),
      "u-real": ["[Install]", "Alias=u-alias.service"],
      "u-part": ["[Unit]", "PartOf=u-base.service"],
    });
    t.after(() =>
      onEveryNode(lab(), "rm -f /etc/init.d/u-old /etc/systemd/system/u-masked.service; systemctl daemon-reload"),
    );
    await onEveryNode(lab(), `${installInitScript}; systemctl enable --quiet u-real; systemctl start u-base u-part`);
    await sh(
      `rm /etc/systemd/system/u-lost.service
      ln -s /dev/null /etc/systemd/system/u-masked.service
      sed -i /ExecStart/d /etc/systemd/system/u-bad.service
      systemctl daemon-reload`,
      "node-03",
    );
    const stopped = (id: string, attributes: string) =>
      `<primitive id="${id}" ${attributes}>${meta(id, "target-role", "Stopped")}</primitive>`;
    await modify(
      lab(),
      `<resources>
        <template id="a-template" class="systemd" type="u-template"/>
        ${stopped("by-template", 'template="a-template"')}
        ${stopped("by-service", 'class="service" type="u-service"')}
        ${stopped("by-dot", 'class="systemd" type="u-dot.service"')}
        ${stopped("by-script", 'class="lsb" type="u-old"')}
        ${stopped("by-alias", 'class="systemd" type="u-alias"')}
        <clone id="by-clone-clone">${stopped("by-clone", 'class="systemd" type="u-clone"')}</clone>
      </resources>`,
    );
    const config = await configuration(lab());
    const before = await states(lab(), "u-real", "u-base", "u-part");

    const { refusals } = await check(await makeProject(t, lab(), { program: "" }), {
      a: "u-service",
      b: "u-dot",
      c: "u-old",
      d: "u-clone",
      e: "u-real",
      f: "u-base",
      g: "u-lost",
      h: "u-masked",
      i: "u-bad",
      j: "u-template",
    });
    const conflict = (id: string, agent: string, more: string) =>
      `[conflict] ${id}: the cluster's resource ${agent.replace(" ", " already manages ")}. ${more} ${
        more.startsWith("Remove") || more.startsWith("It is in")
          ? ""
          : "If you renamed this resource in the program, keep its id (idPrefix for an SmtpStack) and list the old name in aliases. "
      }Nothing was changed.`;
    assert.deepEqual(refusals, {
      a: conflict(
        "a",
        "by-service service:u-service",
        'Remove it first ("pcs resource delete by-service" stops the service).',
      ),
      b: conflict("b", "by-dot systemd:u-dot.service", 'Set resourceId to "by-dot" to adopt it, or remove it first.'),
      c: conflict("c", "by-script lsb:u-old", 'Remove it first ("pcs resource delete by-script" stops the service).'),
      d: conflict(
        "d",
        "by-clone systemd:u-clone",
        "It is in the clone by-clone-clone: let the clone manage the service, or remove the clone first.",
      ),
      e: conflict(
        "e",
        "by-alias systemd:u-alias",
        'That unit is an alias of u-real, or stops and starts it. Set resourceId to "by-alias" and adopt to "update" to adopt it, or remove it first.',
      ),
      f:
        "[conflict] f: only Pacemaker may start u-base, so it has to be stopped on node-01, node-02, node-03 first, but then " +
        'systemd would also stop u-part.service there. Stop the dependent units manually ("systemctl stop u-part.service"), or ' +
        "remove their dependency on u-base. Nothing was changed.",
      g: unusable("g", "u-lost", "node-03 (LoadState=not-found)"),
      h: unusable(
        "h",
        "u-masked",
        "node-01 (LoadState=not-found), node-02 (LoadState=not-found), node-03 (LoadState=masked)",
      ),
      i: unusable("i", "u-bad", "node-03 (LoadState=bad-setting)"),
      j: conflict(
        "j",
        "by-template systemd:u-template",
        'Set resourceId to "by-template" to adopt it, or remove it first.',
      ),
    });
    assert.equal(await configuration(lab()), config);
    assert.deepEqual(await states(lab(), "u-real", "u-base", "u-part"), before);
  });

  test("check and lint name each unit that starts the service", async (t) => {
    const settings = Object.entries({ ...starters, "s-binds": ["BindsTo"] });
    const names = settings.map(([name]) => `'${name}'`).join(" ");
    t.after(() => onEveryNode(lab(), `systemctl stop ${names} s-demo || true`));
    await makeUnits(t, lab(), {
      "s-demo": [],
      ...Object.fromEntries(
        settings.map(([name, [setting]]) => [`'${name}'`, ["[Unit]", `${setting}=s-demo.service`]]),
      ),
    });
    await onEveryNode(lab(), `systemctl enable --quiet ${names}; systemctl start s-upholds s-demo`);

    const { warnings: preview } = await check(await makeProject(t, lab(), { program: "" }), { demo: "s-demo" });
    await onNode(lab(), "node-01", "pcs", "resource", "create", "demo", "systemd:s-demo", "meta", "is-managed=false");
    const { stdout } = await ours(lab(), ["lint", "--json"]);
    const findings = (
      JSON.parse(stdout) as { findings: { name: string; why: string; command?: string }[] }
    ).findings.filter(({ name }) => name === "started-by-unit");

    for (const [name, [setting, occasion]] of Object.entries(starters)) {
      const sentence = `${name}.service starts s-demo.service ${occasion} (${setting}=).`;
      assert.ok(preview.includes(sentence), preview);
      assert.ok(
        findings.some(({ why }) => why.endsWith(sentence)),
        stdout,
      );
    }
    assert.match(preview, /"systemctl disable s-binds\.service" there to prevent this/);
    assert.deepEqual(
      findings.flatMap(({ command }) => command ?? []),
      ["systemctl disable s-binds.service"],
    );
    assert.equal(findings.length, 4, stdout);
  });

  test("an alias is registered under the unit's real name, and effects on other units are reported once", async (t) => {
    await makeUnits(t, lab(), {
      "co-main": [
        "[Install]",
        "Also=co-also.service",
        "Alias=co-alias.service",
        "[Unit]",
        "Conflicts=co-rival.service co-idle.service",
      ],
      "co-also": [],
      "co-rival": [],
      "co-idle": [],
      maria: ["[Install]", "Alias=mysqldemo.service"],
    });
    await onEveryNode(lab(), "systemctl enable --quiet co-main maria; systemctl start maria");
    await sh("systemctl start co-rival; crm_attribute --node node-02 --name standby --update on", "node-02");
    const program = (monitorInterval: string) =>
      programOf(service("main", "co-main", { monitorInterval }), service("db", "mysqldemo", { monitorInterval }));
    const project = await makeProject(t, lab(), { program: program("30s") });
    const assertWarnings = ({ diagnostics, output }: Outcome) => {
      for (const text of [
        "main: when Pacemaker starts co-main, systemd stops co-rival.service, which conflicts with it and runs on node-02: ",
        "main: disabling co-main also disables co-also.service on node-01, node-02, node-03 (Also= in its [Install] section), ",
        "main: while co-main is disabled, systemd does not recognize the alias co-alias.service (Alias= in its [Install] section): ",
      ])
        assert.equal(diagnostics.filter(({ message }) => message.includes(text)).length, 1, `${text} in ${output}`);
    };
    assertWarnings(succeeded(await project.preview()));
    const created = succeeded(await project.up());
    assertWarnings(created);
    assert.match(created.output, /db: its unit "mysqldemo" is an alias of maria\.service/);
    const enabled = await onEveryNode(lab(), "systemctl is-enabled co-main co-also || true");
    assert.deepEqual(Object.values(enabled), Array(3).fill("disabled\ndisabled\n"));

    // systemd no longer knows the alias, because the unit is disabled.
    project.writeProgram(program("20s"));
    succeeded(await project.up(["--refresh"]));
    assert.equal((await project.resources()).find(({ id }) => id === "db")?.outputs?.registeredUnit, "maria");
    assert.equal((await byId(lab(), "db"))?.attributes.type, "maria");
    await whereAre(lab(), ["db"]);
    await assertNoFailure();
  });

  test("a change from a wrapper to its instance records no failure, nor does a member after a disabled one", async (t) => {
    await makeUnits(t, lab(), {
      wrap: [
        "ExecStart=",
        "ExecStart=/bin/true",
        "Type=oneshot",
        "RemainAfterExit=yes",
        "[Unit]",
        "Wants=wrap@-.service",
      ],
      "wrap@": ["[Unit]", "PartOf=wrap.service"],
    });
    t.after(() => onEveryNode(lab(), "systemctl stop wrap wrap@- || true"));
    await modify(
      lab(),
      `<resources><group id="g">${dummy("off", meta("off", "target-role", "Stopped"))}</group></resources>`,
    );
    await sh("pcs resource create mail systemd:wrap op monitor interval=30s");
    await eventually("the wrapper to run", () => whereAre(lab(), ["mail"]));
    const declare = (unit: string, inputs: Record<string, unknown>) =>
      programOf(
        service("mail", unit, inputs),
        address("third_ip", 77, { group: "g" }),
        group("g", ["off", "third_ip"], { adopt: "update" }),
      );
    const project = await makeProject(t, lab(), { program: declare("wrap", { followWrapper: true }) });
    const made = succeeded(await project.up());
    assert.match(made.output, /Set unit to "wrap@-" to run that unit instead/);
    assert.match(made.output, /off is disabled by an operator .* it was left stopped/);

    project.writeProgram(declare("wrap@-", {}));
    succeeded(await project.up());
    await whereAre(lab(), ["mail"]);
    assert.equal((await byId(lab(), "mail"))?.attributes.type, "wrap@-");
    await assertNoFailure();
  });

  test("no unit is stopped if no node can stage the change, and another node stages it if one disk is full", async (t) => {
    const filler = "/tmp/pacemaker-filler";
    // /tmp has a tenth of the host's memory, which a busy host needs more than a minute to fill.
    t.after(() => onEveryNode(lab(), `rm -f ${filler}; mount -o remount,size=10% /tmp`));
    await onEveryNode(lab(), "mount -o remount,size=64M /tmp");
    const before = await states(lab(), "postfix", "postfix@-");
    const config = await configuration(lab());
    const project = await makeProject(t, lab(), { program: smtpStack.program });
    await onEveryNode(lab(), `dd if=/dev/zero of=${filler} bs=1M count=4096 2>/dev/null || true`);
    failedWith(await project.up(), "none of the nodes could prepare the change");
    assert.deepEqual(await states(lab(), "postfix", "postfix@-"), before);
    assert.equal(await configuration(lab()), config);

    for (const node of ["node-02", "node-03"]) await sh(`rm ${filler}`, node);
    succeeded(await project.up());
    await smtpStack.serves(lab());
  });

  if (onlyOn("bookworm").includes(suite))
    test("another instance of a wrapper unit keeps running and stays enabled", async (t) => {
      await onEveryNode(
        lab(),
        `cp -a /etc/postfix/main.cf /root/main.cf.kept
      postmulti -e init
      postmulti -I postfix-out -G mail -e create
      postmulti -i postfix-out -e enable
      systemctl daemon-reload
      systemctl enable --quiet postfix
      systemctl restart postfix`,
      );
      const out = "postfix@postfix-out.service";
      t.after(() =>
        onEveryNode(
          lab(),
          `systemctl disable --quiet ${out} || true
        systemctl stop postfix ${out}
        postmulti -i postfix-out -e disable
        postmulti -i postfix-out -e destroy
        mv /root/main.cf.kept /etc/postfix/main.cf
        systemctl daemon-reload`,
        ),
      );
      const running = await states(lab(), out);
      assert.match(running["node-02"]!, /active/);
      const config = await configuration(lab());
      const project = await makeProject(t, lab(), { program: programOf(service("mail", "postfix@-")) });
      failedWith(
        await project.preview(),
        "[conflict] mail: ",
        "(node-01, node-02, node-03)",
        `"systemctl enable ${out}" and "systemctl disable postfix"`,
      );
      assert.equal(await configuration(lab()), config);
      assert.deepEqual(await states(lab(), out), running);

      await onEveryNode(lab(), `systemctl enable --quiet ${out}; systemctl disable --quiet postfix`);
      const process = (all: Record<string, string>) =>
        Object.values(all).map((text) => text.replace(/enabled(-runtime)?/, ""));
      const made = succeeded(await project.up());
      assert.match(
        made.output,
        /mail: postfix is left running on node-01, node-02, node-03: postfix@postfix-out\.service would stop with it/,
      );
      assert.deepEqual(process(await states(lab(), out)), process(running));
      const enabled = await onEveryNode(lab(), `systemctl is-enabled ${out} postfix || true`);
      assert.deepEqual(Object.values(enabled), Array(3).fill("enabled\ndisabled\n"));
      succeeded(await project.destroy());
      assert.deepEqual(process(await states(lab(), out)), process(running));
    });
});
