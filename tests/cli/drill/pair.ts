/** Two nodes in memory with a quorum device and watchdogs. The address is on node-02, and is served on loopback. */
import { createServer, type AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { run } from "../../../provider/src/cli/run";
import type { Pool } from "../../../provider/src/ssh/pool";
import { quorumtoolOn } from "../../support/quorumtool";
import { FakeCluster } from "../../pacemaker/transaction/fakeCluster";

const names = ["node-01", "node-02"];

const cib = `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config><cluster_property_set id="o">
  <nvpair id="o-1" name="have-watchdog" value="true"/><nvpair id="o-2" name="stonith-watchdog-timeout" value="10s"/>
  </cluster_property_set></crm_config><nodes><node id="1" uname="node-01"/><node id="2" uname="node-02"/></nodes>
  <resources><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-o">
  <nvpair id="ip-1" name="ip" value="127.0.0.1"/></instance_attributes></primitive></resources>
  <constraints/></configuration><status/></cib>`;

const addressOn = (node: string): string =>
  `<resources><resource id="ip" role="Started" active="true"><node name="${node}"/></resource></resources>`;

type Action = "fence" | "inject" | "revert" | "rejoin";

export async function startPair(t: TestContext) {
  const cluster = new FakeCluster(names);
  const pair = {
    cluster,
    activeNode: "node-02",
    /** The nodes that have the address besides the active one. */
    otherHolders: [] as string[],
    deviceVoters: names,
    /** By node: the node that it counts as offline. */
    missed: {} as Record<string, string>,
    /** The nodes whose boot id has changed. */
    restarted: [] as string[],
    /** How many of the next connections are closed without a greeting. */
    drops: 0,
    /** What a drill has done to the nodes. */
    actions: [] as Action[],
    on: {} as Partial<Record<Action, () => void>>,
    drill,
  };
  const ok = (stdout = "") => ({ code: 0, stdout, stderr: "" });
  const act = (action: Action) => {
    pair.actions.push(action);
    pair.on[action]?.();
    return ok();
  };
  for (const node of cluster.nodes)
    node.answer = async (argv, { stdin = "" }) => {
      const line = argv.join(" ");
      if (argv.includes("--reboot")) return act("fence");
      if (stdin.includes("systemd-run")) return act("inject");
      if (stdin.includes(">&9")) return act("revert");
      if (stdin.includes("is-enabled --quiet pacemaker")) return act("rejoin");
      if (argv.includes("--list")) return ok("<r><list/></r>");
      if (line.includes("boot_id")) return ok(pair.restarted.includes(node.name) ? "second" : "first");
      if (line.includes("quorumtool"))
        return ok(quorumtoolOn(node.name, { members: names, deviceVoters: pair.deviceVoters }));
      if (argv[0]!.endsWith("cibadmin")) return ok(cib);
      if (argv[0]!.endsWith("crm_mon")) {
        const { stdout } = await cluster.run(node, argv);
        return ok(
          stdout
            .replace('stonith-enabled="false"', 'stonith-enabled="true"')
            .replace(`${pair.missed[node.name]}" online="true"`, `${pair.missed[node.name]}" online="false"`)
            .replace(/<resources>.*<\/resources>/s, addressOn(pair.activeNode)),
        );
      }
      const [, standby] = /crm_attribute --node (\S+) --name standby/.exec(line) ?? [];
      const successor = names.find((name) => name !== standby)!;
      if (standby) return ok(`<r><revised_cluster_status>${addressOn(successor)}</revised_cluster_status></r>`);
      if (line.includes("uname -n")) {
        const hasAddress = [pair.activeNode, ...pair.otherHolders].includes(node.name);
        const link = { ifname: "eth0", addr_info: hasAddress ? [{ local: "127.0.0.1", prefixlen: 8 }] : [] };
        return ok(`${node.name}\n${JSON.stringify([link])}`);
      }
      return argv[0] === "/bin/sh" ? ok() : undefined;
    };

  const server = createServer((socket) => {
    socket.on("error", () => undefined).resume();
    if (pair.drops === 0) return void socket.end("220 ready\r\n");
    pair.drops -= 1;
    socket.destroy();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());

  /** Runs the command with the hosts in the order of `cluster.nodes`. */
  async function drill(...args: string[]) {
    const { port } = server.address() as AddressInfo;
    const hosts = cluster.nodes.flatMap(({ address }) => ["--host", address]);
    const printed = { stdout: "", stderr: "" };
    const output = {
      out: (text: string) => void (printed.stdout += text),
      err: (text: string) => void (printed.stderr += text),
    };
    const pool = { openHost: cluster.open, readInSessions: () => undefined } as Partial<Pool> as Pool;
    const argv = ["drill", ...hosts, "--client-port", String(port), "--seconds", "10", ...args];
    const code = await run(argv, output, pool);
    return { code, ...printed };
  }
  return pair;
}
