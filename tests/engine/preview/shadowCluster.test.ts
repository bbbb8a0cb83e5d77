import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "node:test";
import {
  buildSchedulerScript,
  parseSchedulerOutput,
  withoutFailures,
} from "../../../provider/src/engine/preview/shadow/scheduler";
import { dropOrphanHistory } from "../../../provider/src/pacemaker/model/history";
import { runScript } from "../../pacemaker/transaction/stubShell";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { stopCommandsForEndedUnits, rewriteSystemctlShow } from "../../../provider/src/engine/preview/shadow/systemd";

const memory = (id: string, ...operations: string[]) =>
  `<lrm_resource id="${id}" type="Dummy">${operations.join("")}</lrm_resource>`;

const operation = (id: string, status = 0) => `<lrm_rsc_op id="${id}" op-status="${status}"/>`;

const cib = (resources: string, status: string) =>
  `<cib><configuration><resources>${resources}</resources></configuration><status>${status}</status></cib>`;

suite("a shadow cluster", () => {
  test("only the operation history of deleted resources is dropped", () => {
    const text = cib(
      `<primitive id="a"/><clone id="c"><primitive id="b"/></clone>`,
      `${memory("a")}${memory("b:1")}${memory("gone")}<lrm_resource id="too"/>`,
    );
    assert.equal(
      dropOrphanHistory(text),
      cib(`<primitive id="a"/><clone id="c"><primitive id="b"/></clone>`, `${memory("a")}${memory("b:1")}`),
    );
    // A bundle's containers and a guest node's connection have no element of their own.
    const made = cib(
      `<bundle id="web"><podman/></bundle><primitive id="vm"><nvpair id="n" name="remote-node" value="guest"/></primitive>`,
      `${memory("web-podman-0")}${memory("web-ip-192.0.2.9")}${memory("guest")}`,
    );
    assert.equal(dropOrphanHistory(made), made);
    assert.equal(dropOrphanHistory("<cib/>"), "<cib/>");
  });

  test("a unit that Pacemaker has stopped is shown as inactive", () => {
    const status = (...nodes: string[]) =>
      ({ resources: new Map([["web", { agent: "systemd:nginx", nodes }]]) }) as unknown as ClusterStatus;
    const shown = "Id=nginx.service\nNames=nginx.service\nActiveState=active";
    const later = (now: ClusterStatus) =>
      rewriteSystemctlShow(shown, "one", stopCommandsForEndedUnits(status("one"), now, "one"));
    assert.match(later(status()), /=inactive/);
    assert.equal(later(status("one", "two")), shown);
  });

  test("a cleanup removes the failed operations and fail counts of its own resource only", () => {
    const counts = (id: string) =>
      `<nvpair id="n-${id}" name="fail-count-${id}#start_0" value="1"/><nvpair id="l-${id}" name="last-failure-${id}#start_0" value="1"/>`;
    const text = cib(
      "",
      memory("a", operation("a_last_0"), operation("a_last_failure_0", 4)) +
        memory("ab", operation("ab_last_failure_0", 4)) +
        counts("a") +
        counts("ab"),
    );
    assert.equal(
      withoutFailures(text, "a"),
      cib("", memory("a", operation("a_last_0")) + memory("ab", operation("ab_last_failure_0", 4)) + counts("ab")),
    );
  });

  test("the scheduler script embeds the CIB and applies a patch, and truncated output or a refused patch is detected", () => {
    const script = buildSchedulerScript("<cib/>\n", "<diff/>", "mark");
    assert.match(script, /cib\.xml" <<'mark'\n<cib\/>\nmark\n/);
    assert.match(script, /cibadmin --patch/);
    assert.doesNotMatch(buildSchedulerScript("<cib/>", undefined, "mark"), /--patch/);
    const printed = [
      "mark patch 0\noutput\n",
      "mark simulation 1\n<one/>\n",
      "mark simulation 2\n<two/>\n",
      "mark cib 0\n<cib/>\n",
      "mark mon 0\n<mon/>\n",
    ];
    assert.equal(parseSchedulerOutput(printed.join(""), "mark"), undefined);
    assert.deepEqual(parseSchedulerOutput([...printed, "mark end 0\n"].join(""), "mark"), {
      cib: "<cib/>\n",
      mon: "<mon/>\n",
      simulations: ["<one/>\n", "<two/>\n"],
    });
    printed[0] = "mark patch 103\ntoo old\n";
    assert.deepEqual(parseSchedulerOutput([...printed, "mark end 0\n"].join(""), "mark")?.refused, {
      code: 103,
      stdout: "",
      stderr: "too old\n",
    });
  });

  test("a transition with only a blocked action is simulated once", async (t) => {
    const folder = mkdtempSync(join(tmpdir(), "pacemaker-advance-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const stub = (name: string, text: string) =>
      writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    stub("crm_mon", "echo '<mon/>'");
    stub(
      "crm_simulate",
      `[ "$4" != --save-graph ] || echo '<transition_graph/>' >"$5"\n` +
        `printf '<actions>\\n<rsc_action action="start" resource="b" blocked="true"/>\\n</actions>\\n'`,
    );
    const { stdout } = await runScript(
      buildSchedulerScript(cib("", `<node_state uname="one"/>`), undefined, "mark"),
      folder,
    );
    assert.equal(parseSchedulerOutput(stdout, "mark")?.simulations.length, 1);
  });

  test("systemctl show reflects a skipped stop or disable command, only on that command's node", () => {
    const shown =
      "Id=a.service\nNames=a.service other.service\nUnitFileState=enabled\nActiveState=active\n\n" +
      "Id=b.service\nNames=b.service\nUnitFileState=enabled\nActiveState=active\n";
    const off = (...words: string[]) => ({ node: "one", argv: ["/usr/bin/systemctl", ...words] });
    assert.equal(
      rewriteSystemctlShow(shown, "one", [off("disable", "--now", "other.service")]),
      shown
        .replace("UnitFileState=enabled", "UnitFileState=disabled")
        .replace("ActiveState=active", "ActiveState=inactive"),
    );
    assert.equal(
      rewriteSystemctlShow(shown, "one", [off("disable", "a.service")]),
      shown.replace("UnitFileState=enabled", "UnitFileState=disabled"),
    );
    assert.equal(rewriteSystemctlShow(shown, "two", [off("stop", "a.service")]), shown);
  });
});
