/** What the drill "fence" refuses, and what it asks of Pacemaker. The node to fence is node-01. */
import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import test from "node:test";
import { performDrill } from "../../../provider/src/cli/drill/run";
import { sessionFor } from "../../support/deployment";

interface Device {
  /** One of the fixtures' agents, or "offonly", which has no action "reboot". */
  readonly agent?: string;
  readonly options?: Record<string, string>;
  /** The nodes that may run it. */
  readonly on?: readonly string[];
  readonly isDown?: boolean;
}

interface Fencing {
  readonly devices?: Record<string, Device>;
  readonly levels?: readonly string[];
  readonly properties?: Record<string, string>;
  readonly isUnclean?: boolean;
}

const names = ["node-01", "node-02", "node-03"];

const pairs = (id: string, values: Record<string, string>): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("");

function cibOf({ devices = {}, levels = [], properties = {} }: Fencing): string {
  const primitives = Object.entries(devices).map(
    ([id, { agent = "apc_snmp", options }]) =>
      `<primitive id="${id}" class="stonith" type="fence_${agent}"><instance_attributes id="${id}-o">` +
      `${pairs(id, { ip: `${id}.example`, pcmk_host_list: "node-01", ...options })}</instance_attributes></primitive>`,
  );
  const topology = levels.map(
    (ids, at) => `<fencing-level id="l${at}" target="node-01" index="${at + 1}" devices="${ids}"/>`,
  );
  return `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration>
    <crm_config><cluster_property_set id="cib-bootstrap-options">${pairs("p", properties)}</cluster_property_set></crm_config>
    <nodes>${names.map((name, at) => `<node id="${at + 1}" uname="${name}"/>`).join("")}</nodes>
    <resources><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="ip-o">${pairs("ip", { ip: "127.0.0.1" })}</instance_attributes></primitive>${primitives.join("")}</resources>
    <constraints/><fencing-topology>${topology.join("")}</fencing-topology></configuration><status/></cib>`;
}

function metadataOf(agent: string): string {
  if (agent === "fence_offonly") return metadataOf("fence_apc_snmp").replace('<action name="reboot" />', "");
  return readFileSync(join(__dirname, `../../machines/fencing/fixtures/${agent}.xml`), "utf8");
}

const addressOn = (node: string): string =>
  `<resources><resource id="ip" role="Started" active="true"><node name="${node}"/></resource></resources>`;

