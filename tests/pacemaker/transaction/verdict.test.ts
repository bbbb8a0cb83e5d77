import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { findAddedErrors, referenceCib } from "../../../provider/src/pacemaker/transaction/verifyCib";

const duplicate = (id: string) => `Operation ${id} is duplicate of o1`;
const noDevice = "Resource start-up disabled since no STONITH resources have been defined";

/** How each version prints an error, a warning, and the summary for each. 2.1.5 prints no warnings with one -V. */
const versions = {
  "2.1.5": {
    error: (text: string) => [`(is_op_dup) \terror: ${text}`],
    warning: () => [],
    errors: ["crm_verify: Errors found during check: config not valid"],
    warnings: ["crm_verify: Warnings found during check: config may not be valid"],
  },
  "2.1.7": {
    error: (text: string) => [text],
    warning: (text: string) => [text],
    errors: ["crm_verify: Errors found during check: config not valid"],
    warnings: ["crm_verify: Warnings found during check: config may not be valid"],
  },
  "3.0.0": {
    error: (text: string) => [`error: ${text}`],
    warning: (text: string) => [`warning: ${text}`],
    errors: ["error: CIB did not pass schema validation", "Configuration invalid (with errors)"],
    warnings: ["Configuration invalid (with warnings)"],
  },
  "3.0.2": {
    error: (text: string) => [`error: ${text.replace("STONITH", "fencing")}`],
    warning: (text: string) => [`warning: ${text}`],
    errors: ["error: CIB did not pass schema validation", "Configuration invalid"],
    warnings: ["Configuration may need attention"],
  },
};

for (const [version, { error, warning, errors, warnings }] of Object.entries(versions))
  describe(`crm_verify ${version}`, () => {
    const verdict = (...lines: string[][]) => ({ code: 78, output: `${lines.flat().join("\n")}\n` });
    const unclean = warning("Node n1 is unclean but cannot be fenced");
    const clean = { code: 0, output: "" };
    const warned = verdict(unclean, warnings);
    const invalid = verdict(error(duplicate("o2")), unclean, errors);
    const reference = verdict(error(noDevice), unclean, errors);
    const added = (old: typeof clean, changed: typeof clean, mayLackDevice = true) =>
      findAddedErrors({ old, changed, reference }, mayLackDevice);

    test("a new warning passes", () => {
      assert.equal(added(clean, warned), undefined);
      const legacy = warning("Support for legacy name 'stonith-enabled' is deprecated");
      assert.equal(added(warned, verdict(legacy, unclean, warnings)), undefined);
    });

    test("an error that the CIB already had passes", () => {
      assert.equal(added(invalid, invalid), undefined);
      assert.equal(added(invalid, warned), undefined);
    });

    test("a new error is refused if the CIB already had warnings or other errors", () => {
      assert.equal(added(warned, invalid), [...error(duplicate("o2")), ...errors].join("\n"));
      const two = verdict(error(duplicate("o2")), error(duplicate("o3")), unclean, errors);
      assert.equal(added(invalid, two), error(duplicate("o3"))[0]);
    });

    test("a new schema error, which has no severity prefix, is refused if the CIB already had other errors", () => {
      const line = "Did not expect element foo there";
      assert.equal(added(invalid, verdict([line], errors)), line);
    });

    test("a missing fencing device passes only where that is allowed", () => {
      assert.equal(added(warned, reference), undefined);
      assert.match(added(clean, reference, false)!, /Resource start-up disabled/);
    });

    test("a crash is refused", () => {
      assert.equal(added(warned, { code: 139, output: "Segmentation fault" }), "Segmentation fault");
    });
  });

test("the reference CIB has the schema and the nodes of the cluster, and no resources", () => {
  const cib =
    `<cib validate-with="pacemaker-3.9"><configuration><nodes><node id="1" uname="n1"/><node id="2" uname="n2">` +
    `<utilization id-ref="u"/></node></nodes><resources><group id="g"/></resources></configuration>` +
    `<status><node_state id="1"/></status></cib>`;
  assert.match(
    referenceCib(cib),
    /^<cib validate-with="pacemaker-3.9"><configuration>.*<nodes><node id="1" uname="n1"\/><node id="2" uname="n2"\/><\/nodes><resources\/><constraints\/><\/configuration><status\/><\/cib>$/,
  );
});
