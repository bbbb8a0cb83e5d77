import assert from "node:assert/strict";
import { test } from "node:test";
import {
  suitesOr,
  configuration,
  eventually,
  failedWith,
  makeProject,
  onEveryNode,
  onLab,
  onNode,
  statuses,
  succeeded,
  whereAre,
} from "../harness";
import { byId, membersOf } from "./observe";
import { address, group, makeUnit, programOf, service } from "./programs";
import { recordConnectionAttempts } from "./waits";

const web = { group: "web" };
const members = ["web_ip", "web_service"];

for (const suite of suitesOr("trixie"))
  onLab(suite, "a destroy", (lab) => {
    test("keeps resources in the state while the hosts are unreachable or a stop fails", async (t) => {
      const before = await configuration(lab());
      await makeUnit(t, lab(), "life-stuck", [...["[Unit]", "RefuseManualStop=yes"]]);
      const project = await makeProject(t, lab(), {
        program: programOf(
          address("web_ip", 31, web),
          service("web_service", "life-stuck", web),
          group("web", members),
        ),
      });
      const pcs = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
      succeeded(await project.up());
      const node = await whereAre(lab(), members);
      const kept = async () =>
        (await project.resources())
          .filter(({ type }) => type.startsWith("pulumi-nodejs:"))
          .map(({ id }) => id)
          .toSorted();
      const all = ["web", ...members];

      // No host is reachable.
      await onEveryNode(lab(), "systemctl stop ssh.socket ssh 2>/dev/null || true");
      const attemptsTo = recordConnectionAttempts(project);
      failedWith(await project.destroy(), ...lab().hosts.map((host) => `${host}:22: connection refused`));
      // A provider that waited 30 s for the hosts to come back would try each of them again every 10 s.
      for (const host of lab().hosts) {
        const attempts = attemptsTo(host, 22);
        assert.ok(attempts >= 1 && attempts <= 2, `${attempts} to ${host}`);
      }
      await onEveryNode(lab(), "systemctl start ssh");
      assert.deepEqual(await kept(), all);

      // A stop that fails.
      failedWith(
        await project.destroy(),
        `web_service could not be stopped and is blocked on ${node}`,
        /web_service failed to stop on/,
        'then run "pcs resource cleanup web_service", and run this again',
      );
      assert.deepEqual(await kept(), all);
      assert.deepEqual(await membersOf(lab(), "web"), members);
      const status = (await statuses(lab())).get("web_service");
      assert.deepEqual(status?.nodes, [node]);

      // The command from the message restarts the stopped resources and unblocks the service.
      succeeded(await project.up(["--refresh"]));
      assert.equal(await whereAre(lab(), members), node);
      const back = (await statuses(lab())).get("web_service");
      assert.deepEqual([back?.failed, back?.blocked], [false, false]);
      failedWith(
        await project.destroy(),
        "These resources were stopped for this change and left stopped: web_ip, web_service.",
        `"pulumi up --refresh" to start the resources that are still declared`,
      );

      // The service is removed from the CIB manually but still runs. The provider adds it again to stop it, which fails.
      await pcs("pcs resource ungroup web; cibadmin --delete --xml-text '<primitive id=\"web_service\"/>'");
      await eventually("it to be an orphan", async () =>
        (await byId(lab(), "web_service-monitor-interval-30s")) === undefined ? true : undefined,
      );
      failedWith(
        await project.destroy(),
        `web_service: is no longer in the configuration, but still runs on ${node}`,
        `web_service could not be stopped and is blocked on ${node}`,
      );
      assert.ok((await kept()).includes("web_service"));

      // The service is removed again, but now it can be stopped, so the destroy needs no manual step.
      await onEveryNode(
        lab(),
        "sed -i /RefuseManualStop/d /etc/systemd/system/life-stuck.service; systemctl daemon-reload",
      );
      await pcs("cibadmin --delete --xml-text '<primitive id=\"web_service\"/>'; crm_resource --wait");
      await onNode(lab(), node, "systemctl", "is-active", "life-stuck");
      // The delay makes the probe after the cleanup late. Until it ends, the cluster shows the service as stopped.
      await pcs("crm_attribute --name transition-delay --update 2s");
      succeeded(await project.destroy());
      await pcs("crm_attribute --name transition-delay --delete");
      await onNode(lab(), node, ...["/bin/sh", "-c", "! systemctl is-active life-stuck"]);
      assert.equal(await configuration(lab()), before);
      assert.deepEqual(await kept(), []);
    });
  });
