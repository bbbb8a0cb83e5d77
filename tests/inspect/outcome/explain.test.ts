import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  explainNotStarted,
  explainNotStopped,
  findOperatorHold,
} from "../../../provider/src/inspect/diagnosis/explain";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { cibWith, fixture, suites } from "../../pacemaker/model/fixtures";

const members = ["smtp_ip", "smtp_service"];
const lines = (...texts: string[]) => texts.map((text) => `- ${text}`).join("\n");

for (const suite of suites)
  describe(suite, () => {
    const cib = parseCib(fixture(suite, "cib-smtp.xml"));
    const status = (name: string) => parseStatus(fixture(suite, name));
    const notRunning = suite === "bookworm" ? "not running" : "Not running";
    const error = suite === "bookworm" ? "error" : "Error occurred";

    test("reports a failed start", () => {
      assert.equal(
        explainNotStarted(status("mon-failed-start.xml"), cib, members),
        lines(
          "smtp_ip is Started on node-01",
          "smtp_service is Started on node-01 (failed)",
          `smtp_service failed to start on node-01: ${notRunning} ("User-injected result"), exit code 7; ` +
            `see "journalctl -u postfix" on node-01`,
        ),
      );
    });

    test("reports only the state of stopped resources if nothing else is wrong", () => {
      assert.equal(
        explainNotStarted(status("mon-stopped.xml"), cib, members),
        lines("smtp_ip is Stopped", "smtp_service is Stopped"),
      );
    });

    test("reports maintenance mode, and standby and offline nodes", () => {
      assert.equal(
        explainNotStarted(status("mon-maintenance.xml"), cib, ["smtp_ip"]),
        lines(
          "smtp_ip is Started on node-01 (unmanaged)",
          `the cluster is in maintenance mode: run "pcs property set maintenance-mode=false" to undo this`,
          "offline: node-03",
          `in standby: node-02 ("pcs node unstandby node-02")`,
        ),
      );
    });

    test("reports lost quorum with the effect of no-quorum-policy", () => {
      const lost = { ...status("mon-stopped.xml"), quorate: false };
      for (const [found, policy, effect] of [
        [lost, "stop", "runs nothing"],
        [{ ...lost, quorumPolicy: "freeze" }, "freeze", "starts nothing that ran on the other nodes"],
        [{ ...lost, quorumPolicy: "demote" }, "demote", "runs only unpromoted instances"],
      ] as const)
        assert.equal(
          explainNotStarted(found, cib, ["smtp_ip"]),
          lines(
            "smtp_ip is Stopped",
            `the remaining nodes have no quorum, and without it the cluster ${effect} (no-quorum-policy is ${policy})`,
          ),
        );
      assert.equal(
        explainNotStarted({ ...lost, quorumPolicy: "ignore" }, cib, ["smtp_ip"]),
        lines("smtp_ip is Stopped"),
      );
    });

    test("reports that a node of a two-node cluster waits for the other at startup", () => {
      const seen = status("mon-stopped.xml");
      const nodes = seen.nodes.slice(0, 2).map((node, at) => ({ ...node, online: at === 0 }));
      const explanation = explainNotStarted({ ...seen, nodes, quorate: false }, cib, ["smtp_ip"]);
      assert.match(explanation, /start node-02; or, .*"pcs quorum unblock"/);
      const watchdog = `<cluster_property_set id="w"><nvpair id="w1" name="have-watchdog" value="true"/></cluster_property_set>`;
      const withDevice = parseCib(
        `<cib epoch="1" admin_epoch="0" num_updates="0"><configuration><crm_config>${watchdog}</crm_config><resources/></configuration></cib>`,
      );
      assert.doesNotMatch(explainNotStarted({ ...seen, nodes, quorate: false }, withDevice, ["smtp_ip"]), /unblock/);
    });

    test("does not report a node that has not joined as in standby", () => {
      const seen = status("mon-stopped.xml");
      const nodes = seen.nodes.map((node) => ({ ...node, pending: true, standby: true }));
      assert.doesNotMatch(explainNotStarted({ ...seen, nodes }, cib, ["smtp_ip"]), /standby/);
    });

    test("reports a failed stop", () => {
      assert.equal(
        explainNotStopped(status("mon-failed-stop.xml"), cib, ["smtp_service"]),
        lines(
          "smtp_service is Started on node-01 (failed, blocked, unmanaged)",
          `smtp_service failed to stop on node-01: ${error} ("User-injected result"), exit code 1; ` +
            `see "journalctl -u postfix" on node-01`,
          `smtp_service is blocked until its unit has ended and the failure is cleared. Kill the unit on node-01, which loses its unsaved data: ` +
            `run "systemctl kill --signal=KILL postfix.service; systemctl stop postfix.service; pcs resource cleanup smtp_service node=node-01" there`,
        ),
      );
    });

    test("reports a stop that maintenance mode prevents", () => {
      assert.equal(
        explainNotStopped(status("mon-maintenance.xml"), cib, ["smtp_ip"]),
        lines(
          "smtp_ip is Started on node-01 (unmanaged)",
          `the cluster is in maintenance mode: run "pcs property set maintenance-mode=false" to undo this`,
        ),
      );
    });

    test("reports a resource that is no longer in the configuration", () => {
      assert.equal(
        explainNotStopped(status("mon-orphan.xml"), cib, ["smtp_ip"]),
        lines("smtp_ip is Started on node-01 (no longer in the configuration)"),
      );
    });
  });

