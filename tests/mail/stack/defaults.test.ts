/** Checks what an SmtpStack declares unasked, what turns that off, and what it says where a default cannot work. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { SmtpStack, type SmtpStackArgs } from "../../../provider/src";
import { unwrapDeep } from "../../../provider/src/cli/plugin/secrets";

type Properties = Record<string, unknown>;

/** Runs a program without a provider. */
async function declare(t: TestContext, args: Partial<SmtpStackArgs>) {
  const parts = new Map<string, Properties>();
  const warn = t.mock.method(pulumi.log, "warn", () => Promise.resolve());
  const newResource = ({ name, inputs }: pulumi.runtime.MockResourceArgs) => {
    parts.set(name, unwrapDeep(inputs) as Properties);
    return { id: name, state: inputs as Properties };
  };
  await pulumi.runtime.setMocks({ newResource, call: () => ({}) });
  const stack = new SmtpStack("smtp", {
    connection: { hosts: ["node-01"] },
    ip: "192.0.2.25",
    cidrNetmask: 24,
    ...args,
  });
  await new Promise((resolve) => stack.group.urn.apply(resolve));
  await pulumi.runtime.disconnect();
  const check = parts.get("smtp-smtp_check") as { operations: { monitor: { OCF_CHECK_LEVEL?: number }[] } } | undefined;
  return {
    parts,
    warnings: warn.mock.calls.map((call) => call.arguments[0]),
    features: {
      /** The tens are the intake test. The ones are 1 for the network test, or 2 with a gate. */
      level: check && (check.operations.monitor[0]!.OCF_CHECK_LEVEL ?? 0),
      drain: parts.has("smtp-smtp_drain-clone"),
      sticky: parts.get("smtp_ip")!.sticky === true,
      standby: parts.get("smtp-stack")!.standby,
    },
  };
}

const defaults = { level: 11, drain: true, sticky: true, standby: undefined };

const cases: [title: string, args: () => Partial<SmtpStackArgs>, differences: object, warning?: RegExp][] = [
  ["only an address", () => ({}), {}],
  ["the times of the check", () => ({ healthCheck: { failures: 2 } }), {}],
  ["healthCheck: false", () => ({ healthCheck: false }), { level: undefined }],
  ["acceptsMail: false", () => ({ healthCheck: { acceptsMail: false } }), { level: 1 }],
  ["network: false", () => ({ healthCheck: { network: pulumi.output(false) } }), { level: 10 }],
  ["autoDrain: false", () => ({ autoDrain: false }), { drain: false }],
  ["a stickiness of 0", () => ({ meta: { "resource-stickiness": 0 } }), { sticky: false }],
  ["other meta attributes", () => ({ meta: pulumi.output({ priority: 5 }) }), {}],
  ["hot standby", () => ({ standby: "hot" }), { drain: false, standby: "hot" }],
  ["waitForQuorum: false", () => ({ waitForQuorum: false }), { level: 12, drain: false, standby: "hot" }],
  ["waitForFencing: false", () => ({ waitForFencing: false }), {}],
  [
    "a short stop",
    () => ({ timeouts: { stop: "5s" } }),
    { level: undefined },
    /no health check: timeouts\.stop is "5s"/,
  ],
  ["a short stop and no check", () => ({ timeouts: { stop: "5s" }, healthCheck: false }), { level: undefined }],
  ["no port", () => ({ listeningPorts: [] }), { level: undefined }, /no health check: listeningPorts names no port/],
  [
    "services that a drain cannot run",
    () => ({ requires: ["clamav-daemon", "amavis"] }),
    { drain: false },
    /Mail waits on a passive node.*"clamav-daemon".*"autoDrain: false"/,
  ],
  [
    "another mail server",
    () => ({ unit: "exim4" }),
    { level: 1, drain: false },
    /only asks for a greeting, because "exim4".*\nMail waits on a passive node/,
  ],
  ["another mail server as an Output", () => ({ unit: pulumi.output("exim4") }), { level: 1 }, /Mail waits/],
];

for (const [title, args, differences, warning] of cases)
  test(`the defaults of a stack with ${title}`, async (t) => {
    const { features, warnings } = await declare(t, args());
    assert.deepEqual(features, { ...defaults, ...differences });
    assert.equal(warnings.length, warning ? 1 : 0, warnings.join("\n"));
    if (warning) assert.match(warnings[0]!, warning);
  });

test("a short stop that is an Output leaves the check without an instance", async (t) => {
  const { parts, warnings } = await declare(t, { timeouts: pulumi.output({ stop: "5s" }) });
  assert.deepEqual(parts.get("smtp-smtp_check-clone")!.meta, { "clone-max": 0 });
  assert.match(warnings.join(), /no health check: timeouts\.stop is "5s"/);
});

test("an empty stickiness turns the default off, and is written nowhere", async (t) => {
  const { parts, features } = await declare(t, { standby: "cold", meta: { "resource-stickiness": "", priority: 5 } });
  assert.equal(features.sticky, false);
  for (const name of ["smtp_ip", "smtp-stack"]) assert.deepEqual(parts.get(name)!.meta, { priority: 5 });
});

test("only a report of crashes that the program has asked for can be refused", async (t) => {
  const { parts } = await declare(t, { requires: ["opendkim", { unit: "dovecot", reportCrashes: true }] });
  const inputs = ["smtp_service", "smtp_opendkim", "smtp_dovecot"].map((name) => parts.get(name)!);
  assert.deepEqual(
    inputs.map(({ reportCrashes, crashReportIsOptional }) => [reportCrashes, crashReportIsOptional]),
    [
      [true, true],
      [true, true],
      [true, undefined],
    ],
  );
});

test("the smallest stack leaves fencing on", async (t) => {
  const { parts } = await declare(t, {});
  assert.equal(parts.has("smtp-smtp_gate"), false);
  assert.equal(parts.get("smtp_ip")!.waitForFencing, undefined);
});
