import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { formatLintFindings } from "../../../provider/src/cli/lintCommand";
import { run } from "../../../provider/src/cli/run";

async function command(...argv: string[]) {
  let [out, err] = ["", ""];
  const code = await run(argv, { out: (text) => (out += text), err: (text) => (err += text) });
  return { code, out, err };
}

describe("pulumi-pacemaker lint", () => {
  test("refuses an unknown rule name before it contacts a node", async () => {
    const { code, err } = await command("lint", "--host", "192.0.2.11", "--ignore", "sticky");
    assert.equal(code, 2);
    assert.match(
      err,
      /^pulumi-pacemaker: --ignore sticky: there is no such lint rule\. The rules are nodes-disagree, /,
    );
  });

  test("refuses a longest outage that is not a duration", async () => {
    for (const text of ["soon", "0"]) {
      const { code, err } = await command("lint", "--host", "192.0.2.11", "--longest-outage", text);
      assert.equal(code, 2);
      assert.match(err, new RegExp(`^pulumi-pacemaker: --longest-outage ${text}: must be a duration, such as 60s`));
    }
  });

  test("refuses positional arguments", async () => {
    const { code, err } = await command("lint", "node-01");
    assert.equal(code, 2);
    assert.match(err, /^pulumi-pacemaker: lint does not accept the argument "node-01"\n/);
  });

  test("prints the object, the reason, the fix and the nodes of each finding", () => {
    const finding = { name: "enabled-unit", object: "web", why: "Why." };
    assert.equal(
      formatLintFindings([
        { ...finding, command: "systemctl disable nginx", on: ["a", "b"] },
        { ...finding, command: "pcs", otherwise: "Or declare it." },
      ]),
      `enabled-unit: web
  Why.
    systemctl disable nginx    # on a, b

enabled-unit: web
  Why.
    pcs
  Or declare it.
`,
    );
  });
});
