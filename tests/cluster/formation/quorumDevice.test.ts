import assert from "node:assert/strict";
import { test } from "node:test";
import { startNode, stopNode, type Lab } from "../../../lab";
import { banner, eventually, freshMachines, nothingChanged, succeeded, suitesOr } from "../harness";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  hostsOf,
  long,
  namesOf,
  noFencing,
  projectOf,
  smtpAfterFencing,
  votes,
  withoutMissedGreeting,
} from "./support";

const device = `quorumDevice: { connection: { ...login, hosts: ["192.0.2.13"] } }`;

const hasVotes = (lab: Lab, node: string, count: number) =>
  eventually(
    `${count} votes and quorum on ${node}`,
    async () => new RegExp(`Quorate:\\s+Yes[^]*Total votes:\\s+${count}`).test(await votes(lab, node)) || undefined,
    90,
  );

for (const suite of suitesOr("bookworm"))
  test(`two nodes and a quorum device survive the loss of any one of the three (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 4);
    const programOf = (numbers: number[], inputs: string): string =>
      clusterProgram(hostsOf(...numbers), inputs, noFencing + smtpAfterFencing());
    const project = await projectOf(t, lab, programOf([1, 2], device));
    succeeded(await project.up([], long));
    assert.doesNotMatch(await corosyncConf(lab), /two_node/);
    assert.match(await votes(lab), /Total votes:\s+3[^]*Qdevice/);
    assert.ok(!(await project.exportText()).includes("PRIVATE KEY"));
    nothingChanged(await project.up(["--refresh"]));

    for (const [lost, left] of [
      ["node-01", "node-02"],
      ["node-02", "node-01"],
      ["node-03", "node-01"],
    ] as const) {
      await stopNode(lab, lost);
      await hasVotes(lab, left, 2);
      assert.match(await banner(lab, 60), new RegExp(`^220 ${left}`));
      await startNode(lab, lost);
      for (const node of namesOf(1, 2)) await hasVotes(lab, node, 3);
      await eventually("both nodes", () => assertNodes(lab, namesOf(1, 2)).then(() => true), 60);
    }

    await withoutMissedGreeting(lab, async () => {
      for (const [numbers, inputs, total] of [
        [[1, 4], device, 3],
        [[1, 4], "", 2],
        [[1, 4], device.replace("} }", '}, algorithm: "lms" }'), 3],
      ] as [number[], string, number][]) {
        project.writeProgram(programOf(numbers, inputs));
        succeeded(await project.up([], long));
        await assertNodes(lab, namesOf(...numbers));
        assert.match(await votes(lab, "node-04"), new RegExp(`Total votes:\\s+${total}`));
        assert.equal((await corosyncConf(lab)).includes("two_node"), inputs === "");
      }
    });
  });
