/** The two lint rules against tests without an assertion. Each sample marks the lines that must be reported. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ESLint } from "eslint";
import { REPO } from "../../harness/places";
import { scratch } from "../ssh/scratch";

const markedLines = (sample: string): number[] =>
  sample.split("\n").flatMap((line, index) => (line.endsWith(" reported") ? [index + 1] : []));

const typeScript = `
import assert, { equal } from "node:assert/strict";
import check, { describe, it, test, type TestContext } from "node:test";
import { eventually, onLab } from "../../harness/cluster";
import { refused } from "../ssh/support";

declare const work: () => Promise<number>;
declare const stub: { answer: () => void };
const isOne = (value: number) => assert.equal(value, 1);
const assertNothing = (value: number) => void value;
const prepare = async () => { isOne(await work()); return 1; };
const again = (): void => again();
const idle = async () => void (await work());
const whole = async () => isOne(await work());
const step = (t: TestContext, title: string, run: () => unknown) => t.test(title, async () => { await run(); });
const gives = (title: string, run: () => number) => test(title, () => isOne(run()));

test("only a call", async () => { await work(); }); // reported
it("with options", { timeout: 1 }, () => {}); // reported
check("under another name", () => {}); // reported
test.skip("skipped", () => {}); // reported
test("a named body", idle); // reported
test("nothing throws", () => assert.doesNotThrow(work)); // reported
test("nothing rejects", () => assert.doesNotReject(work)); // reported
test("constants", () => { assert.ok(true, String(1)); assert(1); assert.equal(1, 1); }); // reported
test("a narrowed type", () => void (process.env.HOME ?? assert.fail())); // reported
test("a helper with a promising name", () => assertNothing(1)); // reported
test("a helper that calls itself", () => again()); // reported
test("a preparation that asserts", async () => { const one = await prepare(); assertNothing(one); }); // reported
test("a stub that asserts", () => { stub.answer = () => isOne(2); }); // reported
test("a wait", () => eventually("it", work).then(() => {})); // reported
onLab("trixie", "a lab", (lab) => {
  test("in a lab", () => void lab()); // reported
});
test("a parent", async (t) => {
  await t.test("a subtest", idle); // reported
  await step(t, "a step", () => work()); // reported
  await t.test("a subtest", whole);
  await step(t, "a step", whole);
});

describe("a suite", () => {});
describe.skip("a skipped suite", () => {});
test("a method", async () => assert.equal(await work(), 1));
test("a named import", async () => equal(await work(), 1));
test("the function itself", async () => assert(await work()));
test("an error", () => assert.rejects(work));
test("a helper", async () => { await whole(); });
test("a helper of another file", async () => { await refused(work(), "auth"); });
test("helpers at once", async () => { await Promise.all([1, 2].map(isOne)); });
test("a callback", () => [1].forEach((one) => { assert.equal(one, 1); }));
gives("a declarer that asserts", () => 1);
`;

test("ESLint reports the TypeScript tests that assert nothing, and no others", async () => {
  // The text stands in for this file, because only a file of tsconfig.json has types. In a single run, which the parser
  // assumes in CI, it would read the file from the disk.
  const overrideConfig = { languageOptions: { parserOptions: { disallowAutomaticSingleRunInference: true } } };
  const [result] = await new ESLint({ cwd: REPO, overrideConfig }).lintText(typeScript, { filePath: __filename });
  assert.equal(result?.fatalErrorCount, 0, JSON.stringify(result?.messages));
  const findings = result.messages.filter(({ ruleId }) => ruleId === "local/tests-assert");
  assert.deepEqual(
    findings.map(({ line }) => line),
    markedLines(typeScript),
  );
});

const python = `
def is_one(value): assert value == 1
def assert_nothing(value): pass
def prepare(): is_one(work()); return 1
def again(): again()

def test_only_a_call(): work()  # reported
def test_constants(): assert True; assert 1 == 1  # reported
def test_a_promising_name(): assert_nothing(1)  # reported
def test_a_helper_that_calls_itself(): again()  # reported
def test_a_preparation(): work(prepare())  # reported
def test_a_stub():  # reported
    def answer(value): assert value
    work(answer)

def test_a_statement(): assert work()
def test_a_helper(): is_one(work())
def test_a_mock(run): run.assert_not_called()
def test_an_error():
    with pytest.raises(ValueError): work()

class Cases(unittest.TestCase):
    def expect(self, value): self.assertEqual(value, 1)
    def test_only_a_call(self): work()  # reported
    def test_a_constant(self): self.assertTrue(True)  # reported
    def test_a_method(self): self.assertTrue(work())
    def test_a_helper(self): self.expect(work())
`;

test("the script reports the Python tests that assert nothing, and no others", (t) => {
  const folder = scratch();
  t.after(folder.remove);
  const file = join(folder.path, "test_sample.py");
  writeFileSync(file, python);
  const script = join(REPO, "scripts/pytestAssertions.py");
  const { status, stdout, stderr } = spawnSync("python3", [script, file], { encoding: "utf8" });
  assert.deepEqual([status, stderr], [1, ""]);
  const lines = [...stdout.matchAll(/test_sample\.py:(\d+): test_\w+ has no assertion/g)].map(([, line]) =>
    Number(line),
  );
  assert.deepEqual(lines, markedLines(python));
});
