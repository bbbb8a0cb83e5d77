import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  addToGroup,
  changeAgentType,
  createPrimitive,
  createPlaceholderPrimitive,
  deleteResource,
  deleteUnreferencedPrimitive,
  dissolveGroup,
  clearFailureRecords,
  removeFromGroup,
  removeFromTag,
  setMeta,
  setOperation,
  setOptions,
  type PcsCommand,
} from "../../../provider/src/pacemaker/pcs/commands";
import { heldStoppedMeta, releaseHeldStoppedCommands } from "../../../provider/src/pacemaker/marks/staged";
import { bothSuites, cibText, eventually, freshLab, oneSuite, onNode } from "../../../harness/cluster";
import { differenceOf, stageOn } from "./staging";

const primitive = (id: string, more = ""): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">` +
  `<instance_attributes id="${id}-options"><nvpair id="${id}-ip" name="ip" value="198.51.100.1"/>` +
  `<nvpair id="${id}-nic" name="nic" value="eth0"/></instance_attributes>` +
  `<operations><op id="${id}-monitor" name="monitor" interval="30s" timeout="20s"/>` +
  `<op id="${id}-start" name="start" interval="0s" timeout="20s"/></operations>${more}</primitive>`;

const systemd = (id: string): string =>
  `<primitive id="${id}" class="systemd" type="postfix"><operations>` +
  `<op id="${id}-monitor" name="monitor" interval="30s"/></operations></primitive>`;

const waiting =
  `<meta_attributes id="waiting-meta"><nvpair id="waiting-role" name="target-role" value="Stopped"/>` +
  `<nvpair id="waiting-mark" name="pulumi-staged" value="five"/></meta_attributes>`;

/** Returns the lab's CIB with resources, constraints and tags that the provider did not create. */
async function populatedCib(lab: Lab): Promise<string> {
  const empty = await cibText(lab);
  const cib = empty
    .replace(
      "<resources/>",
      `<resources>${primitive("alone")}${primitive("waiting", waiting)}${systemd("service")}` +
        `<group id="five">${["a", "b", "c", "d", "e"].map((id) => primitive(id)).join("")}</group>` +
        `<group id="two">${primitive("f")}${systemd("g")}</group></resources>`,
    )
    .replace(
      "<constraints/>",
      // These constraints take ids that pcs would generate for nvpairs and operations, so pcs must choose others.
      `<constraints><rsc_location id="new_ip-instance_attributes-ip" rsc="a" node="node-01" score="1"/>` +
        `<rsc_location id="new_ip-monitor-interval-30s" rsc="b" node="node-01" score="1"/>` +
        `<rsc_location id="a-stop-interval-0s" rsc="c" node="node-01" score="1"/>` +
        `<rsc_location id="c-stop-interval-0s" rsc="d" node="node-01" score="1"/>` +
        `<rsc_location id="prefers" rsc="alone" node="node-01" score="10"/>` +
        `<rsc_order id="after" first="five" then="alone"/></constraints>` +
        `<tags><tag id="one"><obj_ref id="a"/></tag><tag id="many"><obj_ref id="a"/><obj_ref id="b"/></tag></tags>`,
    );
  assert.match(cib, /id="many"/);
  assert.match(cib, /id="alone"/);
  return cib;
}

const monitor = { monitor: { interval: "30s" } };
const ip = (id: string, address: string) => ({
  id,
  agent: "ocf:heartbeat:IPaddr2",
  options: { ip: address },
  operations: monitor,
  meta: {},
});

/** Values that are special to a shell, XML, Python or a terminal. Input validation rejects control characters. */
const hostile = {
  "x-quotes": `it's "quoted" \`id\` $(id) \${HOME}`,
  "x-xml": `<nvpair a="b"/> & &amp; ]]> <!-- -->`,
  "x-spaces": "  two  spaces  ",
  "x-words": `-f /dev/null --force; rm -rf x | y > z # c`,
  "x-backslash": "\\ \\n \\\\ \\x00 %s %n {a,b} * ? ~ !",
  "x-equals": "a=b==c",
  "x-unicode": "Grüße 日本語 🙂 é \u00a0 ‮",
  "x-long": "x".repeat(5000),
};

