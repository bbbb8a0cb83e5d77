/** examples/mail-gateway in hot standby. `npm run soak -- gateway` runs it through failovers, also in cold standby. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { execOnNode, type Lab } from "../../../lab";
import { traceOf } from "../../../harness/mail/headers";
import { eventually, onEveryNode, onNode, servesHot } from "../../../harness/cluster";
import { exampleLife } from "../../../harness/examples/life";
import { backendPort, login, mailGatewaySettings } from "../../../harness/examples/mailGatewaySettings";

/** A reset of the lab does not restore these files. */
async function restoreFilesAfterwards(t: TestContext, lab: Lab): Promise<void> {
  const paths = "etc/opendkim.conf etc/dkimkeys etc/dovecot etc/amavis";
  const archive = "/var/tmp/mail-gateway.tar";
  await onEveryNode(lab, `cd /; tar -cf ${archive} ${paths}`);
  t.after(() => onEveryNode(lab, `cd /; rm -r ${paths}; tar -xf ${archive}; rm ${archive}`));
}

/** Runs Postfix's smtp-sink as the backend. Returns a function that reads the messages which it has received. */
async function startBackend(t: TestContext, lab: Lab): Promise<() => Promise<string[]>> {
  const { name, address } = lab.nodes[0]!;
  await onNode(
    lab,
    name,
    "systemd-run",
    "--unit=backend",
    "--collect",
    "--uid=postfix",
    "--property=RuntimeDirectory=backend",
    "/usr/sbin/smtp-sink",
    "-D",
    "/run/backend/mail",
    `${address}:${backendPort}`,
    "10",
  );
  t.after(() => onNode(lab, name, "systemctl", "stop", "backend"));
  return async () => (await onNode(lab, name, "cat", "/run/backend/mail")).split(/^(?=X-Client-Addr:)/m);
}

export async function testMailGateway(t: TestContext, lab: Lab): Promise<void> {
  await restoreFilesAfterwards(t, lab);
  const received = await startBackend(t, lab);
  await exampleLife(t, lab, {
    ...mailGatewaySettings(lab, { standby: "hot" }),
    remarks: ["no-fencing cluster"],
    watched: [],
    whileUp: async () => {
      const active = await servesHot(lab);
      const client = lab.nodes.find(({ name }) => name !== active)!.name;
      const send = async (id: string, to: string, ...options: string[]): Promise<string> => {
        const message = ["--from", login.user, "--to", to, "--header", `Message-Id: <${id}@test>`];
        const argv = ["swaks", "--server", lab.floatingAddress, "--tls", ...message, ...options];
        return (await execOnNode(lab, client, argv, { timeoutMs: 60_000 })).stdout;
      };
      const submission = ["--port", "587"];
      const auth = [...submission, "--auth", "PLAIN", "--auth-user", login.user, "--auth-password"];

      assert.match(await send("submitted", login.user, ...auth, login.password), /250 .* queued/);
      assert.match(await send("incoming", login.user), /250 .* queued/);
      assert.match(await send("refused", login.user, ...auth, "wrong"), /535 5\.7\.8/);
      assert.match(await send("refused", login.user, ...submission), /554 5\.7\.1/);
      assert.match(await send("refused", "bob@example.net"), /554 .* Relay access denied/);
      assert.match(await send("refused", "bob@example.org"), /550 .* User unknown/);

      const arrived = async (id: string) => {
        const { isFiltered, isSigned } = await eventually(`the ${id} message at the backend`, async () =>
          (await received()).map(traceOf).find((trace) => trace?.messageId === `<${id}@test>`),
        );
        return { isFiltered, isSigned };
      };
      assert.deepEqual(await arrived("submitted"), { isFiltered: true, isSigned: true });
      assert.deepEqual(await arrived("incoming"), { isFiltered: true, isSigned: false });
    },
  });
}
