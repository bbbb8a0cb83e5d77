import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { createServer, type AddressInfo, type Socket } from "node:net";
import test from "node:test";
import { run as runCommand } from "../../../provider/src/cli/run";
import { performDrill } from "../../../provider/src/cli/drill/run";
import { findDrillTarget } from "../../../provider/src/cli/drill/target";
import type { DrillKind } from "../../../provider/src/cli/drill/report";
import { sessionFor } from "../../support/deployment";

/** A mail service that greets, on loopback. */
async function greeting(t: test.TestContext): Promise<number> {
  const open = new Set<Socket>();
  const server = createServer((socket) => {
    open.add(socket);
    socket.on("error", () => undefined);
    socket.write("220 mail.example.org ESMTP\r\n");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** How a cluster of two or three counts its votes, and what it does without a quorum. */
interface Quorum {
  readonly nodes: number;
  readonly policy?: string;
  /** What else is done to the cluster before, with fencing on. */
  readonly fenced?: string;
  /** Another service, which runs on the first node and can run on no other. */
  readonly besides?: string;
  /** The on-fail of all operations that have none. */
  readonly onFail?: string;
  /** Further pcs commands that set the cluster up. */
  readonly edits?: readonly string[];
  /** The drop-ins that systemd has loaded for the unit. */
  readonly dropIns?: string;
}

/** As Debian 12 has postfix.service. */
const wrapper =
  "Id=postfix.service\nLoadState=loaded\nActiveState=active\nType=oneshot\nRemainAfterExit=yes\nWants=postfix@-.service\nExecStart={ path=/bin/true ; argv[]=/bin/true }\n";
let isWrapped = false;

/** A stack on the first node, and a drill that is interrupted as soon as it has begun: the faults that it makes. */
async function setting(
  t: test.TestContext,
  { nodes, policy, fenced, besides, onFail, edits = [], dropIns = "" }: Quorum,
) {
  const names = ["node-01", "node-02", "node-03"].slice(0, nodes);
  const { cluster, connection } = newCluster(names);
  cluster.edit(
    "resource create smtp_ip ocf:heartbeat:IPaddr2 ip=127.0.0.1",
    "resource create smtp_service systemd:postfix op monitor interval=5s",
    "resource group add smtp-stack smtp_ip smtp_service",
  );
  for (const edit of edits) cluster.edit(edit);
  if (fenced !== undefined) cluster.edit(fenced);
  if (besides !== undefined) cluster.edit(`resource create ${besides} systemd:cron`);
  const elsewhere = ["smtp_ip", "smtp_service"].map(
    (id) => `<resource id="${id}" role="Started"><node name="node-02"/></resource>`,
  );
  if (besides !== undefined) elsewhere.push(`<resource id="${besides}" role="Stopped"/>`);
  const votes = names.map((name, index) => ` ${index + 1}   1 ${name}\n`);
  const answers: Record<string, string> = {
    "/bin/sh": `<pacemaker-result><revised_cluster_status><resources>${elsewhere.join("")}</resources></revised_cluster_status></pacemaker-result>`,
    "/usr/sbin/corosync-quorumtool": `Total votes: ${nodes}\nQuorum: ${nodes - 1}\n${votes.join("")}`,
  };
  const faults: string[] = [];
  for (const node of cluster.nodes)
    node.answer = async (argv, options) => {
      const [program = ""] = argv;
      if (options.stdin?.includes("systemd-run")) faults.push(options.stdin);
      if (program.endsWith("cibadmin") && onFail !== undefined) {
        const { stdout } = await cluster.run(node, argv);
        const defaults = `<op_defaults><meta_attributes id="d"><nvpair id="d-1" name="on-fail" value="${onFail}"/></meta_attributes></op_defaults>`;
        const text = stdout.replace("</configuration>", `${defaults}$&`);
        return { code: 0, stdout: text, stderr: "" };
      }
      if (program.endsWith("crm_mon") && policy !== undefined) {
        const { stdout } = await cluster.run(node, argv);
        const option = `<cluster_options no-quorum-policy="${policy}"`;
        const text = stdout
          .replace("<cluster_options", option)
          .replace(/(<resource id="db"[^]*?<node name=")[^"]*/, "$1node-01")
          .replace('"false"', fenced === undefined ? '"false"' : '"true"');
        return { code: 0, stdout: text, stderr: "" };
      }
      if (options.stdin?.includes("RemainAfterExit") && isWrapped) return { code: 0, stdout: wrapper, stderr: "" };
      if (options.stdin?.includes("DropInPaths")) return { code: 0, stdout: dropIns, stderr: "" };
      if (options.stdin?.includes("on_fail_of_report"))
        return { code: 0, stdout: onFail === undefined ? "no\n" : "yes\n", stderr: "" };
      const stdout = answers[program];
      return stdout === undefined ? undefined : { code: 0, stdout, stderr: "" };
    };
  const port = await greeting(t);
  const run = (kind: DrillKind, options: object = {}) =>
    performDrill(sessionFor(connection), {
      kind,
      port,
      greets: true,
      seconds: 10,
      ...options,
      tell: () => undefined,
      signal: AbortSignal.abort(),
    });
  return { faults, run };
}

test("injects no fault if the drill is interrupted first", async (t) => {
  const { faults, run } = await setting(t, { nodes: 3, policy: "stop" });
  for (const kind of ["standby", "cut"] as const)
    await assert.rejects(run(kind), /smtp-stack: the drill was interrupted/);
  assert.deepEqual(faults, []);
});

test("refuses to cut off a node that would keep running the stack while isolated", async (t) => {
  for (const quorum of [{ nodes: 2 }, { nodes: 3, policy: "ignore" }, { nodes: 3, policy: "freeze" }]) {
    const { run } = await setting(t, quorum);
    await assert.rejects(
      run("cut"),
      /cannot run the drill "cut": node-01 would keep running its resources while isolated, so the stack would run twice/,
    );
    await assert.rejects(run("stop-node"), /the drill was interrupted/);
  }
});

test("refuses to kill or hang a service behind a wrapper unit", async (t) => {
  t.after(() => (isWrapped = false));
  isWrapped = true;
  const { faults, run } = await setting(t, { nodes: 3, policy: "stop" });
  await assert.rejects(run("kill"), /only a wrapper unit/);
  await assert.rejects(
    run("hang", { allowsUncheckedHang: true }),
    /only a wrapper unit: it has no process that could hang/,
  );
  assert.deepEqual(faults, []);
});

test("refuses to kill a service whose failure would fence the node", async (t) => {
  const { run } = await setting(t, {
    nodes: 3,
    policy: "stop",
    fenced: "resource update smtp_service op monitor interval=5s on-fail=fence",
  });
  await assert.rejects(run("kill"), /on-fail=fence: that would power node-01/);
});

test("refuses to kill a service whose failure no monitor would detect in time", async (t) => {
  const longInterval = await setting(t, {
    nodes: 3,
    policy: "stop",
    fenced: "resource update smtp_service op monitor interval=10min",
  });
  await assert.rejects(longInterval.run("kill"), /runs every 600 s: set --seconds to more/);
  const never = await setting(t, {
    nodes: 3,
    policy: "stop",
    fenced: "resource update smtp_service op monitor interval=0s",
  });
  await assert.rejects(never.run("kill"), /has no enabled monitor/);
  assert.deepEqual([...longInterval.faults, ...never.faults], []);
});

const healthCheck = [
  "resource create check ocf:pulumi-pacemaker:check service=smtp_service timeout=3 failures=3 op monitor interval=5s",
  "resource clone check",
];

test("refuses a hang without a health check unless --seconds is given", async (t) => {
  const { run } = await setting(t, { nodes: 3 });
  await assert.rejects(run("hang"), {
    message:
      'smtp-stack: cannot run the drill "hang": smtp_service has no health check, so nothing would fail over, and clients would get no ' +
      "answer for 10 s. Set healthCheck on the SmtpStack. To run the drill anyway, set the duration of the hang with --seconds. Nothing was done.",
  });
  await assert.rejects(run("hang", { allowsUncheckedHang: true }), /the drill was interrupted/);
  const disabled = await setting(t, {
    nodes: 3,
    edits: [...healthCheck, "resource meta check-clone target-role=Stopped"],
  });
  await assert.rejects(
    disabled.run("hang"),
    /the health check check is not running on node-01, so nothing would fail over/,
  );
});

test("a hang is refused if the check cannot notice it in time, or the stop of the hung service would time out", async (t) => {
  const { run } = await setting(t, { nodes: 3, edits: healthCheck });
  await assert.rejects(run("hang"), /needs up to 14 s to detect a hang/);
  await assert.rejects(run("hang", { seconds: 60 }), /was interrupted/);
  const shortLimit = await setting(t, {
    nodes: 3,
    edits: [...healthCheck, "resource update smtp_service op stop timeout=5s"],
  });
  await assert.rejects(
    shortLimit.run("hang", { seconds: 60 }),
    /the stop of smtp_service times out after 5 s, .* Set timeouts.stop to 10 s or more/,
  );
});

test("where systemd reports crashes, a kill does not depend on the monitor's interval", async (t) => {
  const { run } = await setting(t, {
    nodes: 3,
    edits: ["resource update smtp_service op monitor interval=10min"],
    dropIns: "/etc/systemd/system/postfix.service.d/pulumi-pacemaker-smtp_service.conf\n",
  });
  await assert.rejects(run("kill"), /the drill was interrupted/);
});

test("a hang is refused for a client that waits for no greeting", async () => {
  let errorOutput = "";
  const code = await runCommand(["drill", "--kind", "hang", "--no-greeting"], {
    out: assert.fail,
    err: (text) => (errorOutput += text),
  });
  assert.equal(code, 2);
  assert.match(errorOutput, /a hung service still accepts connections/);
});

test("refuses a kill if on-fail=fence is an operation default, and stop-node if shutdown-lock is set", async (t) => {
  const all = { nodes: 3, policy: "stop" };
  const fatal = await setting(t, {
    ...all,
    onFail: "fence",
    fenced: "resource update smtp_service op monitor interval=5s",
  });
  await assert.rejects(fatal.run("kill"), /on-fail=fence: that would power/);
  const locked = await setting(t, { ...all, fenced: "property set shutdown-lock=true" });
  await assert.rejects(locked.run("stop-node"), /shutdown-lock is true/);
});

test("refuses a kill whose report may fence the node, or is left to a slow monitor", async (t) => {
  const dropIns = "/etc/systemd/system/postfix.service.d/pulumi-pacemaker-smtp_service.conf";
  for (const [interval, reason] of [
    ["5s", /\(the operation asyncmon\) has on-fail=fence/],
    ["10min", /runs every 600 s/],
  ] as const) {
    const fenced = `resource update smtp_service op monitor interval=${interval} on-fail=restart`;
    const { run } = await setting(t, { nodes: 3, policy: "stop", onFail: "fence", dropIns, fenced });
    await assert.rejects(run("kill"), reason);
  }
});

test("refuses to evacuate a node that runs another resource which cannot run elsewhere", async (t) => {
  const { run } = await setting(t, { nodes: 3, policy: "stop", besides: "db" });
  for (const kind of ["standby", "stop-node", "cut"] as const)
    await assert.rejects(run(kind), /db runs on node-01 too, .* would not run without that node/);
  await assert.rejects(run("kill"), /the drill was interrupted/);
});

test("selects Postfix as the service, even if a milter starts after it", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit(
    "resource create smtp_ip ocf:heartbeat:IPaddr2 ip=127.0.0.1",
    "resource create smtp_service systemd:postfix",
    "resource create milter systemd:opendkim",
    "resource group add smtp-stack smtp_ip smtp_service milter",
  );
  const { target } = await findDrillTarget(sessionFor(connection), undefined);
  assert.equal(target.service, "smtp_service");
  assert.equal(target.instance, "-");
});
