/** The port rules and the logout of a removed node, on machines in memory. tests/cluster/formation has the real ones. */
import { formedCluster } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { machineScript } from "../../../provider/src/machines/setup/scripts";
import { pendingMembership } from "../../../provider/src/common/connection";
import { convergeCluster } from "../../../provider/src/machines/formation/converge";
import { destroyCluster } from "../../../provider/src/machines/formation/destroy";
import { prepareChange } from "../../../provider/src/machines/formation/prepare";
import { refreshCluster } from "../../../provider/src/machines/formation/refresh";
import { describeSafeguards, portsClosedByRules } from "../../../provider/src/machines/formation/safeguards";
import { surveyCluster, type ClusterRequest } from "../../../provider/src/machines/formation/survey";
import { cluster as clusterType, toOutputs } from "../../../provider/src/machines/cluster/handlers";
import { clusterSchema } from "../../../provider/src/machines/cluster/schema";
import { resourcesOf } from "../../cluster/life/golden";

type Formed = ReturnType<typeof formedCluster>;

const planOf = async (request: ClusterRequest) =>
  (await prepareChange(await surveyCluster(request))).firewalls.safeguards;

const admittedOn = ({ machines }: Formed) =>
  machines.map(({ portRules }) => portRules?.match(/192\.0\.2\.\d+/g)?.map((address) => Number(address.at(-1))));

function withoutRules(count = 2): Formed {
  const formed = formedCluster(count);
  for (const machine of formed.machines) machine.portRules = undefined;
  return formed;
}

/** Calls `look` before each command of the machine with this index. */
function beforeCommands({ cluster }: Formed, index: number, look: (argv: readonly string[]) => void): void {
  const node = cluster.nodes[index]!;
  const answer = node.answer!;
  node.answer = (argv, options) => {
    look(argv);
    return answer(argv, options);
  };
}

describe("a cluster that was formed without the rules", () => {
  test("needs an update, unless it was adopted", () => {
    const { outputs } = resourcesOf({ name: "format-3" }).find(({ type }) => type.endsWith(":Cluster"))!;
    assert.equal(clusterType.isUnfinished!(outputs as never), true);
    assert.equal(clusterType.isUnfinished!({ ...outputs, isCreated: false } as never), false);
  });

  test("is told of them by the preview and by a refresh", async () => {
    const { request, declaring } = withoutRules();
    assert.deepEqual(describeSafeguards(await planOf(request)), [
      `close 2224/tcp, 5405/udp, 9664/tcp on 192.0.2.11, 192.0.2.12 to all but the nodes ("allowFrom" admits others, such as a monitoring host)`,
      "keep needrestart from restarting the cluster's services on 192.0.2.11, 192.0.2.12",
    ]);
    const { drift } = (await refreshCluster(declaring({ startOnBoot: false })))!;
    assert.deepEqual(drift?.["node-02"], [
      "the rules that close the cluster's ports are not in force",
      "needrestart's exclusions are missing",
    ]);
  });

  test("gets them in one update, which restarts nothing", async () => {
    const formed = withoutRules();
    const record = await convergeCluster(formed.request);
    assert.deepEqual(admittedOn(formed).slice(0, 3), [[1, 2], [1, 2], undefined]);
    assert.doesNotMatch(formed.actions.map(({ action }) => action).join("\n"), /^(stop|restart|reload|start) /m);
    assert.equal(clusterType.isUnfinished!(toOutputs(formed.request.spec, record) as never), false);
    assert.deepEqual(describeSafeguards(await planOf(formed.request)), []);
  });

  test("goes on with a warning if a kernel lacks nftables", async () => {
    const formed = withoutRules();
    formed.machines[1]!.hasNftables = false;
    await convergeCluster(formed.request);
    assert.equal(formed.messages.filter((text) => text.includes("192.0.2.12 cannot close the cluster's")).length, 1);
  });
});

test("an adopted cluster gets no rules, and has no drift for that", async () => {
  const formed = withoutRules();
  for (const machine of formed.machines) machine.hasOwner = false;
  const request = { ...formed.declaring({ startOnBoot: false }), record: undefined };
  const record = await convergeCluster(request);
  assert.deepEqual(admittedOn(formed).slice(0, 2), [undefined, undefined]);
  assert.equal((await refreshCluster({ ...request, record }))!.drift, undefined);
});

test("a new node is admitted, and has its own rules, before its daemons start", async () => {
  const formed = formedCluster(2);
  formed.cluster.nodes.splice(3);
  const request = formed.declaring({ connection: formed.on(1, 2, 3) });
  assert.deepEqual(
    new Set(portsClosedByRules(await planOf(request)).map(({ node }) => node)),
    new Set(["node-01", "node-02"]),
  );
  let atStart: unknown;
  beforeCommands(formed, 2, (argv) => void (argv.includes("configure") && (atStart = admittedOn(formed).slice(0, 3))));
  await convergeCluster(request);
  assert.deepEqual(atStart, Array(3).fill([1, 2, 3]));
});

