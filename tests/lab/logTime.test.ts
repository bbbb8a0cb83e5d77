import assert from "node:assert/strict";
import test from "node:test";
import { logTime } from "../../harness/life/logTime";

for (const [title, line, now, expected] of [
  ["from before New Year", "Dec 31 23:59:59.900 node-01", "2027-01-01T00:00:05Z", "2026-12-31T23:59:59.900Z"],
  ["from after New Year", "Jan 01 00:00:00.100 node-01", "2027-01-01T00:00:05Z", "2027-01-01T00:00:00.100Z"],
  ["of a node whose zone is ahead", "Jan  1 00:30:00 node-01", "2026-12-31T23:30:00Z", "2027-01-01T00:30:00.000Z"],
  ["of a leap day", "Feb 29 12:00:00.000 node-01", "2029-03-01T00:00:00Z", "2028-02-29T12:00:00.000Z"],
] as const)
  test(`a log line ${title} gets its own year`, () => {
    assert.equal(new Date(logTime(line, Date.parse(now))).toISOString(), expected);
  });
