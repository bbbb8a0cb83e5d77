/** Our use of crm_simulate, crm_verify and crm_diff, whose output differs between the releases, on copies of the CIB. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode, type Lab } from "../../../lab";
import {
  buildSchedulerScript,
  stagedSchedulerLines,
  parseSchedulerOutput,
  markNodesLost,
} from "../../../provider/src/engine/preview/shadow/scheduler";
import {
  extendStagingScript,
  buildStagingScript,
  parseStagingOutput,
} from "../../../provider/src/pacemaker/transaction/stage";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { sectionsRelevantToDiff } from "../../../provider/src/pacemaker/model/patch";
import { parseSimulatedActions } from "../../../provider/src/pacemaker/model/simulation";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { descendants, parseXml } from "../../../provider/src/pacemaker/model/xml";
import { removeClusterMarks, setProperties, writeClusterMarks } from "../../../provider/src/pacemaker/pcs/commands";
import { bothSuites, cibText, freshLab } from "../../../harness/cluster";
import { stageOn } from "./staging";

const address = (id: string, last: number, more = ""): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="${id}-options">` +
  `<nvpair id="${id}-ip" name="ip" value="198.51.100.${last}"/><nvpair id="${id}-nic" name="nic" value="eth0"/>` +
  `</instance_attributes><operations><op id="${id}-monitor" name="monitor" interval="30s"/></operations>${more}</primitive>`;

const service = `<primitive id="service" class="systemd" type="postfix"/>`;

const disabled = `<meta_attributes id="off"><nvpair id="off-role" name="target-role" value="Stopped"/></meta_attributes>`;

const standby = (text: string): string =>
  text.replace(
    /(<node id="1" uname="node-01")\/>/,
    `$1><instance_attributes id="away"><nvpair id="away-standby" name="standby" value="on"/></instance_attributes></node>`,
  );

/** Each change is applied to the CIB that results from the previous one. */
const changes: readonly {
  readonly what: string;
  readonly change: (text: string) => string;
  /** Whether transition.py leaves the transition to the slower `crm_simulate --simulate`. */
  readonly isSimulated?: true;
}[] = [
  {
    what: "a group and others start",
    change: (text) =>
      text.replace(
        "<resources/>",
        `<resources><group id="group">${address("a", 1)}${address("b", 2)}${service}</group>${address("c", 3)}${address("d", 4)}</resources>`,
      ),
  },
  { what: "a changed option restarts", change: (text) => text.replace("198.51.100.1", "198.51.100.11") },
  { what: "another unit takes the place of one", change: (text) => text.replace('type="postfix"', 'type="cron"') },
  { what: "a node goes into standby", change: standby },
  { what: "one stops", change: (text) => text.replace(address("c", 3), address("c", 3, disabled)) },
  { what: "one goes while it runs", isSimulated: true, change: (text) => text.replace(address("d", 4), "") },
  { what: "a node is lost, and nobody can fence", change: (text) => markNodesLost(text, ["node-02"], true) },
  {
    what: "a value that means something in XML",
    isSimulated: true,
    change: (text) => text.replace('name="nic" value="eth0"', 'name="nic" value="&quot;&lt;eth0&gt;&amp;"'),
  },
  {
    what: "a clone starts",
    isSimulated: true,
    change: (text) => text.replace("</resources>", `<clone id="everywhere">${address("e", 5)}</clone></resources>`),
  },
  {
    what: "another agent takes the place of a clone's",
    isSimulated: true,
    change: (text) => text.replace(/(<primitive id="e" .*? type=)"IPaddr2"/, '$1"Dummy"'),
  },
];

/** Two monitors with one interval: the schema allows them, and crm_verify reports an error. */
const withDuplicate = (id: string) =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"><operations>` +
  `<op id="${id}-1" name="monitor" interval="10s"/><op id="${id}-2" name="monitor" interval="10"/></operations></primitive>`;

const device = `<primitive id="power" class="stonith" type="fence_lab"/>`;

