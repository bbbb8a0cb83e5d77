/** Tests changing a floating address that main.cf refers to. Postfix cannot start on a node that lacks that address. */
import { newCluster } from "../../resources/fakeSsh";
import type { FakeCluster } from "../../pacemaker/transaction/fakeCluster";
import assert from "node:assert/strict";
import test from "node:test";
import { floatingIp, postfixConfiguration, resourceGroup, systemdResource } from "../../support/provider";
import { sessionFor } from "../../support/deployment";

const [old, next] = ["192.0.2.25", "192.0.2.26"];

/** A stack that runs on the one node, whose Postfix says that it works with these. */
async function made(interfaces: string, master = "smtp inet n - y - - smtpd") {
  const { cluster, connection } = newCluster(["node-01"]);
  const [node] = cluster.nodes;
  node!.units.set("postfix", {});
  node!.answer = ([program, ...words]) =>
    program === "/usr/sbin/postconf"
      ? {
          code: 0,
          stderr: "",
          stdout: words.includes("-M") ? `${master}\n` : `inet_interfaces = ${interfaces}\n`,
        }
      : undefined;
  const common = { connection, monitorInterval: "30s", group: "mail" };
  const address = { ...common, resourceId: "ip", ip: old };
  const { outs } = await floatingIp.create(address);
  const service = { ...common, resourceId: "service", unit: "postfix" };
  await systemdResource.create(service);
  const members = ["ip", "service"];
  await resourceGroup.create({ connection, resourceId: "mail", members });
  assert.equal(cluster.runsOn("service"), "node-01");
  const reasonsFor = async (ip: string) => {
    const { failures } = await floatingIp.check(outs, { ...address, ip });
    return failures.map(({ reason }) => reason).join("\n");
  };
  return { cluster, connection, node: node!, reasonsFor };
}

const steps =
  /three steps, .*inet_interfaces = all.*, change the address, then add the new one to the configuration\. Nothing was changed\./;

test("refuses to change the address while main.cf or master.cf refers to it", async () => {
  const named = await made(`127.0.0.1, ${old}`);
  const refusal = await named.reasonsFor(next);
  assert.match(
    refusal,
    /^\[conflict\] ip: service would not start again without 192\.0\.2\.25, because Postfix on node-01 is bound to that address \(inet_interfaces\)\. /,
  );
  assert.match(refusal, steps);

  const bound = await made("all", `${old}:smtp inet n - y - - smtpd`);
  assert.match(
    await bound.reasonsFor(next),
    /on node-01 is bound to that address \(192\.0\.2\.25:smtp in master\.cf\)/,
  );
});

test("allows the change if Postfix cannot be queried", async () => {
  const { node, reasonsFor } = await made("all");
  node.answer = ([program]) =>
    program === "/usr/sbin/postconf" ? { code: 1, stdout: "", stderr: "postconf: fatal: open main.cf" } : undefined;
  assert.equal(await reasonsFor(next), "");
});

test("changes the address if no setting refers to it", async () => {
  const { reasonsFor } = await made("all");
  assert.equal(await reasonsFor(next), "");
});

/** Why main.cf cannot be given this value, while the node has the old address. */
async function whyNot(interfaces: string, declared?: string, hold?: (cluster: FakeCluster) => void): Promise<string> {
  const { cluster, connection, node } = await made("all");
  hold?.(cluster);
  const { stdout: status } = await cluster.run(node, ["/usr/sbin/crm_mon"]);
  const found = [{ addr_info: [{ local: "127.0.0.1" }, { local: old }] }];
  const file = { isUnfinished: false, text: "", sha256: "", mode: "0644" };
  const wordsOf = (argv: readonly string[], isNew: boolean): string => {
    if (argv[0] === "ip") return `Dump was interrupted and may be inconsistent.\n${JSON.stringify(found)}`;
    if (argv[3] === "the folder of Postfix") return "/etc/postfix";
    if (argv.includes("-hx")) return `${isNew ? interfaces : "all"}\nall\n`;
    return "hash";
  };
  node.answer = (_, { stdin } = {}) => {
    const [, text] = /b64decode\("([^"]+)"\)/.exec(stdin ?? "") ?? [];
    if (text === undefined) return undefined;
    const request = JSON.parse(Buffer.from(text, "base64").toString()) as {
      readonly do: string;
      readonly paths: readonly string[];
      readonly reports: readonly (readonly string[])[];
    };
    const isNew = request.do !== "look";
    const answer = {
      node: "node-01",
      hostName: "node-01",
      status,
      files: Object.fromEntries(request.paths.map((path) => [path, file])),
      reports: request.reports.map((argv) => ({ code: 0, words: wordsOf(argv, isNew) })),
      problems: [],
      failed: [],
    };
    return { code: 0, stdout: JSON.stringify(answer), stderr: "" };
  };
  if (declared !== undefined) sessionFor(connection).program.merge({ exclusiveValues: { ip: [old], ip2: [declared] } });
  const { failures } = await postfixConfiguration.check(
    {},
    {
      connection,
      resourceId: "mail_postfix",
      service: "service",
      address: "ip",
      main: { inet_interfaces: interfaces },
    },
  );
  return failures.map(({ reason }) => reason).join("\n");
}

test("refuses a main.cf that lists an address which the node does not have yet", async () => {
  const refusal = await whyNot(`127.0.0.1, ${next}`);
  assert.match(
    refusal,
    /^\[conflict\] mail_postfix: Postfix would fail to restart on node-01, where it is running: inet_interfaces lists 192\.0\.2\.26, which the node does not have\. /,
  );
  assert.match(refusal, steps);
  assert.equal(await whyNot(`127.0.0.1, ${old}`), "");
  // One that the program brings may come first.
  assert.equal(await whyNot(`127.0.0.1, ${next}`, next), "");
  assert.equal(await whyNot("[2001:db8::26]", "2001:DB8:0::26"), "");
});

test("a change that needs a restart is refused before any file is written, while Pacemaker does not manage Postfix", async () => {
  assert.equal(
    await whyNot(old, undefined, (cluster) => (cluster.maintenance = true)),
    `[conflict] mail_postfix: service cannot be stopped, because the cluster is in maintenance mode. Nothing was changed. ` +
      `Run "pcs property set maintenance-mode=false" to let Pacemaker manage it, then run this again.`,
  );
  assert.match(
    await whyNot(old, undefined, (cluster) => cluster.unmanaged.add("service")),
    /because service is unmanaged\. Nothing was changed\. Run "pcs resource manage service" to let Pacemaker manage it/,
  );
});