const batches: Record<string, PcsCommand[]> = {
  "what makes and changes": [
    createPrimitive(ip("new_ip", "192.0.2.25")),
    createPrimitive({
      ...ip("new-ip.6", "2001:db8::25"),
      options: { ip: "2001:db8::25", cidr_netmask: "64", nic: "eth0" },
      operations: { monitor: { interval: "1min", timeout: "45s" }, start: { timeout: "33s" }, stop: { timeout: "44" } },
      meta: { "migration-threshold": "3", ...heldStoppedMeta("new-group") },
    }),
    createPrimitive({
      id: "new_service",
      agent: "systemd:postfix@-",
      options: {},
      operations: { ...monitor, stop: { timeout: "300s" } },
      meta: heldStoppedMeta("new-group"),
    }),
    setOptions("alone", { ip: "192.0.2.26", cidr_netmask: "24" }),
    setOptions("a", { nic: "" }),
    setOperation("b", "monitor", { interval: "5s", timeout: "7s" }),
    setOperation("c", "start", { interval: "0s", timeout: "61s" }),
    setOperation("d", "stop", { interval: "0s", timeout: "62s" }),
    setMeta("five", { "resource-stickiness": "100" }),
    ...releaseHeldStoppedCommands(["waiting", "new_ip"]),
    setMeta("e", { "pulumi-staged": "two" }),
    addToGroup("new-group", ["new_ip", "new-ip.6"]),
    addToGroup("two", ["new_service"], { after: "f" }),
    addToGroup("five", ["alone"], { before: "c" }),
    addToGroup("five", ["waiting"]),
    changeAgentType("service", "systemd", "postfix@-"),
    changeAgentType("g", "systemd", `a&b<c"d'e`),
    createPlaceholderPrimitive("to-come"),
    addToGroup("two", ["to-come"]),
  ],
  "what takes away": [
    removeFromTag("one", "a", true),
    removeFromTag("many", "a", false),
    removeFromGroup("five", ["b"]),
    removeFromGroup("five", ["d", "e"]),
    dissolveGroup("two"),
    deleteResource("a"),
    deleteResource("alone"),
    deleteUnreferencedPrimitive("waiting"),
    // This must also succeed for a resource that has no failure records.
    ...clearFailureRecords("f"),
  ],
  "several updates of each primitive": [
    ...["a", "b", "c"].flatMap((id, index) => [
      setOptions(id, { ip: `192.0.2.${30 + index}`, iflabel: `<&"'${id}` }),
      setOperation(id, "monitor", { interval: "45s" }),
      setMeta(id, { "resource-stickiness": "7", ...heldStoppedMeta(`of-${id}`) }),
    ]),
    // Each primitive must keep its own values for the options that the command does not set.
    ...["a", "b", "c"].map((id) => setOptions(id, { nic: "" })),
    // These now have different child elements than `a` to `c`, and `alone` is not in a group.
    ...["d", "e", "alone"].map((id) => setOperation(id, "monitor", { interval: "45s" })),
    // The default ids of the new stop operations of `a` and `c` are taken.
    ...["a", "b", "c"].map((id) => setOperation(id, "stop", { interval: "0s", timeout: "62s" })),
  ],
  "hostile values": [setMeta("alone", hostile), setOptions("b", { iflabel: `"'<&>$(id)`, ip: "-f" })],
};

const createsAndGroups: PcsCommand[] = [
  ...["x1", "x2.b", "x3", "new_ip", "x4"].map((id, index) =>
    createPrimitive({
      ...ip(id, `192.0.2.${30 + index}`),
      options: { ip: `192.0.2.${30 + index}`, nic: "eth0", iflabel: `<&"'` },
      meta: heldStoppedMeta(`group-of-${id}`),
    }),
  ),
  addToGroup("g1", ["x1", "alone"]),
  ...releaseHeldStoppedCommands(["x1", "alone"]),
  addToGroup("g2", ["x2.b", "x4"]),
  ...releaseHeldStoppedCommands(["x2.b", "x4", "waiting"]),
  // `a` moves here from another group.
  addToGroup("g3", ["x3", "a"]),
  addToGroup("g4", ["new_ip"]),
  createPrimitive(ip("last", "192.0.2.40")),
  setMeta("last", { "resource-stickiness": "1" }),
  createPrimitive(ip("very-last", "192.0.2.41")),
];

const refused: Record<string, PcsCommand> = {
  "an id that is taken": createPrimitive(ip("alone", "192.0.2.25")),
  "an id that is none": createPrimitive(ip("$(id) '", "192.0.2.25")),
};

