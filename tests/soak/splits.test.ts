import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Random } from "../../harness/random";
import { areSplit, nodeOf, portState, type Fault } from "../../harness/withoutQuorum/faults";
import { parseArguments } from "../../soak/arguments";
import {
  ableNodes,
  judgeHolders,
  judgeMail,
  judgeRevisions,
  mustUpdateSucceed,
  type Phase,
} from "../../soak/mail/splits/judge";
import { describeFault, drawRound, partitions, type Step, type System } from "../../soak/mail/splits/plan";

const [two, three] = [
  ["a", "b"],
  ["a", "b", "c"],
];
const daemons = {
  corosync: ["corosync"],
  pacemaker: ["pacemakerd", "pacemaker-based"],
  postfix: ["master", "qmgr"],
  agents: ["agents"],
  "systemd-journal": ["systemd-journal"],
};
const power = (node: string): Fault => ({ kind: "power", node });
const split = (...sides: string[][]): Fault => ({ kind: "heartbeats", sides });

const drawRounds = (system: System): Step[][] =>
  Array.from({ length: 2000 }, (_, number) => drawRound(new Random(1, number), system));
const faultsOf = (steps: readonly Step[], kind: "cause" | "undo"): Fault[] =>
  steps.flatMap(({ action }) => (action.kind === kind ? action.faults : []));

describe("the plan of a splits round", () => {
  const rounds = drawRounds({ nodes: three, daemons });
  const drawn = new Set(rounds.flatMap((steps) => faultsOf(steps, "cause")).map(describeFault));

  test("depends only on the seed and the system", () => {
    assert.deepEqual(drawRounds({ nodes: three, daemons }), rounds);
  });

  test("has one to three events, which all begin before a fault ends", () => {
    const counts = new Set<number>();
    for (const steps of [...rounds, ...drawRounds({ nodes: two, daemons })]) {
      const kinds = steps.map(({ action }) => action.kind);
      assert.match(kinds.join(" "), /^((cause|beginUpdate) )+(awaitUpdate )?undo( undo)*$/);
      assert.equal(kinds.includes("beginUpdate"), kinds.includes("awaitUpdate"));
      const count = kinds.filter((kind) => kind === "cause" || kind === "beginUpdate").length;
      assert.ok(steps[count - 1]!.awaitsMail);
      counts.add(count);
    }
    assert.deepEqual([...counts].sort(), [1, 2, 3]);
  });

  test("ends each fault once, and nothing else", () => {
    for (const steps of rounds) {
      const [caused, undone] = [faultsOf(steps, "cause"), faultsOf(steps, "undo")];
      assert.equal(undone.length, caused.length);
      assert.ok(caused.every((fault) => undone.includes(fault)));
    }
  });

  test("needs no process of a node that is off or frozen", () => {
    for (const steps of rounds)
      faultsOf(steps, "cause").forEach((fault, index, all) => {
        if (!["stall", "kill", "deadPacemaker", "freeze"].includes(fault.kind)) return;
        const earlier = all.slice(0, index).filter((one) => nodeOf(one) === nodeOf(fault));
        assert.deepEqual(
          earlier.filter(({ kind }) => kind === "power" || kind === "freeze"),
          [],
        );
      });
  });

  test("draws each partition of the nodes, and each single link between two", () => {
    assert.equal(partitions([1, 2, 3, 4]).length, 15);
    const sides = [...drawn].flatMap((text) => /^no heartbeats between (.*)/.exec(text)?.[1] ?? []);
    assert.deepEqual(sides.sort(), ["a | b", "a | b | c", "a | b+c", "a | c", "a+b | c", "b | a+c", "b | c"]);
  });

  test("draws each daemon that runs, and each link", () => {
    const signals = Object.entries(daemons).flatMap(([service, names]) =>
      [...names, "all"].flatMap((name) => ["stalled", "killed"].map((verb) => `${name} of ${service} ${verb} on b`)),
    );
    const links = ["cluster", "service"].flatMap((network) =>
      ["with", "without"].map((word) => `no ${network} network on b, ${word} carrier`),
    );
    assert.deepEqual(
      [...signals, ...links].filter((text) => !drawn.has(text)),
      [],
    );
  });

  test("often lets the holder's Postfix or service network fail in a split", () => {
    const isFailure = (fault: Fault): boolean => /(of postfix \w+|service network) on a/.test(describeFault(fault));
    const found = rounds
      .map((steps) => faultsOf(steps, "cause"))
      .filter(
        (faults) =>
          faults.some(isFailure) && (portState(faults, "a", "cluster") !== "up" || areSplit(faults, "a", "b")),
      );
    assert.ok(found.length > rounds.length / 20, String(found.length));
  });
});

describe("overlapping faults", () => {
  test("leave a port in the worst of their states", () => {
    const faults: Fault[] = [{ kind: "switch", keepsCarrier: true }, power("a")];
    assert.deepEqual(
      two.map((node) => portState(faults, node, "service")),
      ["down", "dead"],
    );
    assert.equal(portState([power("a"), split(["a"], ["b"])], "b", "cluster"), "up");
  });

  test("separate only nodes on different sides", () => {
    assert.deepEqual(
      three.map((node) => areSplit([split(["a"], ["b"])], "a", node)),
      [false, true, false],
    );
  });
});