test("reports a resource that the status does not list", () => {
  const status = parseStatus(fixture("trixie", "mon-started.xml"));
  const cib = parseCib(fixture("trixie", "cib-smtp.xml"));
  const text = lines("web is not listed in the cluster's status");
  assert.equal(explainNotStarted(status, cib, ["web"]), text);
  assert.equal(explainNotStopped(status, cib, ["web"]), text);
});

test("reports that fencing is enabled without a fencing device", () => {
  const status = parseStatus(
    fixture("bookworm", "mon-stopped.xml").replace(`stonith-enabled="false"`, `stonith-enabled="true"`),
  );
  const without = parseCib(fixture("bookworm", "cib-smtp.xml"));
  assert.equal(
    explainNotStarted(status, without, ["smtp_ip"]),
    lines(
      "smtp_ip is Stopped",
      `stonith-enabled is true and there is no fencing device, so Pacemaker starts nothing: define a fencing device ` +
        `("pcs stonith create")`,
    ),
  );
  const fenced = parseCib(cibWith(`<primitive id="fence" class="stonith" type="fence_xvm"/>`));
  // A watchdog fences by itself.
  const watched = parseCib(
    without.text.replace(`name="have-watchdog" value="false"`, `name="have-watchdog" value="true"`),
  );
  for (const cib of [fenced, watched])
    assert.equal(explainNotStarted(status, cib, ["smtp_ip"]), lines("smtp_ip is Stopped"));
});

test("reports stop-all-resources", () => {
  const status = parseStatus(
    fixture("bookworm", "mon-stopped.xml").replace(`stop-all-resources="false"`, `stop-all-resources="true"`),
  );
  assert.equal(
    explainNotStarted(status, parseCib(fixture("bookworm", "cib-smtp.xml")), ["smtp_ip"]),
    lines("smtp_ip is Stopped", `stop-all-resources is set: "pcs property unset stop-all-resources"`),
  );
});

test("reports a resource or group that an operator disabled", () => {
  const role = (id: string) =>
    `<meta_attributes id="${id}-meta"><nvpair id="${id}-role" name="target-role" value="Stopped"/></meta_attributes>`;
  const status = parseStatus(fixture("bookworm", "mon-stopped.xml"));
  const ip = `<primitive id="smtp_ip" class="ocf" provider="heartbeat" type="IPaddr2">`;
  const byItself = parseCib(cibWith(`${ip}${role("smtp_ip")}</primitive>`));
  assert.equal(
    explainNotStarted(status, byItself, ["smtp_ip"]),
    lines(
      "smtp_ip is Stopped",
      `smtp_ip is disabled by an operator (target-role=Stopped); left unchanged. Run "pcs resource enable smtp_ip" to undo this`,
    ),
  );
  const byGroup = parseCib(cibWith(`<group id="g">${ip}</primitive>${role("g")}</group>`));
  assert.equal(
    explainNotStarted(status, byGroup, ["smtp_ip"]),
    lines(
      "smtp_ip is Stopped",
      `g is disabled by an operator (target-role=Stopped); left unchanged. Run "pcs resource enable g" to undo this`,
    ),
  );
});

