/** A next hop refuses the node, and later a recipient. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, makeProject, oneSuite, onEveryNode, succeeded } from "../../../harness/cluster";
import { addressNode, everywhere, freshLabForChecks, handIn, program, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

test(`mail that a next hop refuses because of the node waits, and leaves after the repair (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  const stopHop = () => sh(lab, "node-01", "systemctl stop next-hop 2>/dev/null || :");
  t.after(stopHop);
  const startHop = async (options: string): Promise<void> => {
    await stopHop();
    await sh(lab, "node-01", `systemd-run --collect --unit next-hop smtp-sink -u nobody ${options} :2525 20`);
    await eventually(
      "the next hop to listen",
      async () => (await sh(lab, "node-01", "ss -Hltn sport 2525")) || undefined,
    );
  };
  // Only the nodes know the next hop, and only by a table.
  await onEveryNode(
    lab,
    `echo 'dest.test smtp:[node-01]:2525' >/etc/postfix/routes
    postconf -e transport_maps=texthash:/etc/postfix/routes smtp_host_lookup=native`,
  );
  const inputs = { postfix: { main: { myhostname: "mail.example.org" } } };
  const project = await makeProject(t, lab, { program: program(inputs) });
  const preview = succeeded(await project.preview());
  assert.match(preview.stdout, /it adds smtp_delivery_status_filter = .*so that mail stays queued/);
  succeeded(await project.up());
  const node = await addressNode(lab);
  const outcomes = (status: string, count: number) =>
    eventually(`${count} messages with the status ${status}`, async () => {
      const log = await sh(lab, node, "journalctl -b -o cat -t postfix/smtp");
      return log.split(`status=${status} `).length > count ? log : undefined;
    });

  await startHop("-f RCPT -B '554 5.7.1 Relay access denied'");
  for (let sent = 0; sent < 10; sent++) await handIn(lab, node, "someone@dest.test");
  assert.doesNotMatch(await outcomes("deferred", 10), /status=bounced/);
  await startHop("");
  await sh(lab, node, "postqueue -f");
  await outcomes("sent", 10);

  await startHop("-f RCPT -B '550 No such user'");
  await handIn(lab, node, "nobody@dest.test");
  assert.match(await outcomes("bounced", 1), /to=<nobody@dest.test>.* status=bounced /);
  succeeded(await project.up(["--refresh", "--expect-no-changes"]));

  await t.test("a filter of the user's own takes the place of the added ones", async () => {
    const main = { ...inputs.postfix.main, default_delivery_status_filter: "" };
    project.writeProgram(program({ ...inputs, postfix: { main } }));
    succeeded(await project.up());
    const filters = await onEveryNode(lab, "postconf -n | grep -c status_filter");
    assert.deepEqual(filters, everywhere(lab, "1\n"));
  });
});
