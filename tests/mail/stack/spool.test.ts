/** What an SmtpStack declares for its `spool`, and which inputs it refuses. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { SmtpStack, type SmtpStackArgs } from "../../../provider/src";

const stack = { connection: { hosts: ["127.0.0.1"], port: 9 }, ip: "192.0.2.25", cidrNetmask: 24 };
const spool = { device: "/dev/shared", fstype: "ext4" };
const registered = new Map<string, Record<string, unknown>>();

// A message that a program has not sent yet would otherwise reach the mocks of the next file.
after(() => pulumi.runtime.disconnect());

before(() =>
  pulumi.runtime.setMocks({
    call: () => ({}),
    newResource: ({ name, inputs }) => {
      registered.set(name, inputs as Record<string, unknown>);
      return { id: name, state: inputs as Record<string, unknown> };
    },
  }),
);

async function declare(name: string, args: Partial<SmtpStackArgs>): Promise<string[]> {
  const made = new SmtpStack(name, { ...stack, ...args });
  return new Promise((resolve) => made.group.members.apply(resolve));
}

test("the spool of a further instance is mounted at its queue first, and prepared before each service", async () => {
  const members = await declare("mx", { spool, unit: "postfix@mx", requires: ["opendkim"] });
  assert.deepEqual(members, ["mx_spool", "mx_ip", "mx_opendkim", "mx_service"]);
  const { options, spoolOf } = registered.get("mx_spool")!;
  assert.deepEqual([options, spoolOf], [{ ...spool, directory: "/var/spool/postfix-mx" }, "postfix@mx"]);
  const files = JSON.stringify(registered.get("mx_spool_units")!.files);
  for (const unit of ["opendkim", "postfix@mx"]) assert.ok(files.includes(`/${unit}.service.d/`), unit);
  assert.ok(files.includes("prepare /etc/postfix-mx /var/spool/postfix-mx "));
});

test("directory names another queue_directory", async () => {
  await declare("own", { spool: { ...spool, directory: "/srv/queue/" } });
  assert.deepEqual(registered.get("own_spool")!.options, { ...spool, directory: "/srv/queue" });
});

test("a stack without a spool declares nothing for it", async () => {
  assert.deepEqual(await declare("plain", { healthCheck: false, autoDrain: false }), ["plain_ip", "plain_service"]);
  const children = [...registered.keys()].filter((name) => name.startsWith("plain"));
  assert.deepEqual(children.sort(), ["plain", "plain-stack", "plain_ip", "plain_service"]);
});

test("invalid inputs are refused before anything is declared", () => {
  const cases: [object, RegExp][] = [
    [{ spool, standby: "hot" }, /spool cannot be used with standby "hot"/],
    [{ spool: { fstype: "ext4" } }, /spool\.device must be a text/],
    [{ spool: { ...spool, size: 1 } }, /spool has no field size/],
    [{ spool: { ...spool, directory: "/srv/a %n" } }, /spool\.directory is "\/srv\/a %n"/],
    [{ spool: { replicate: "/dev/vdb" }, standby: "hot" }, /spool cannot be used with standby "hot"/],
    [{ spool: { ...spool, replicate: "/dev/vdb" } }, /spool\.device cannot be set with "replicate"/],
    [{ spool: { ...spool, nodes: ["n1", "n2"] } }, /spool\.nodes is only for a spool with "replicate"/],
    [{ spool: { replicate: "" } }, /spool\.replicate must be a text/],
    [{ spool: pulumi.output(spool) }, /spool must be a plain object/],
  ];
  for (const [args, expected] of cases) assert.throws(() => new SmtpStack("wrong", { ...stack, ...args }), expected);
});

test("a replicated spool mounts DRBD's device where it is promoted, on its two nodes", async () => {
  await declare("two", { spool: { replicate: "/dev/vdb", nodes: ["n1", "n3"], port: 7790 } });
  const directory = "/var/spool/postfix";
  const of = (suffix: string, ...names: string[]) => names.map((name) => registered.get(`two_spool${suffix}`)![name]);
  assert.deepEqual(of("", "options"), [{ device: "/dev/drbd7790", directory, fstype: "ext4", options: "noatime" }]);
  assert.deepEqual(of("_disk", "disk", "nodes", "port"), ["/dev/vdb", ["n1", "n3"], 7790]);
  const clone = "two_spool_drbd-clone";
  assert.deepEqual(of("-with-drbd", "resource", "withResource", "withResourceRole"), ["two_spool", clone, "Promoted"]);
  assert.deepEqual(of("-after-drbd", "first", "firstAction", "then", "thenAction"), [
    clone,
    "promote",
    "two_spool",
    "start",
  ]);
  assert.deepEqual(of("_drbd-nodes", "resource", "rule", "score"), [
    clone,
    "#uname ne n1 and #uname ne n3",
    "-INFINITY",
  ]);
});

test("timeouts reach the mount and the address, but never shorten theirs", async () => {
  await declare("slow", { spool, timeouts: { start: "5min", stop: "30s", monitor: "10s" } });
  assert.deepEqual(registered.get("slow_ip")!.timeouts, { start: "5min", stop: "30s" });
  assert.deepEqual(registered.get("slow_spool")!.operations, {
    start: { timeout: "5min" },
    stop: { timeout: "60s" },
    monitor: { interval: "20s", timeout: "40s" },
  });
});
