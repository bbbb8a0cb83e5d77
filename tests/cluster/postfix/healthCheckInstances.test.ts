/** Each instance of Postfix has a health check of its own. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, makeProject, onEveryNode, onLab, succeeded, suitesOr, whereAre } from "../harness";
import { Operations } from "../life/operations";
import { addressNode, everywhere, installedFiles, sh, waitForResults } from "./healthCheckLab";
import { linesBelow } from "./runbook";

const releases = {
  bookworm: {
    units: ["postfix@-", "postfix@postfix-mx"],
    separation: "### On Debian 12, before the first of them has a stack",
  },
  trixie: { units: ["postfix", "postfix@mx"], separation: "### On Debian 13, where the usual one runs too" },
} as const;

const removeInstance = `
systemctl stop 'postfix@*' || true
systemctl disable --quiet postfix@-.service || true
rm -rf /etc/postfix-mx /var/spool/postfix-mx /var/lib/postfix-mx /etc/systemd/system/postfix@.service
systemctl daemon-reload`;

for (const suite of suitesOr("trixie"))
  onLab(suite, "health checks of two instances", (lab) => {
    const { units, separation } = releases[suite];
    const hot = `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, unit: "${units[0]}", standby: "hot", healthCheck: {} });`;
    const cold = `new pacemaker.SmtpStack("mx", { connection, ip: "192.0.2.26", cidrNetmask, unit: "${units[1]}", healthCheck: {},
      postfix: {
        main: { master_service_disable: "" },
        master: { "smtp/inet": null, "192.0.2.26:smtp/inet": "n - y - - smtpd" },
      },
    });`;

    test("a hung instance moves although another one answers at the same port, and its removal spares the other check", async (t) => {
      t.after(() => onEveryNode(lab(), removeInstance));
      await onEveryNode(lab(), linesBelow("### To make one"));
      await onEveryNode(lab(), linesBelow(separation));
      await sh(lab(), "node-01", "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");
      const project = await makeProject(t, lab(), { program: hot + cold });
      succeeded(await project.up(["--skip-preview"], { timeoutSeconds: 600 }));
      await waitForResults(lab(), everywhere(lab(), "passed"));

      const mxNode = () => whereAre(lab(), ["mx_ip", "mx_service"]);
      const first = await mxNode();
      const operations = await Operations.watch(lab());
      await sh(lab(), first, `systemctl kill --signal=STOP ${units[1]}`);
      await eventually(`mx to leave ${first}`, async () => (await mxNode()) !== first || undefined, 120);
      assert.deepEqual(await operations.tasks(), [
        ...["stop mx_service", "stop mx_ip"],
        ...["start mx_ip", "start mx_service"],
      ]);

      project.writeProgram(hot);
      succeeded(await project.up(["--skip-preview"]));
      for (const files of Object.values(await installedFiles(lab()))) {
        assert.doesNotMatch(files, /mx/);
        assert.match(files, /resource\.d\/pulumi-pacemaker\/smtp_check$/m);
      }
      const active = await addressNode(lab());
      await sh(lab(), active, `systemctl kill --signal=STOP ${units[0]}`);
      await eventually(
        `smtp_ip to leave ${active}`,
        async () => (await addressNode(lab())) !== active || undefined,
        120,
      );
      succeeded(await project.destroy());
    });
  });
