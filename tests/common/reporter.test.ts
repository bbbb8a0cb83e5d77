import assert from "node:assert/strict";
import test from "node:test";
import { MessageLog, Reporter } from "../../provider/src/common/reporter";

test("a run prints each notice once, whichever session finds it, and repeats only its progress", () => {
  const texts: string[] = [];
  const log = new MessageLog(({ text }) => Promise.resolve(void texts.push(text)));
  const [first, second] = [new Reporter(log), new Reporter(log)];
  for (const reporter of [first, first, second]) {
    reporter.warn("a", "is late");
    reporter.warn("b", "is late");
    reporter.note("a", "is copied");
    reporter.preview("a", "restarts");
    reporter.progress("a", 1, 2, "busy");
  }
  const progress = "still waiting for a (1 s of at most 2 s): busy";
  const notices = ["a: is late", "b: is late", "a: is copied", "expected: a: restarts"];
  assert.deepEqual(texts, [...notices, progress, progress, progress]);
});