/** Returns the reason of the refusal, or else the command that requests the fencing. */
async function drill(t: test.TestContext, fencing: Fencing): Promise<string> {
  const { cluster, connection } = newCluster(names);
  const devices = Object.entries(fencing.devices ?? {});
  let request: string | undefined;
  for (const [at, node] of cluster.nodes.entries())
    node.answer = async (argv, { stdin = "" }) => {
      const ok = (stdout: string) => ({ code: 0, stdout, stderr: "" });
      const line = argv.join(" ");
      if (argv.includes("--reboot")) {
        request = line;
        return { code: 1, stdout: "", stderr: "" };
      }
      if (argv.includes("--list")) {
        const offered = devices.filter(([, { on = names }]) => on.includes(names[at]!));
        return ok(`<r><list>${offered.map(([id]) => `<item name="device">${id}</item>`).join("")}</list></r>`);
      }
      if (argv.includes("--show-metadata")) return ok(metadataOf(argv.at(-1)!.replace("stonith:", "")));
      if (stdin.includes("/usr/sbin/fence_")) {
        const isDown = devices.some(([id, one]) => one.isDown && stdin.includes(`ip=${id}.example`));
        return ok(JSON.stringify({ code: isDown ? 1 : 0, output: "", isRoot: true }));
      }
      if (argv[0]!.endsWith("cibadmin")) return ok(cibOf(fencing));
      if (argv[0]!.endsWith("crm_mon")) {
        const { stdout } = await cluster.run(node, argv);
        return ok(
          stdout
            .replace(/stonith-enabled="false"/, 'stonith-enabled="true"')
            .replace('<node name="node-03"', `$& unclean="${fencing.isUnclean === true}"`)
            .replace(/<resources\/>|<resources>.*<\/resources>/s, addressOn("node-01")),
        );
      }
      if (line.includes("crm_simulate"))
        return ok(`<r><revised_cluster_status>${addressOn("node-02")}</revised_cluster_status></r>`);
      if (line.includes("quorumtool"))
        return ok(`Total votes: 3\nQuorum: 2\n${names.map((name, id) => ` ${id + 1}   1 ${name}\n`).join("")}`);
      return line.includes("boot_id") || line.includes("uname -n") || stdin.includes("corosync-cmapctl")
        ? ok("1")
        : undefined;
    };
  const server = createServer((socket) => socket.on("error", () => undefined).end("220 ready\r\n"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const options = { port, greets: true, seconds: 10, tell: () => undefined, signal: new AbortController().signal };
  const message = await performDrill(sessionFor(connection), { kind: "fence", ...options }).then(
    () => "no error",
    (error: Error) => error.message,
  );
  return request ?? message;
}

const reboots = /^\/usr\/sbin\/stonith_admin --reboot node-01/;
const watchdog = { "have-watchdog": "true", "stonith-watchdog-timeout": "10s" };
const down = { isDown: true };
const onTarget = { on: ["node-01"] };
const rebootsOff = { options: { pcmk_reboot_action: "off" } };

const cases: [string, Fencing, RegExp][] = [
  ["allows the default of stonith-timeout", { devices: { a: {} } }, /--reboot node-01 --timeout 60$/],
  [
    "allows the cluster's stonith-timeout",
    { devices: { a: {} }, properties: { "stonith-timeout": "5min" } },
    /--timeout 300$/,
  ],
  ["refuses a device that only the node itself may use", { devices: { a: onTarget } }, /node-01 would fence itself/],
  ["refuses such a device beside a watchdog", { devices: { a: onTarget }, properties: watchdog }, /would fence itself/],
  [
    "refuses such a device in a level before one that works",
    { devices: { a: onTarget, b: {} }, levels: ["a", "b"] },
    /would fence itself/,
  ],
  ["accepts such a device if another node has one too", { devices: { a: onTarget, b: {} } }, reboots],
  [
    "refuses a level of which one device fails",
    { devices: { a: {}, b: down }, levels: ["a,b"] },
    /could leave the others off: .*no power status/,
  ],
  [
    "refuses that level before one that works",
    { devices: { a: {}, b: down, c: {} }, levels: ["a,b", "c"] },
    /could leave the others off/,
  ],
  [
    "refuses a level with a missing device",
    { devices: { a: {} }, levels: ["a,b"] },
    /could leave the others off: b is missing/,
  ],
  [
    "refuses a level that waits for a crash after a switch",
    { devices: { a: {}, b: { agent: "kdump" } }, levels: ["a,b"] },
    /could leave the others off/,
  ],
  ["refuses a working device that no level names", { devices: { a: down, b: {} }, levels: ["a"] }, /no power status/],
  [
    "accepts a level of two that work, whatever their reboot is",
    { devices: { a: rebootsOff, b: {} }, levels: ["a,b"] },
    reboots,
  ],
  [
    "accepts a second level after a single device that fails",
    { devices: { a: down, b: {} }, levels: ["a", "b"] },
    reboots,
  ],
  [
    "accepts a second level after a wait for a crash",
    { devices: { a: { agent: "kdump" }, b: {} }, levels: ["a", "b"] },
    reboots,
  ],
  [
    "refuses pcmk_reboot_action=off",
    { devices: { a: rebootsOff } },
    /a would leave node-01 off, because it has pcmk_reboot_action=off/,
  ],
  ["refuses it on any device that may be chosen", { devices: { a: {}, b: rebootsOff } }, /b would leave node-01 off/],
  ["refuses action=off", { devices: { a: { options: { action: "off" } } } }, /because it has action=off/],
  ["refuses an agent without a reboot", { devices: { a: { agent: "offonly" } } }, /has no action "reboot"/],
  [
    "refuses pcmk_on_action=off in a level of two",
    { devices: { a: {}, b: { options: { pcmk_on_action: "off" } } }, levels: ["a,b"] },
    /b would leave node-01 off/,
  ],
  [
    "refuses stonith-action=off",
    { devices: { a: {} }, properties: { "stonith-action": "off" } },
    /stonith-action is off/,
  ],
  [
    "refuses a first level that only cuts off a disk",
    { devices: { a: { agent: "scsi" }, b: {} }, levels: ["a", "b"] },
    /without restarting it/,
  ],
  ["accepts a watchdog without a device", { properties: watchdog }, reboots],
  ["refuses a cluster with an unclean node", { devices: { a: {} }, isUnclean: true }, /node-03 has to be fenced first/],
];

for (const [title, fencing, expected] of cases)
  test(`the drill ${title}`, async (t) => assert.match(await drill(t, fencing), expected));