test("a new address and a new port are admitted beside the former ones, until corosync has restarted", async () => {
  const formed = formedCluster(2);
  const [first, second] = formed.machines;
  second!.addresses.push("192.0.2.19");
  let atRestart = "";
  beforeCommands(formed, 0, (argv) => void (argv.includes("stop") && (atRestart = first!.portRules!)));
  await convergeCluster(
    formed.declaring({
      nodes: [{ host: "192.0.2.12", addresses: ["192.0.2.19"] }],
      transport: { links: [{ mcastport: 6000 }] },
    }),
  );
  assert.match(atRestart, /\{ 5405, 6000 \}[^]*\{ 192.0.2.11, 192.0.2.12, 192.0.2.19 \}/);
  assert.match(first!.portRules!, /\{ 6000 \}[^]*\{ 192.0.2.11, 192.0.2.19 \}/);
});

test("the address from which a node reaches the others is admitted too, and the port of ssh is never closed", async () => {
  const formed = formedCluster(2);
  const [node] = formed.cluster.nodes;
  const answer = node!.answer!;
  const stdout = "route 192.0.2.12 192.0.2.12 192.0.2.12 dev eth0 src 192.0.2.7\n";
  node!.answer = (argv, options) =>
    argv[2] === machineScript("firewall.sh") && argv[4] === "routes"
      ? { code: 0, stdout, stderr: "" }
      : answer(argv, options);
  const { after } = (await planOf(formed.declaring({ connection: { ...formed.on(1, 2), port: 9664 } })))!;
  assert.ok(after.nodeAddresses.includes("192.0.2.7"));
  assert.deepEqual(after.tcpPorts, [2224]);
});

describe("a removed node", () => {
  /** Pacemaker has forgotten the third node by the time that it is asked. */
  function removingThird(): [Formed, ClusterRequest] {
    const formed = formedCluster(3);
    formed.cluster.nodes.splice(3);
    const stdout = "<r><cluster_status/><actions/><revised_cluster_status><resources/></revised_cluster_status></r>";
    for (const node of formed.cluster.nodes) {
      const answer = node.answer!;
      node.answer = (argv, options) => {
        if (argv.includes("reload")) formed.cluster.nodes.splice(2);
        return argv[0]!.endsWith("crm_simulate") ? { code: 0, stdout, stderr: "" } : answer(argv, options);
      };
    }
    return [formed, formed.declaring({ connection: formed.on(1, 2) })];
  }

  test("is shut out and logged out, and loses its own rules", async () => {
    const [formed, request] = removingThird();
    await convergeCluster(request);
    assert.deepEqual(admittedOn(formed).slice(0, 3), [[1, 2], [1, 2], undefined]);
    const [first, second, third] = formed.machines.map(({ renewals }) => renewals[0]);
    assert.deepEqual(
      [first?.removed, Object.keys(first!.tokens).sort(), third],
      [["node-03"], ["node-01", "node-02"], undefined],
    );
    assert.deepEqual(second, { ...first, node: "node-02" });
  });

  test("is logged out of a member that was down at the removal, when that is back", async () => {
    const formed = formedCluster(3);
    formed.cluster.nodes.splice(3);
    formed.machines[2]!.conf = formed.conf.withNode("node-04", ["192.0.2.14"]).text;
    await convergeCluster(formed.request);
    for (const { renewals } of formed.machines.slice(0, 3)) assert.deepEqual(renewals[0]?.removed, ["node-04"]);
  });

  test("is the only reason for new tokens", async () => {
    const formed = formedCluster(2);
    await convergeCluster(formed.declaring({ totem: { token: 5000 } }));
    assert.deepEqual(
      formed.machines.flatMap(({ renewals }) => renewals),
      [],
    );
  });
});

test("a destroy removes the rules", async () => {
  const formed = formedCluster(2);
  await destroyCluster(formed.request);
  assert.deepEqual(admittedOn(formed).slice(0, 2), [undefined, undefined]);
});

test("allowFrom takes addresses and networks, and nothing that nft would read as more", () => {
  const accepts = (sender: object): boolean =>
    clusterSchema.safeParse({
      resourceId: "mail",
      connection: { hosts: ["192.0.2.11"], membershipId: pendingMembership },
      allowFrom: [sender],
    }).success;
  for (const address of ["192.0.2.15", "0.0.0.0/0", "2001:db8::/64"])
    assert.ok(accepts({ address, ports: [9664] }), address);
  for (const address of ["monitor", "192.0.2.0/33", "fe80::1%eth0", "192.0.2.15 accept", "192.0.2.15\n", ""])
    assert.ok(!accepts({ address }), address);
  for (const ports of [[], [0], [65_536], ["9664"]]) assert.ok(!accepts({ address: "192.0.2.15", ports }));
});
