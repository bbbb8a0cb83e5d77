/** Evidence that a run did not wait or retry needlessly. It does not depend on how fast the machine is. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Outcome, Project } from "../../../harness/cluster";

/** Asserts that no wait for the cluster reached its time limit. */
export function noWaitTimedOut({ output }: Outcome): void {
  assert.doesNotMatch(output, /but timed out after \d+ s/);
  // The provider catches some of these errors. It reports progress after 10 s, 20 s, 40 s and so on, so a wait that
  // timed out has also left a report from the second half of its limit.
  const reports = output.matchAll(/still waiting for .*? \((\d+) s of at most (\d+) s\)/g);
  for (const [report, waited, limit] of reports) assert.ok(Number(waited) * 2 < Number(limit), report);
}

/**
 * Records the TCP connections that the project's Node.js processes try to open from now on. It works in the client,
 * because a host that is down cannot count them.
 *
 * @returns a function that gives the number of attempts so far to a host and port
 */
export function recordConnectionAttempts(
  project: Pick<Project, "dir" | "env">,
): (host: string, port: number) => number {
  const log = join(dirname(project.dir), "connection-attempts");
  const preload = `${log}.cjs`;
  writeFileSync(log, "");
  writeFileSync(
    preload,
    `const net = require("node:net");
const { connect } = net;
net.connect = (...args) => {
  require("node:fs").appendFileSync(${JSON.stringify(log)}, args[0]?.host + ":" + args[0]?.port + "\\n");
  return connect(...args);
};
`,
  );
  project.env.NODE_OPTIONS = `--require ${JSON.stringify(preload)}`;
  return (host, port) =>
    readFileSync(log, "utf8")
      .split("\n")
      .filter((line) => line === `${host}:${port}`).length;
}
