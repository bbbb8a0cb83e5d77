/** The nodes of a generated cluster. They answer from memory, and refuse every command that they do not know. */
import type { JobResults } from "../../provider/src/inspect/lint/collect/probe";
import type { OpenHost } from "../../provider/src/pacemaker/nodes/nodeSet";
import type { GeneratedCluster } from "./cluster";
import { postfixSetup } from "./postfixSetup";
import { nodeNames } from "./services";

/** @param hosts the address of each node, in the order of `nodeNames` */
export function generatedNodes(cluster: GeneratedCluster, hosts: readonly string[]): OpenHost {
  const answers = nodeNames.map((node) => answersOf(cluster, node));
  return (_connection, address) =>
    Promise.resolve({
      address,
      label: address,
      exec: (argv, { stdin = "" } = {}) => {
        const stdout = answers[hosts.indexOf(address)]!(argv, stdin);
        return stdout === undefined
          ? Promise.reject(new Error(`A generated node cannot run: ${argv.join(" ")}`))
          : Promise.resolve({ code: 0, stdout, stderr: "" });
      },
    });
}

/** Returns the standard output of a command, or undefined if the command is unknown. */
type Answer = (argv: readonly string[], stdin: string) => string | undefined;

function answersOf(cluster: GeneratedCluster, node: string): Answer {
  const active = cluster.primitives.filter(({ nodes }) => nodes.includes(node));
  const activeUnits = new Set(unitsOf(active));
  const show = (units: readonly string[]): string =>
    units.map((unit) => unitProperties(unit, activeUnits.has(unit))).join("\n");
  const addresses = JSON.stringify([
    {
      ifname: "eth0",
      addr_info: [`10.255.0.${node.at(-1)}`, ...active.flatMap(({ options }) => options?.ip ?? [])].map((local) => ({
        local,
        prefixlen: 8,
      })),
    },
  ]);
  const units = unitsOf(cluster.primitives);
  const forLint = lintAnswers(node, units, show(units), addresses);
  return (argv, stdin) => {
    const words = argv.join(" ");
    switch (argv[0]!.split("/").at(-1)) {
      case "crm_node":
        return node;
      case "crm_mon":
        return cluster.status;
      case "cibadmin":
        return argv[1] === "--query" ? cluster.cib : undefined;
      case "crm_simulate":
        return cluster.simulation;
      case "crm_resource":
        return argv[1] === "--show-metadata" ? "<resource-agent/>" : undefined;
      case "corosync-quorumtool":
        return "Flags: Quorate\n";
      case "corosync-cfgtool":
        return "LINK ID 0 udp\n";
      case "find":
        return argv[1] === "/etc/systemd/system" ? "" : undefined;
      case "systemctl":
        return argv[1] === "show" ? show(argv.slice(argv.indexOf("--") + 1)) : undefined;
    }
    if (stdin.startsWith("import json\njobs")) return forLint;
    if (words.includes("greetSeconds")) return greeting;
    if (words.includes("uname -n && ip")) return `${node}\n${addresses}`;
    if (words.includes("/proc/net/tcp")) return `${addresses}\n${smtpListener}`;
    if (words.includes("echo queue")) return emptyQueue;
    if (words.includes("--list-options")) return "";
    if (words.includes("exec postconf")) return argv.includes("-M") ? "" : postfixSettings;
    if (words.includes("configOf")) return "/etc/postfix\n";
    if (stdin.includes("crm_simulate --xml-file")) return withoutTransition(cluster, stdin);
    return undefined;
  };
}

const smtpListener = "0: 00000000:0019 00000000:0000 0A\n";
const greeting = JSON.stringify({ port: 25, outcome: "answered" });
const emptyQueue = "folder /etc/postfix\nnow 1\nend\n";
const postfixSettings = "inet_interfaces = all\ninet_protocols = all\n";

function unitsOf(primitives: GeneratedCluster["primitives"]): string[] {
  return primitives.flatMap(({ agent }) =>
    agent.startsWith("systemd:") ? [`${agent.slice("systemd:".length)}.service`] : [],
  );
}

function unitProperties(unit: string, isActive: boolean): string {
  return (
    `Id=${unit}\nNames=${unit}\nLoadState=loaded\nUnitFileState=disabled\n` +
    `ActiveState=${isActive ? "active" : "inactive"}\nTimeoutStopUSec=1min 30s\n`
  );
}

/** What the node tells `lint`. Its units are enabled, and each Postfix differs between the nodes, so that both are reported. */
function lintAnswers(node: string, units: readonly string[], shown: string, addresses: string): string {
  const setup = postfixSetup({ main: { relayhost: `relay-${node.at(-1)}` } });
  const outputs = [
    ["addresses", addresses],
    ["units", shown.replaceAll("=disabled", "=enabled")],
    ...units.map((unit) => [`unit ${unit}`, "[Service]\n"]),
    ...units
      .flatMap((unit) => /^postfix@(.+)\.service$/.exec(unit)?.[1] ?? [])
      .flatMap((instance) => [
        [`folder ${instance}`, `/etc/postfix-${instance}`],
        [`setup ${instance}`, JSON.stringify(setup)],
        [`settings ${instance}`, postfixSettings],
      ]),
  ];
  const answers: JobResults = Object.fromEntries(
    outputs.map(([job, stdout]) => [job, { code: 0, stdout, stderr: "" }]),
  );
  return JSON.stringify(answers);
}

/** What the script that simulates transitions prints for a cluster that has nothing left to do. */
function withoutTransition({ cib, status, simulation }: GeneratedCluster, script: string): string {
  const [boundary] = /shadow-[0-9a-f]+/.exec(script) ?? [];
  return Object.entries({ simulation, cib, mon: status, end: "" })
    .map(([name, text]) => `${boundary} ${name} 0\n${text}\n`)
    .join("");
}