/** Fencing is enabled by default, so crm_verify warns of each node: the CIB has no status. */
const cibWith = (resources: string) =>
  `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1">` +
  `<configuration><crm_config/><nodes><node id="1" uname="node-01"/><node id="2" uname="node-02"/></nodes>` +
  `<resources>${resources}</resources><constraints/></configuration><status/></cib>`;

const createResource = (xml: string) => ["cibadmin", "--create", "--scope", "resources", "--xml-text", xml];

const plain = createResource(`<primitive id="plain" class="ocf" provider="pacemaker" type="Dummy"/>`);

for (const suite of bothSuites("trixie"))
  test(`Pacemaker's tools (${suite})`, async (t) => {
    const lab = await freshLab(t, suite);

    await t.test(
      "the scheduler script records the same actions, resource status and operation history as when crm_simulate executes the transition",
      async () => {
        let text = withoutFencing(await cibText(lab));
        for (const { what, change, isSimulated = false } of changes) {
          const changed = change(text);
          assert.notEqual(changed, text, what);
          const [ours, theirs] = await Promise.all([
            advanced(lab, changed, (script) => script),
            advanced(lab, changed, (script) => script.replace(`transition "$work/cib.xml"`, "false")),
          ]);
          assert.ok(ours.actions.length > 0, what);
          assert.deepEqual(ours.actions, theirs.actions, what);
          assert.ok(ours.isSettled && theirs.isSettled, `${what}: it never ends`);
          assert.deepEqual(ours.resources, theirs.resources, what);
          assert.deepEqual(ours.history, theirs.history, what);
          assert.equal(ours.isOurs, !isSimulated, what);
          assert.equal(theirs.isOurs, false, what);
          // Continue from crm_simulate's CIB. It has no entries from transition.py, so `isOurs` reflects one change only.
          text = theirs.text;
        }
      },
    );

    await t.test(
      "the simulation gives the same result when appended to the staging script as when run separately on the staged diff",
      async () => {
        const whole = withoutFencing(await cibText(lab));
        const create = ["resource", "create"];
        const agent = "ocf:pacemaker:Dummy";
        const runsSimulation = async (commands: string[][]): Promise<boolean> => {
          const script = extendStagingScript(
            buildStagingScript(parseCib(whole).text, commands, "staged"),
            stagedSchedulerLines(whole, "mark"),
          );
          const printed = await printedBy(lab, script!);
          const staged = parseStagingOutput(
            printed.slice(0, printed.search(/mark (simulation|cib) /)),
            commands,
            "staged",
            "node-01",
          );
          assert.ok("diff" in staged, printed);
          const made = parseOutcome(printed);
          const patched = parseOutcome(await printedBy(lab, buildSchedulerScript(whole, staged.diff, "mark")));
          assert.match(made.text, /^<cib .*<primitive id="b".*<\/status><\/cib>$/s);
          assert.deepEqual(made, { ...patched, text: made.text });
          const epoch = (text: string) => / epoch="\d+"/.exec(text)?.[0];
          assert.equal(epoch(made.text), epoch(patched.text));
          assert.notEqual(epoch(made.text), epoch(whole));
          return printed.includes("mark simulation ");
        };
        const stopped = ["meta", "target-role=Stopped"];
        const group = ["resource", "group", "add", "ab", "a", "b"];
        assert.ok(await runsSimulation([[...create, "a", agent], [...create, "b", agent], group]));
        assert.ok(
          await runsSimulation([
            [...create, "a", agent],
            [...create, "b", agent, ...stopped],
          ]),
        );
        // Creating only stopped resources causes no action, so the simulation is skipped.
        assert.equal(
          await runsSimulation([
            [...create, "a", agent, ...stopped],
            [...create, "b", agent, ...stopped],
          ]),
          false,
        );
      },
    );

    const errorOf = async (resources: string, command: string[]) => {
      const { staged } = await stageOn(lab, cibWith(resources), [command]);
      return "error" in staged ? staged.error.message : undefined;
    };

    for (const [state, resources] of [
      ["warnings", device],
      ["another error", device + withDuplicate("old")],
      ["no fencing device", ""],
    ] as const)
      await t.test(`crm_verify refuses only the new error in a CIB with ${state}`, async () => {
        assert.equal(await errorOf(resources, plain), undefined);
        const message = await errorOf(resources, createResource(withDuplicate("new")));
        assert.match(message ?? "", /^crm_verify on node-01 rejected the changed configuration .*\n.*new-2/);
        assert.doesNotMatch(message!, /old-2|STONITH/);
      });

    await t.test(
      "a diff of our marks stays valid if someone else sets a property, and a diff of a property does not",
      async () => {
        const unmarked = withoutFencing(await cibText(lab));
        const mark = `<nvpair id="a" name="a" value="1"/>`;
        const markedWith = (pairs: string) =>
          unmarked.replace(
            "</crm_config>",
            `<cluster_property_set id="pulumi-cluster-marks">${pairs}</cluster_property_set>$&`,
          );
        for (const [text, commands, staysValid] of [
          [unmarked, [plain, writeClusterMarks({ a: "1" })], true],
          [markedWith(mark), [writeClusterMarks({ a: "2", b: "1" })], true],
          [markedWith(mark), [removeClusterMarks(["a"])], true],
          [unmarked, [setProperties({ "batch-limit": "7" }), writeClusterMarks({ a: "1" })], false],
        ] as const) {
          const { staged } = await stageOn(lab, text, commands);
          assert.ok("diff" in staged && staged.diff.includes("pulumi-cluster-marks"), JSON.stringify(staged));
          const later = text.replace("</cluster_property_set>", `<nvpair id="other" name="other" value="1"/>$&`);
          const [planned, current] = [text, later].map((one) => sectionsRelevantToDiff(parseCib(one), staged.diff));
          assert.equal(planned === current, staysValid, staged.diff);
        }
      },
    );

    await t.test("crm_verify allows deleting the only fencing device", async () => {
      const remove = ["cibadmin", "--delete-all", "--force", "--xpath", `//primitive[@id="power"]`];
      assert.equal(await errorOf(device, remove), undefined);
    });
  });