describe("the nodes that could take mail", () => {
  const cases: [string, Fault[], string[]][] = [
    ["are all in a split", [split(["a"], ["b"], ["c"])], three],
    ["include the last one with power", [power("a"), power("b")], ["c"]],
    ["are none without the switch", [{ kind: "switch", keepsCarrier: true }], []],
    ["need no cluster network", [{ kind: "link", node: "b", network: "cluster", keepsCarrier: false }], three],
    ["need the service network", [{ kind: "link", node: "a", network: "service", keepsCarrier: true }], ["b", "c"]],
    ["need Postfix", [{ kind: "stall", node: "a", service: "postfix" }], ["b", "c"]],
    ["need no agent", [{ kind: "stall", node: "b", service: "agents" }], three],
    ["are not frozen", [{ kind: "freeze", node: "a", isSilent: false }], ["b", "c"]],
    ["include a holder without Pacemaker", [{ kind: "deadPacemaker", node: "a" }], three],
    ["include no other node without corosync", [{ kind: "stall", node: "b", service: "corosync" }], ["a", "c"]],
  ];
  for (const [name, faults, able] of cases) test(name, () => assert.deepEqual(ableNodes(three, faults, ["a"]), able));
});

test("an update must succeed only while nodes are missing and the others have quorum", () => {
  const cases: [string[], Fault[], boolean][] = [
    [three, [], true],
    [three, [power("a")], true],
    [three, [split(["a"], ["b", "c"])], true],
    [two, [power("a")], true],
    [two, [power("a"), power("b")], false],
    [three, [power("a"), power("b")], false],
    [three, [power("a"), split(["b"], ["c"])], false],
    [three, [split(["a"], ["b"])], false],
    [three, [{ kind: "stall", node: "a", service: "postfix" }], false],
  ];
  for (const [nodes, faults, expected] of cases)
    assert.equal(mustUpdateSucceed(nodes, faults), expected, faults.map(describeFault).join());
});

describe("the judge of the mail", () => {
  const phase = (second: number, ...able: string[]): Phase => ({ began: second * 1000, event: `at ${second}`, able });
  const judge = (phases: Phase[], seconds: number[], end: number, arrived = seconds.map(String)) => {
    const accepted = seconds.map((second) => ({ messageId: String(second), time: second * 1000 }));
    return judgeMail({ phases, end: end * 1000, clients: [{ name: "IPv6", accepted }], arrived });
  };
  const gap = (seconds: number, event: string): string =>
    `No mail of the IPv6 client was taken for ${seconds} s after "${event}", although b could take it.`;

  test("allows the bound after each event, and reports the whole gap", () => {
    assert.deepEqual(judge([phase(0, "b"), phase(40, "b")], [1, 80], 81), {
      accepted: 2,
      longestGapSeconds: 79,
      wrong: [],
    });
  });

  test("does not count the time in which no node could take mail", () => {
    assert.deepEqual(judge([phase(0, "b"), phase(2), phase(200, "b")], [1, 207], 208), {
      accepted: 2,
      longestGapSeconds: 7,
      wrong: [],
    });
  });

  test("fails for a long gap at the beginning, in the middle or at the end of a phase", () => {
    for (const seconds of [
      [46, 47],
      [1, 47],
      [1, 2],
    ])
      assert.deepEqual(judge([phase(0, "b")], seconds, 48).wrong, [gap(46, "at 0")]);
  });

  test("fails if no message was accepted at all", () => {
    assert.deepEqual(judge([phase(0), phase(10, "b")], [], 60).wrong, [gap(50, "at 10")]);
  });

  test("fails for an accepted message that the relay lacks", () => {
    assert.deepEqual(judge([phase(0, "b")], [1, 2, 3], 4, ["1", "3", "3"]).wrong, [
      "1 of the accepted messages did not reach the relay, such as 2.",
    ]);
  });
});

test("the addresses must be on one and the same node", () => {
  assert.equal(judgeHolders({ x: ["a"], y: ["a"] }), undefined);
  assert.equal(judgeHolders({ x: ["a", "b"], y: ["a"] }), "x is on a and b, and y is on a");
  assert.equal(judgeHolders({ x: ["a"], y: ["b"] }), "x is on a, and y is on b");
  assert.equal(judgeHolders({ x: [], y: [] }), "x is on no node, and y is on no node");
});

test("a returning node may be outdated, but may not undo an update", () => {
  const [current, outdated] = [
    { cib: 2, postfix: 2 },
    { cib: 2, postfix: 1 },
  ];
  assert.deepEqual(judgeRevisions(2, ["a"], { a: current, b: outdated }), []);
  assert.deepEqual(judgeRevisions(2, ["a"], { a: { cib: 1, postfix: 1 } }), [
    "The CIB of a has revision 1 instead of 2.",
    "Postfix on a is back at revision 1.",
  ]);
  assert.deepEqual(judgeRevisions(2, [], { a: outdated }), [
    "The update has succeeded, but has changed Postfix on no node.",
  ]);
});

test("the splits rounds run only when they are named, on both releases and both sizes", () => {
  const splits = ["mail", "--only", "splits"];
  assert.ok(!parseArguments(["mail"]).mailKinds.includes("splits"));
  assert.deepEqual(parseArguments(splits).suites, ["bookworm", "trixie"]);
  assert.deepEqual(parseArguments(splits).sizes, [2, 3]);
  assert.deepEqual(parseArguments([...splits, "--nodes", "3"]).sizes, [3]);
  assert.throws(() => parseArguments([...splits, "--nodes", "4"]), { message: '--nodes takes 2 or 3, not "4".' });
  assert.throws(() => parseArguments(["mail", "--nodes", "2"]), { message: "--nodes needs --only splits." });
});
