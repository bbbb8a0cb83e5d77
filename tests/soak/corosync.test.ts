/** The plan and the verdict of the corosync soak. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { parseArguments } from "../../soak/arguments";
import { parseCmap, parseVotes, type NodeState, type PacemakerState } from "../../soak/corosync/observe";
import { reloadedOptions, restartedOptions, type SoakOption } from "../../soak/corosync/options";
import { planRounds, type Round } from "../../soak/corosync/plan";
import { describeChanges, sourceOf, type Program } from "../../soak/corosync/program";
import { validityOf, validityOfChange } from "../../soak/corosync/validity";
import { judge, judgeVotes, type Evidence } from "../../soak/corosync/verdict";

const seeds = [...Array(200).keys()];

describe("the plan of the corosync soak", () => {
  test("a round depends only on the seed and its number", () => {
    const rounds = planRounds(7, 1, 45);
    for (const round of rounds) assert.deepEqual(planRounds(7, round.number, 1), [round]);
    assert.notDeepEqual(planRounds(8, 1, 45), rounds);
  });

  test("a round starts from a valid program, and has two to four nodes with the service's node among them", () => {
    for (const { before, program } of seeds.flatMap((seed) => planRounds(seed, 1, 40))) {
      assert.equal(validityOf(before), "valid");
      assert.match(program.nodes.join(""), /^1(?=.)2?3?4?$/);
    }
  });

  test("twenty rounds nearly always have each kind of change", () => {
    const is = ({ before, program }: Round, validity: string): boolean =>
      validityOfChange(before, program) === validity;
    const changes = ({ before, program }: Round, options: readonly SoakOption[]): boolean =>
      options.some(({ path }) => before.options[path] !== program.options[path]);
    const kinds: Record<string, (round: Round) => boolean> = {
      reload: (round) => is(round, "valid") && changes(round, reloadedOptions) && !changes(round, restartedOptions),
      restart: (round) => is(round, "valid") && changes(round, restartedOptions),
      join: (round) => is(round, "valid") && round.program.nodes.some((node) => !round.before.nodes.includes(node)),
      leave: (round) => is(round, "valid") && round.before.nodes.some((node) => !round.program.nodes.includes(node)),
      device: (round) => is(round, "valid") && round.program.device !== undefined,
      schema: (round) => is(round, "schema"),
      "corosync -t": (round) => is(round, "corosync -t"),
      "votequorum, by options": (round) => is(round, "votequorum") && changes(round, restartedOptions),
      "votequorum, by nodes": (round) => is(round, "votequorum") && !changes(round, restartedOptions),
      "after a refused program": (round) => round.continuesRefused,
    };
    const plans = seeds.map((seed) => planRounds(seed, 1, 20));
    for (const [kind, matches] of Object.entries(kinds)) {
      const count = plans.filter((rounds) => rounds.some(matches)).length;
      assert.ok(count >= 0.95 * seeds.length, `${kind} is in ${count} of ${seeds.length} plans`);
    }
  });

  test("the tie breaker is judged for each number of nodes on the way", () => {
    const options = { "quorum.auto_tie_breaker": true, "quorum.last_man_standing": true };
    const fromFour = (nodes: number[], more: Program["options"] = {}): string =>
      validityOfChange({ nodes: [1, 2, 3, 4], options }, { nodes, options: { ...options, ...more } });
    assert.equal(fromFour([1, 2, 3, 4]), "valid");
    assert.equal(fromFour([1, 2, 3]), "votequorum");
    assert.equal(fromFour([1, 2]), "doubtful");
    assert.equal(fromFour([1, 2, 3], { "quorum.wait_for_all": true }), "valid");
  });

  test("a program is written as inputs, and described by its differences", () => {
    const program: Program = { nodes: [1, 3], device: "lms", options: { "transport.links.0.mcastport": 6000 } };
    assert.match(sourceOf(program), /transport: \{"links":\[\{"mcastport":6000\}\]\},\s+quorumDevice: .*2\.15.*"lms"/);
    assert.deepEqual(describeChanges({ nodes: [1, 2], options: { "totem.join": 100 } }, program), [
      "nodes 1,2 to 1,3",
      "device lms",
      "no totem.join",
      "transport.links.0.mcastport=6000",
    ]);
  });

  test("it has twenty rounds by default, and takes no existing lab", () => {
    assert.equal(parseArguments(["corosync"]).rounds, 20);
    assert.equal(parseArguments(["chaos"]).rounds, 100);
    assert.throws(() => parseArguments(["corosync", "--lab", "mine"]), /cannot use --lab/);
  });
});

describe("the verdict of the corosync soak", () => {
  const pingTimeout = "runtime.config.totem.interface.0.knet_ping_timeout";
  const cmap = parseCmap(`${pingTimeout} (u32) = 2000
runtime.config.totem.token (u32) = 4000
totem.crypto_cipher (str) = aes256
totem.crypto_hash (str) = sha256
totem.token (u32) = 4000
`);
  const votes = parseVotes("Expected votes:   2\nTotal votes:      2\nFlags:            2Node Quorate WaitForAll \n");
  const names = ["node-01", "node-02"];
  const snapshot = { files: { "node-01": "a", "node-02": "a", "node-03": "default" }, masterPid: "70" };
  const greeting = { t: 1, endedMs: 1_010, ok: true, banner: "220 node-01" };
  const pacemaker: PacemakerState = { nodes: names, active: names, isInMaintenance: false, marks: [] };
  const node: NodeState = {
    name: "node-01",
    running: { value: cmap },
    restarted: { value: cmap },
    votes: { value: votes },
  };
  const good: Evidence = {
    validity: "valid",
    result: "accepted",
    before: snapshot,
    after: snapshot,
    answers: [greeting],
    inEffect: { nodes: [1, 2], options: { "totem.token": 4000 } },
    cluster: { nodes: [node], pacemaker: { value: pacemaker }, pending: [] },
  };
  const onNode = (state: Partial<NodeState>): Partial<Evidence> => ({
    cluster: { ...good.cluster, nodes: [{ ...node, ...state }] },
  });
  const inPacemaker = (state: Partial<PacemakerState>): Partial<Evidence> => ({
    cluster: { ...good.cluster, pacemaker: { value: { ...pacemaker, ...state } } },
  });
  const withFile = (name: string): Partial<Evidence> => ({
    after: { ...snapshot, files: { ...snapshot.files, [name]: "b" } },
  });
  const longPing = { value: { ...cmap, [pingTimeout]: "5000" } };

  test("a round holds if its result is allowed and the cluster is in order", () => {
    assert.deepEqual(judge(good), []);
    assert.deepEqual(judge({ ...good, validity: "votequorum", result: "refused" }), []);
    assert.deepEqual(judge({ ...good, validity: "doubtful", result: "refused" }), []);
    assert.deepEqual(judge({ ...good, validity: "doubtful" }), []);
  });

  test("a quorum device has the votes of its algorithm", () => {
    const flags = ["Quorate", "Qdevice"];
    const program: Program = { nodes: [1, 2, 3], options: {} };
    assert.deepEqual(judgeVotes({ ...program, device: "ffsplit" }, { expected: 4, total: 4, flags }), []);
    assert.deepEqual(judgeVotes({ ...program, device: "lms" }, { expected: 5, total: 5, flags }), []);
    assert.match(judgeVotes({ ...program, device: "lms" }, { expected: 5, total: 3, flags }).join(), /3 of 5/);
  });

  const faults: [string, Partial<Evidence>, RegExp][] = [
    ["a refused valid program", { result: "refused" }, /valid program was refused/],
    ["an accepted invalid program", { validity: "votequorum" }, /votequorum refuses was accepted/],
    ["an update without an end", { validity: "schema", result: "timed out" }, /time limit/],
    ["a restart of Postfix", { after: { ...snapshot, masterPid: "71" } }, /pid 70, and now has 71/],
    [
      "a missed greeting",
      { answers: [greeting, { t: 2, endedMs: 2_010, ok: false, banner: "refused" }] },
      /1 of 2 connections/,
    ],
    ["a second server", { answers: [greeting, { ...greeting, banner: "220 node-02" }] }, /2 servers/],
    ["a refusal that writes", { validity: "schema", result: "refused", ...withFile("node-03") }, /files on node-03/],
    ["different files", withFile("node-02"), /not have the same corosync.conf/],
    ["a pending step", { cluster: { ...good.cluster, pending: ["node-03"] } }, /node-03: The mark/],
    ["a silent Pacemaker", { cluster: { ...good.cluster, pacemaker: { failure: "down" } } }, /not answer: down/],
    ["a missing node", inPacemaker({ nodes: ["node-01"] }), /instead of node-01, node-02/],
    ["an offline node", inPacemaker({ active: ["node-01"] }), /node-02 is offline/],
    ["maintenance mode", inPacemaker({ isInMaintenance: true }), /maintenance mode/],
    ["a mark in the CIB", inPacemaker({ marks: ["pulumi-maintenance"] }), /left in the CIB/],
    ["stale expected votes", onNode({ votes: { value: { ...votes, expected: 3 } } }), /2 of 3 expected/],
    ["lost quorum", onNode({ votes: { value: { ...votes, flags: [] } } }), /lacks the flag Quorate/],
    ["a file that does not start", onNode({ restarted: { failure: "odd sized" } }), /file on disk: odd sized/],
    ["an option that is not applied", { inEffect: { nodes: [1, 2], options: { "totem.token": 5000 } } }, /of 5000/],
    ["an option that is not removed", { inEffect: { nodes: [1, 2], options: {} } }, /4000, instead of not set/],
    ["a ping timeout above the token", onNode({ running: longPing, restarted: longPing }), /not below the token/],
    ["a stale timer", onNode({ running: { value: { ...cmap, [pingTimeout]: "1500" } } }), /would be 2000/],
  ];
  for (const [name, change, message] of faults)
    test(`it reports ${name}`, () => {
      const wrong = judge({ ...good, ...change });
      assert.equal(wrong.length, 1, wrong.join("\n"));
      assert.match(wrong[0]!, message);
    });
});
