/** The refusals of `standby` and `unstandby`. tests/cluster/commands/standby.test.ts runs both on a cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { OpenHost } from "../../../provider/src/pacemaker/nodes/nodeSet";
import { run } from "../../../provider/src/cli/run";
import { createPool } from "../../../provider/src/ssh/pool";
import { transportTo, type GatedHost } from "./gatedHosts";

const [first, second, third] = ["node-01", "node-02", "node-03"];
const serving = (active: string, ...members: string[]): GatedHost[] =>
  members.map((node) => ({ node, belief: { members, active } }));
const pair = serving(first, first, second);

/** Changes what the tools print. */
type Edit = (output: string) => string;

const withQuorum: Edit = (output) => output.replace('no-quorum-policy="ignore"', 'no-quorum-policy="stop"');
const withMode =
  (node: string, mode: string): Edit =>
  (output) =>
    output.replaceAll(`<node name="${node}" online`, `<node name="${node}" ${mode}="true" online`);

/** Returns the exit code and the output of a command, which must not begin to change anything. */
async function refusalOf(hosts: readonly GatedHost[], line: string, ...edits: Edit[]): Promise<string> {
  const changes: string[] = [];
  const openHost: OpenHost = async (connection, address) => {
    const host = await transportTo(hosts)(connection, address);
    return {
      ...host,
      async exec(argv, options) {
        const text = `${argv.join(" ")} ${options?.stdin ?? ""}`;
        if (/--patch|finishStaging|systemctl start/.test(text)) changes.push(text);
        const result = await host.exec(argv, options);
        return { ...result, stdout: edits.reduce((output, edit) => edit(output), result.stdout) };
      },
    };
  };
  let printed = "";
  const print = (text: string): void => void (printed += text);
  const words = [...line.split(" "), ...hosts.flatMap(({ node }) => ["--host", `${node}.invalid`])];
  const code = await run(words, { out: print, err: print }, { ...createPool(), openHost });
  assert.deepEqual(changes, []);
  return `${code} ${printed.replace(/\s+/g, " ").trim()}`;
}

test("each command needs one node of the cluster, and a valid time limit", async () => {
  for (const command of ["standby", "unstandby"]) {
    assert.match(await refusalOf(pair, command), /^2 .*name exactly one node/);
    assert.match(await refusalOf(pair, `${command} ${first} ${second}`), /^2 .*name exactly one node/);
    assert.match(await refusalOf(pair, `${command} $(id)`), /^2 .*no node "\$\(id\)"; it has node-01, node-02/);
    assert.match(await refusalOf(pair, `${command} ${first} --seconds 0`), /^2 .*--seconds 0: must be/);
  }
});

test("the last available node stays, whether it is named by its name or by its address", async () => {
  const alone = [...serving(first, first), { node: second, isOff: true }];
  for (const word of [first, `${first}.invalid`])
    assert.match(await refusalOf(alone, `standby ${word}`), /^1 .* node-01 .* available \(node-02 is offline\)/);
  assert.match(
    await refusalOf(pair, `standby ${first}`, withMode(second, "standby")),
    /^1 .*no other node is available \(node-02 is in standby\)\. Nothing was changed\.$/,
  );
});

test("a node in standby counts as lost for the quorum, because it may be rebooting", async () => {
  assert.match(
    await refusalOf(serving(first, first, second, third), `standby ${first}`, withQuorum, withMode(third, "standby")),
    /^1 .*during a reboot of node-01 and node-03, node-02 would lose quorum/,
  );
  assert.match(
    await refusalOf([...pair, { node: third, isOff: true }], `standby ${second}`, withQuorum),
    /^1 .*during a reboot of node-02, node-01 would lose quorum/,
  );
});

test("maintenance mode refuses both commands", async () => {
  const inMaintenance: Edit = (output) => output.replace("<cluster_options", '$& maintenance-mode="true"');
  for (const line of [`standby ${first}`, `unstandby ${first}`]) {
    assert.match(await refusalOf(pair, line, inMaintenance), /^1 .*the cluster is in maintenance mode/);
    assert.match(await refusalOf(pair, line, withMode(first, "maintenance")), /^1 .*pcs node unmaintenance node-01/);
  }
});

test("a node with an unmanaged resource stays", async () => {
  const unmanaged: Edit = (output) => output.replace(/(<resource id="ip"[^>]*)managed="true"/g, '$1managed="false"');
  assert.match(await refusalOf(pair, `standby ${first}`, unmanaged), /^1 .*cannot put node-01 in standby: ip .*manage/);
});

test("no node of a split cluster is taken out", async () => {
  const split = [...serving(first, first, second), ...serving(third, third)];
  assert.match(await refusalOf(split, `standby ${second}`), /^1 .*the hosts disagree about the cluster/);
});

test("a refusal is JSON with --json", async () => {
  const printed = await refusalOf(pair, `standby ${first} --json`, withMode(second, "standby"));
  assert.match(printed, /^1 .*\{ "errors": \[ "cannot put node-01 in standby: no other node is available/);
});
