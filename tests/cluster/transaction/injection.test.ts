import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { execOnNode } from "../../../lab";
import { buildStagingScript, parseStagingOutput } from "../../../provider/src/pacemaker/transaction/stage";
import { createPrimitive } from "../../../provider/src/pacemaker/pcs/commands";
import { parseXml, type XmlElement } from "../../../provider/src/pacemaker/model/xml";
import { metaAttributes } from "../../../provider/src/engine/lifecycle/schema";
import { cibText, configuration, freshLab, onEveryNode, oneSuite } from "../../../harness/cluster";

const canary = "/tmp/pacemaker-canary";
const hostile = [
  `'; touch ${canary}; '`,
  `"; touch ${canary}; "`,
  `$(touch ${canary})`,
  `\`touch ${canary}\``,
  `x\ntouch ${canary}\n`,
  `x' || touch ${canary} #`,
  `"/><nvpair id="evil" name="evil" value="evil"/><x y="`,
  "]]>&amp;&lt;<!--",
  "--force",
  "-f",
  "a=b=c",
  "\\",
  "%s%n",
  "*",
  "~",
  "🐘 grüße",
  " leading and trailing ",
  "a\tb\r\nc",
  "\u0007",
  "\u2028",
  "x".repeat(100_000),
];

function options(element: XmlElement, into: Map<string, string>): void {
  const { id = "", value } = element.attributes;
  const [, index] = /^r(\d+)-instance_attributes-fake$/.exec(id) ?? [];
  if (element.name === "nvpair" && index !== undefined) into.set(index, value ?? "");
  for (const child of element.children) options(child, into);
}

test("hostile values through a real pcs", async (t) => {
  const lab = await freshLab(t, oneSuite("bookworm"));

  /** Stages each value on a copy of the CIB, and returns the stored values by index, except those that pcs refuses. */
  async function stored(values: readonly string[]): Promise<Map<string, string>> {
    const node = lab.nodes[0]!.name;
    const cib = await cibText(lab, node);
    let left = values.map((value, index) => ({ value, index }));
    for (;;) {
      const commands = left.map(({ value, index }) =>
        createPrimitive({
          id: `r${index}`,
          agent: "ocf:heartbeat:Dummy",
          options: { fake: value },
          operations: { monitor: { interval: "30s" } },
          meta: {},
        }),
      );
      const boundary = `stage-${Math.random().toString(36).slice(2)}`;
      const { stdout, stderr } = await execOnNode(lab, node, ["/bin/sh", "-s"], {
        stdin: buildStagingScript(cib, commands, boundary),
        timeoutMs: 200_000,
      });
      const staged = parseStagingOutput(stdout + stderr, commands, boundary, node);
      if ("diff" in staged) {
        const found = new Map<string, string>();
        options(parseXml(staged.diff), found);
        return found;
      }
      assert.ok("refusedCommand" in staged, staged.error.message);
      left = left.filter((_, index) => index !== staged.refusedCommand);
    }
  }

  /** Whether input validation accepts the value. */
  const isInput = (value: string): boolean => metaAttributes.safeParse({ fake: value }).success;

  await t.test("are stored unchanged or rejected by input validation, and are never executed", async () => {
    const before = await configuration(lab);
    // tests/cluster/text has the values that only some versions of Pacemaker corrupt.
    const corrupted = /\p{Cc}/u;
    const kept = hostile.filter((value) => !corrupted.test(value));
    assert.deepEqual(hostile.filter(isInput), kept);
    const pieces = fc.constantFrom(
      "'",
      '"',
      "\\",
      "`",
      "$(",
      ")",
      ";",
      "&",
      "|",
      "<",
      ">",
      "--",
      "-",
      "=",
      " ",
      "#",
      "!",
      "{",
      "}",
      "*",
      "?",
      `touch ${canary}`,
    );
    const random = fc.sample(fc.array(pieces, { minLength: 1, maxLength: 12 }), { numRuns: 10, seed: 7 });
    const values = [...kept, ...random.map((words) => words.join(""))];
    const found = await stored(values);
    for (const [index, value] of found) assert.equal(value, values[Number(index)]);
    assert.equal(found.size, values.length, "pcs refused some");

    const seen = await onEveryNode(lab, `ls ${canary}* 2>/dev/null || true`);
    for (const text of Object.values(seen)) assert.equal(text, "");
    assert.equal(await configuration(lab), before);
  });

  await t.test("with a NUL are refused before anything is sent", () => {
    assert.throws(() => buildStagingScript("<cib/>", [["resource", "meta", "x", "a=\0"]], "boundary"), TypeError);
  });
});