test("reports an operation that timed out without an exit reason", () => {
  const status = parseStatus(
    fixture("bookworm", "mon-failed-start.xml")
      .replace(`exitreason="User-injected result"`, `exitreason=""`)
      .replace(`exitstatus="not running"`, `exitstatus="error"`)
      .replace(`exitcode="7"`, `exitcode="1"`)
      .replace(`status="complete" last`, `status="Timed Out" last`),
  );
  assert.equal(
    explainNotStarted(status, parseCib(fixture("bookworm", "cib-smtp.xml")), ["smtp_service"]),
    lines(
      "smtp_service is Started on node-01 (failed)",
      `smtp_service failed to start on node-01: error, exit code 1, Timed Out; ` +
        `see "journalctl -u postfix" on node-01`,
    ),
  );
});

test("refers to the cluster's log for an agent that is not a systemd unit", () => {
  const status = parseStatus(
    fixture("bookworm", "mon-failed-start.xml").replace("smtp_service_start_0", "smtp_ip_start_0"),
  );
  assert.equal(
    explainNotStarted(status, parseCib(fixture("bookworm", "cib-smtp.xml")), ["smtp_ip"]),
    lines(
      "smtp_ip is Started on node-01",
      `smtp_ip failed to start on node-01: not running ("User-injected result"), exit code 7; ` +
        `see the cluster's log on node-01`,
    ),
  );
});

test("suggests a cleanup for a node that a failure put in standby", () => {
  const status = parseStatus(
    fixture("trixie", "mon-maintenance.xml").replace(
      `standby="true" standby_onfail="false"`,
      `standby="true" standby_onfail="true"`,
    ),
  );
  assert.match(
    explainNotStarted(status, parseCib(fixture("trixie", "cib-smtp.xml")), ["smtp_ip"]),
    /\n- in standby after a failure \(on-fail=standby\): node-02 \("pcs resource cleanup"\)$/,
  );
});

describe("a fencing device, which pcs resource does not accept", () => {
  const device = (meta = ""): string => `<primitive id="fence" class="stonith" type="fence_xvm">${meta}</primitive>`;
  const ip = `<primitive id="smtp_ip" class="ocf" provider="heartbeat" type="IPaddr2"/>`;
  const set = (name: string, value: string): string =>
    `<meta_attributes id="m"><nvpair id="n" name="${name}" value="${value}"/></meta_attributes>`;
  const status = parseStatus(
    fixture("trixie", "mon-started.xml")
      .replace(/(<resource id="smtp_ip"[^>]*) managed="true"/, `$1 managed="false"`)
      .replace(
        "<resources>",
        `$&<resource id="fence" resource_agent="stonith:fence_xvm" role="Started" active="true" managed="false"><node name="node-01"/></resource>`,
      ),
  );

  test("is managed again with pcs stonith", () => {
    const cib = parseCib(cibWith(ip + device(set("is-managed", "false"))));
    const hold = findOperatorHold(status, cib, ["smtp_ip", "fence"])!;
    assert.equal(hold.why, "smtp_ip, fence is unmanaged");
    assert.equal(hold.remedy, "pcs resource manage smtp_ip && pcs stonith meta fence is-managed=");
    const kept = parseCib(cibWith(device(set("maintenance", "true"))));
    assert.equal(findOperatorHold(status, kept, ["fence"])?.remedy, "pcs stonith meta fence maintenance=");
  });

  test("is enabled with pcs stonith", () => {
    const cib = parseCib(cibWith(device(set("target-role", "Stopped"))));
    assert.match(explainNotStarted(status, cib, ["fence"]), /"pcs stonith enable fence" to undo this/);
  });
});
