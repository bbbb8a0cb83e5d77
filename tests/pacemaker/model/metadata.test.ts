import test from "node:test";
import assert from "node:assert/strict";
import {
  validateAgentOptions,
  expectedOptionValue,
  parseAgentMetadata,
  parseClusterOptionMetadata,
} from "../../../provider/src/pacemaker/model/metadata";

/** As `crm_resource --show-metadata` prints it: a DOCTYPE, and what each parameter may have. */
const printed = `<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Some" version="1.0">
<version>1.1</version>
<parameters>
<parameter name="device" required="1"><content type="string" /></parameter>
<parameter name="tries" reloadable="1"><content type="integer" default="3" /></parameter>
<parameter name="fast"><content type="boolean" default="no" /></parameter>
<parameter name="kind"><content type="select"><option value="a"/><option value="b"/></content></parameter>
<parameter name="old"><deprecated><replaced-with name="device"/></deprecated><content type="string"/></parameter>
<parameter name="older" deprecated="1"><content type="string"/></parameter>
</parameters>
<actions><action name="start" timeout="20s" /></actions>
</resource-agent>`;

const metadata = parseAgentMetadata(printed)!;

test("an agent's parameter metadata", () => {
  assert.equal(metadata.get("device")?.isRequired, true);
  assert.equal(metadata.get("tries")?.isRequired, false);
  assert.deepEqual(
    [...metadata].filter(([, one]) => one.isReloadable).map(([name]) => name),
    ["tries"],
  );
  for (const text of ["", "no XML", "<other/>"]) assert.equal(parseAgentMetadata(text), undefined);
});

test("accepts valid options", () => {
  const taken: Record<string, string>[] = [{}, { tries: "-1", fast: "YES", kind: "b" }, { trace_ra: "1" }];
  for (const more of taken) assert.deepEqual(validateAgentOptions(metadata, { device: "/dev/x", ...more }), []);
});

test("ignores a parameter's type if the agent's own default does not match it", () => {
  const ping = parseAgentMetadata(
    `<resource-agent name="ping"><parameters>
<parameter name="dampen"><content type="integer" default="5s"/></parameter>
<parameter name="force_unmount"><content type="boolean" default="true"/></parameter>
<parameter name="deep"><content type="boolean" default="false"/></parameter>
</parameters></resource-agent>`,
  )!;
  assert.deepEqual(validateAgentOptions(ping, { dampen: "7s", force_unmount: "safe" }), []);
  assert.deepEqual(validateAgentOptions(ping, { force_unmount: "perhaps", deep: "safe" }), [
    "force_unmount must be true or false",
    "deep must be true or false",
  ]);
});

test("reports invalid options without their values", () => {
  assert.deepEqual(
    validateAgentOptions(metadata, {
      tries: "SECRET",
      fast: "SECRET",
      kind: "SECRET",
      devise: "SECRET",
      old: "SECRET",
      older: "SECRET",
    }),
    [
      "device is missing: the agent requires it",
      "tries must be a whole number",
      "fast must be true or false",
      "kind must be one of a, b",
      "devise is not a parameter of the agent: check the spelling",
      "old is deprecated: use device",
      "older is deprecated: leave it out",
    ],
  );
});

test("accepts existing or already missing options of a resource, but validates changes to them", () => {
  const present = { devise: "x", tries: "many" };
  for (const [options, mistakes] of [
    [present, []],
    // pcs also accepts a new value for an option that is already set.
    [{ ...present, devise: "y" }, []],
    [{ ...present, tries: "more" }, ["tries must be a whole number"]],
    [{ ...present, fats: "1" }, ["fats is not a parameter of the agent: check the spelling"]],
  ] as const)
    assert.deepEqual(validateAgentOptions(metadata, options, false, present), mistakes);
  assert.deepEqual(validateAgentOptions(metadata, {}, false, { device: "/dev/x" }), [
    "device is missing: the agent requires it",
  ]);
});

/** As fence agents say it: which old name a new one takes the place of stands with the new one, and both are required. */
const ofFencing = parseAgentMetadata(`<resource-agent name="fence_some"><parameters>
<parameter name="ip" required="1" obsoletes="ipaddr"><content type="string"/></parameter>
<parameter name="ipaddr" required="1" deprecated="1"><content type="string"/></parameter>
<parameter name="password" required="0" obsoletes="passwd"><content type="string"/></parameter>
<parameter name="passwd" required="0" deprecated="1"><content type="string"/></parameter>
</parameters></resource-agent>`)!;

test("handles a deprecated name of a fence agent's option", () => {
  const old = { ipaddr: "192.0.2.9", passwd: "SECRET" };
  for (const [options, present, mistakes] of [
    [{ ip: "192.0.2.9" }, undefined, []],
    [
      old,
      undefined,
      ["ip is missing: the agent requires it", "ipaddr is deprecated: use ip", "passwd is deprecated: use password"],
    ],
    // The cluster has it already.
    [old, old, []],
    [old, { ipaddr: "192.0.2.8" }, ["passwd is deprecated: use password"]],
    [{ passwd: "SECRET" }, old, ["ip is missing: the agent requires it"]],
  ] as const)
    assert.deepEqual(validateAgentOptions(ofFencing, options, true, present), mistakes);
});

test("reads Pacemaker's own options from one or several documents, and validates their values", () => {
  const one = `<pacemaker-result><resource-agent name="cluster-options"><parameters>
<parameter name="batch-limit" generated="0"><content type="integer" default="0"/></parameter>
<parameter name="load-threshold"><content type="percentage" default="80%"/></parameter>
</parameters></resource-agent></pacemaker-result>`;
  const daemons = ["schedulerd", "controld"].map(
    (name) =>
      `<?xml version="1.0"?>\n<resource-agent name="pacemaker-${name}"><parameters>` +
      `<parameter name="${name}-delay"><content type="time" default="60s"/></parameter></parameters></resource-agent>\n`,
  );
  assert.deepEqual(
    [...parseClusterOptionMetadata(one + daemons.join("")).keys()],
    ["batch-limit", "load-threshold", "schedulerd-delay", "controld-delay"],
  );
  assert.equal(parseClusterOptionMetadata("crm_attribute: unknown option").size, 0);
  const verdict = (type: string, value: string, name = "an-option") =>
    expectedOptionValue(
      name,
      {
        isRequired: false,
        isReloadable: false,
        isDeprecated: false,
        replacedWith: [],
        type,
        choices: ["stop", "freeze"],
      },
      value,
    );
  for (const [type, value] of [
    ["integer", "-1"],
    ["score", "-INFINITY"],
    ["nonnegative_integer", "500"],
    ["percentage", "80%"],
    ["duration", "PT5M"],
    ["time", "60"],
    ["boolean", "Yes"],
    ["select", "stop"],
    ["string", "anything"],
  ] as const)
    assert.equal(verdict(type, value), undefined, `${type} ${value}`);
  assert.equal(verdict("integer", "x"), "a whole number, INFINITY or -INFINITY");
  assert.equal(verdict("nonnegative_integer", "-1"), "a whole number that is not negative");
  assert.equal(verdict("percentage", "80"), `a percentage, such as "80%"`);
  assert.equal(verdict("timeout", "-1", "stonith-watchdog-timeout"), undefined);
  for (const value of ["soon", "-1"]) assert.equal(verdict("timeout", value), `a time with its unit, such as "30s"`);
  assert.equal(verdict("boolean", "perhaps"), "true or false");
  assert.equal(verdict("select", "go"), "one of stop, freeze");
});
