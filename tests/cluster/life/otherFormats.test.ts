import { test } from "node:test";
import { onlyOn } from "../../../harness/cluster";
import { readRecording, recordings } from "./golden/recording";
import { standardFormats, upgradeAgentsWithNodeOff, upgradeFrom } from "./upgrades";

for (const recording of recordings.filter((name) => !standardFormats.includes(name)).map(readRecording))
  // A recorded cluster has the units and files of one Debian release.
  for (const suite of onlyOn(recording.cluster.suite))
    test(`an upgrade from ${recording.name} takes over the running cluster (${suite})`, (t) =>
      upgradeFrom(t, recording));

const withAgents = readRecording("format-6");

for (const suite of onlyOn(withAgents.cluster.suite))
  test(`an upgrade from ${withAgents.name} reaches a node that was off (${suite})`, (t) =>
    upgradeAgentsWithNodeOff(t, withAgents));
