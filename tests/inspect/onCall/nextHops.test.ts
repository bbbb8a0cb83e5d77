/** What `explain` and an update say of the trials of the next hops. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diagnoseNextHops, withPublishedTrials } from "../../../provider/src/mail/diagnosis/nextHops";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { parsePlacement } from "../../../provider/src/pacemaker/model/placement";
import type { HopTrial } from "../../../provider/src/mail/intake/model/nextHops";
import type { StackTrials } from "../../../provider/src/mail/intake/nextHops";

const served: HopTrial = {
  route: "relayhost",
  hop: "[hop]",
  outcome: "served",
  reason: "",
  isCertain: false,
  heldSeconds: 0,
};
const doubtful: HopTrial = { ...served, outcome: "refused", reason: "554 No" };
const refused: HopTrial = { ...doubtful, isCertain: true };
const unreachable: HopTrial = { ...served, outcome: "unreachable", reason: "timed out" };

const trialsOf = (a?: HopTrial[], b?: HopTrial[]): StackTrials => ({
  service: "mx",
  byNode: new Map([
    ["a", a],
    ["b", b],
  ]),
});
const findingsOf = (trials: StackTrials): string[] =>
  diagnoseNextHops(trials).map(({ code, text }) => `${code}: ${text}`);

const singledOut = "node-refused: the next hop [hop] refuses b, although it serves a (554 No)";
const cases: [string, HopTrial[], HopTrial[], ...string[]][] = [
  ["one node is refused", [served], [doubtful], singledOut],
  [
    "on two routes",
    ...([served, refused].map((one) => [one, { ...one, route: "x" }]) as [HopTrial[], HopTrial[]]),
    singledOut,
  ],
  ["all are refused", [refused], [refused], "hop-refuses: the next hop [hop] refuses a and b (554 No)"],
  ["the addresses may be the cause", [doubtful], [doubtful]],
  ["one cannot try", [served], [{ ...doubtful, outcome: "untested" }]],
  [
    "none reaches it",
    [unreachable],
    [unreachable],
    "smtp-remark: the next hop [hop] does not answer a and b (timed out)",
  ],
  [
    "one does not reach it",
    [unreachable],
    [{ ...doubtful, outcome: "partly" }],
    "node-refused: the next hop [hop] does not answer a, although it serves b (timed out)",
  ],
];

for (const [title, a, b, ...expected] of cases)
  test(`next hops: ${title}`, () => assert.deepEqual(findingsOf(trialsOf(a, b)), expected));

test("without root, the answers that the health check has published count", () => {
  const stateOf = (node: string, answer: string): string =>
    `<node_state id="${node}" uname="${node}"><transient_attributes id="${node}"><instance_attributes id="s${node}">
    <nvpair id="h${node}" name="check_hops" value='{"relayhost":${answer}}'/></instance_attributes></transient_attributes></node_state>`;
  const xml = `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><nodes><node id="a" uname="a"/><node id="b" uname="b"/></nodes>
    <resources><primitive id="check" class="ocf" provider="pulumi-pacemaker" type="check"><instance_attributes id="i">
    <nvpair id="n" name="service" value="mx"/></instance_attributes></primitive></resources><constraints/></configuration>
    <status>${stateOf("a", '[2,false,["b"]]')}${stateOf("b", "[0,true,[]]")}</status></cib>`;
  assert.deepEqual(findingsOf(withPublishedTrials(parseCib(xml), parsePlacement(xml), trialsOf())), [
    "node-refused: a next hop refuses b, although it serves a",
  ]);
});