// The runner loads the modules of pcs, which differ between the releases. All subtests work on copies of the CIB.
// `tested` in runner.py lists the minor versions of pcs on which this test runs.
for (const suite of bothSuites("trixie"))
  test(`pcs commands in one process (${suite})`, async (t) => {
    const lab = await freshLab(t, suite);
    const cib = await populatedCib(lab);

    await t.test(
      "several creates and groups: the runner produces the same CIB diff as separate pcs processes",
      async () => {
        const commands = createsAndGroups;
        const runner = await stageOn(lab, cib, commands, "python");
        const ordinary = await stageOn(lab, cib, commands, "shell");
        const calls = commands.filter(([word]) => word !== "cibadmin").length;
        assert.deepEqual(runner.calls, Array(calls).fill("forked"));
        assert.equal(differenceOf(runner), differenceOf(ordinary));
      },
    );

    if (suite !== oneSuite("trixie")) return;

    await t.test("a newer minor version of pcs gets an ordinary call for each command, and the same diff", async () => {
      const commands = ["x1", "x2", "x3"].map((id, index) => createPrimitive(ip(id, `192.0.2.${30 + index}`)));
      const newer = await stageOn(lab, cib, commands, "python", undefined, "0.99.0");
      const installed = await stageOn(lab, cib, commands);
      assert.deepEqual(newer.calls, ["ordinary", "ordinary", "ordinary"]);
      assert.deepEqual(installed.calls, ["forked", "forked", "forked"]);
      assert.equal(differenceOf(newer), differenceOf(installed));
    });

    for (const [what, commands] of Object.entries(batches))
      await t.test(`${what}: the runner produces the same CIB diff as separate pcs processes`, async () => {
        const runner = await stageOn(lab, cib, commands, "python");
        const ordinary = await stageOn(lab, cib, commands, "shell");
        const calls = commands.filter(([word]) => word !== "cibadmin").length;
        assert.deepEqual(runner.calls, Array(calls).fill("forked"));
        assert.deepEqual(ordinary.calls, Array(calls).fill("ordinary"));
        assert.notEqual(differenceOf(runner), "");
        assert.equal(differenceOf(runner), differenceOf(ordinary));
      });

    await t.test("deleting an unreferenced primitive produces the same CIB diff as pcs resource delete", async () => {
      for (const id of ["waiting", "service"]) {
        const [ours, byPcs] = [deleteUnreferencedPrimitive(id), deleteResource(id)];
        const difference = differenceOf(await stageOn(lab, cib, [ours]));
        assert.match(difference, new RegExp(`operation="delete" path="[^"]*${id}`));
        assert.equal(difference, differenceOf(await stageOn(lab, cib, [byPcs], "shell")));
      }
    });

    await t.test("an update to a duplicate IP address is refused within a batch", async () => {
      const commands = [
        setOptions("a", { ip: "192.0.2.31" }),
        setOptions("b", { ip: "192.0.2.32" }),
        setOptions("c", { ip: "192.0.2.32" }),
      ];
      const { staged } = await stageOn(lab, cib, commands);
      assert.ok("refusedCommand" in staged);
      assert.equal(staged.refusedCommand, 2);
    });

    await t.test("a new primitive with a duplicate IP address is refused within a batch", async () => {
      const commands = [
        createPrimitive(ip("x1", "192.0.2.31")),
        createPrimitive(ip("x2", "192.0.2.32")),
        createPrimitive(ip("x3", "192.0.2.31")),
      ];
      const { staged } = await stageOn(lab, cib, commands);
      assert.ok("refusedCommand" in staged);
      assert.equal(staged.refusedCommand, 2);
    });

    await t.test(
      "the runner is reused between stagings, is replaced after it is killed, and removes its folder when idle",
      async () => {
        const node = lab.nodes[0]!.name;
        const home = "/tmp/pacemaker-of-a-test";
        const sh = (text: string) => onNode(lab, node, "/bin/sh", "-c", text);
        const stage = async (name: string): Promise<string> => {
          const commands = [setMeta("a", { [name]: "1" })];
          const staging = await stageOn(lab, cib, commands, "python", "of-a-test");
          assert.match(differenceOf(staging), new RegExp(`name="${name}"`));
          return sh(`cat ${home}/pid`);
        };
        const first = await stage("first");
        assert.equal(await stage("second"), first);
        assert.equal(await sh(`stat -c %a ${home}`), "700\n");
        await sh(`kill -KILL ${first.trim()} $(pgrep -P ${first.trim()})`);
        assert.notEqual(await stage("third"), first);
        // Kill only the child process. The next staging must replace the runner and still succeed.
        await sh(`kill -KILL $(pgrep -P "$(cat ${home}/pid)")`);
        await stage("fourth");
        await eventually("the runner to go", async () =>
          (await sh(`ls -d ${home} 2>/dev/null || true`)) === "" ? true : undefined,
        );
      },
    );

    await t.test(
      "a command that pcs refuses fails the batch with the same error as in a separate pcs process",
      async () => {
        const good = setMeta("a", { good: "1" });
        for (const [what, command] of Object.entries(refused)) {
          const commands = [good, command];
          const { staged, calls } = await stageOn(lab, cib, commands);
          const ordinary = await stageOn(lab, cib, commands, "shell");
          assert.deepEqual(staged, ordinary.staged, what);
          assert.ok("refusedCommand" in staged, what);
          assert.equal(staged.refusedCommand, 1, what);
          // The error must come from a separate pcs process, not from the runner.
          assert.equal(calls.at(-1), "ordinary", what);
        }
      },
    );
  });