const withoutFencing = (cib: string): string => cib.replace(/(name="stonith-enabled" value=)"true"/, '$1"false"');

const advanced = async (lab: Lab, cib: string, edit: (script: string) => string) =>
  parseOutcome(await printedBy(lab, edit(buildSchedulerScript(cib, undefined, "mark"))));

async function printedBy(lab: Lab, script: string): Promise<string> {
  const { stdout, stderr } = await execOnNode(lab, lab.nodes[0]!.name, ["/bin/sh", "-s"], {
    timeoutMs: 60_000,
    stdin: script,
  });
  return stdout + stderr;
}

function parseOutcome(printed: string) {
  const found = parseSchedulerOutput(printed, "mark");
  assert.ok(found, printed);
  const transitions = found.simulations.map(parseSimulatedActions);
  return {
    isSettled: (transitions.at(-1) ?? []).length === 0,
    text: found.cib.replace(/>\s+</g, "><").trim(),
    isOurs: found.cib.includes('crm-debug-origin="pulumi-pacemaker"'),
    actions: transitions.flat(),
    resources: parseStatus(found.mon).resources,
    history: historyIn(found.cib),
  };
}

/** Each node's non-recurring operations with their parameter digests, except probes that returned "not running". */
function historyIn(cib: string): string[] {
  return [...descendants(parseXml(cib))]
    .filter(({ name }) => name === "node_state")
    .flatMap((node) =>
      [...descendants(node)]
        .filter(
          ({ name, attributes }) =>
            name === "lrm_rsc_op" && attributes.interval === "0" && attributes["rc-code"] !== "7",
        )
        .map(({ attributes }) =>
          [node.attributes.uname, ...["id", "operation", "rc-code", "op-digest"].map((name) => attributes[name])].join(
            " ",
          ),
        ),
    )
    .sort();
}
