/** Checks what an SmtpStack tells the provider about all of its parts. */
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { SmtpStack, SystemdResource, type SmtpStackArgs } from "../../../provider/src";
import { componentInfoOf, partsOf } from "../../../provider/src/engine/manifest/codec";
import { findSecretWrappers, unwrapDeep } from "../../../provider/src/cli/plugin/secrets";
import { parseStoredResources } from "../../../provider/src/engine/pulumi/storedResources";
import { endProgram, valueOf } from "./mocks";

type Properties = Record<string, unknown>;

const connection = { hosts: ["node-01"], password: "for the login" };
const base = { connection, ip: "192.0.2.25", cidrNetmask: 24 };

afterEach(endProgram);

/** Runs a program without a provider. Returns the inputs of its custom resources, by Pulumi name. */
async function register(program: () => SmtpStack, preview = false): Promise<Map<string, Properties>> {
  const registered = new Map<string, Properties>();
  const newResource = ({ name, inputs, custom }: pulumi.runtime.MockResourceArgs) => {
    if (custom) registered.set(name, inputs as Properties);
    return { id: name, state: inputs as Properties };
  };
  await pulumi.runtime.setMocks({ newResource, call: () => ({}) }, "project", "stack", preview);
  await valueOf(program().group.urn);
  return registered;
}

const plain = (inputs: unknown) => unwrapDeep(inputs) as Properties;
const infoOf = (inputs: unknown) => componentInfoOf(plain(inputs))!;
const nameOf = ({ urn }: { urn: string }) => urn.split("::").at(-1)!;

const tasks = { healthCheck: {}, gracePeriod: "5s", autoDrain: true, postfix: { main: { relayhost: null } } };
const stacks: Record<string, [args: () => Partial<SmtpStackArgs>, first: string]> = {
  "agents and further members": [
    () => ({
      ...tasks,
      requires: [{ unit: "opendkim", everyNode: true }],
      members: [new SystemdResource("other", { connection, unit: "other", group: "smtp-stack" }).resourceId],
    }),
    "smtp_ip",
  ],
  "ids that are Outputs": [
    () => ({ ...tasks, idPrefix: pulumi.output("mx"), requires: ["opendkim"], standby: "hot", members: [] }),
    "smtp_ip",
  ],
  "a replicated spool": [() => ({ healthCheck: {}, spool: { replicate: "/dev/sdb" } }), "smtp_spool"],
};

for (const [title, [args, first]] of Object.entries(stacks))
  test(`the first part has the inputs that all parts get later: ${title}`, async () => {
    const registered = await register(() => new SmtpStack("smtp", { ...base, ...args() }));
    registered.delete("other");
    const info = infoOf(registered.get(first));
    assert.equal(info.isComplete, true);
    const visible = (inputs: Properties) => Object.entries(plain(inputs)).filter(([name]) => !name.startsWith("__"));
    assert.deepEqual(
      new Map(partsOf(info).map((part) => [nameOf(part), part.inputs])),
      new Map([...registered].map(([name, inputs]) => [name, Object.fromEntries(visible(inputs))])),
    );
  });

test("the inputs of the parts are secret, and name their own secrets", async () => {
  const postfix = { main: { relayhost: pulumi.secret("[relay]") } };
  const registered = await register(() => new SmtpStack("smtp", { ...base, postfix }));
  for (const name of ["smtp_ip", "smtp_postfix"])
    assert.notDeepEqual(findSecretWrappers(registered.get(name)!.__component), []);
  const configuration = partsOf(infoOf(registered.get("smtp_ip"))).find((part) => nameOf(part) === "smtp_postfix");
  assert.deepEqual(configuration?.secretPaths, [["main", "relayhost"]]);
});

test("a preview does not send the parts", async () => {
  const registered = await register(() => new SmtpStack("smtp", base), true);
  assert.equal(registered.get("smtp_ip")!.__component, undefined);
});

test("an input that waits for the component itself ends the list of parts", async () => {
  const registered = await register(() => {
    const [myhostname, resolve] = pulumi.deferredOutput<string>();
    const stack = new SmtpStack("smtp", { ...base, postfix: { main: { myhostname } } });
    resolve(stack.ip);
    return stack;
  });
  const info = infoOf(registered.get("smtp_ip"));
  assert.deepEqual([info.isComplete, partsOf(info).map(nameOf)], [false, ["smtp_ip"]]);
});

test("a state gives this package's own resources, and their hosts unless they are secret", () => {
  const resources = [
    { urn: "a", id: "ip", type: "pulumi-nodejs:dynamic/pacemaker:FloatingIp", inputs: { connection } },
    { urn: "b", id: "ip", type: "pacemaker:index:FloatingIp", inputs: { connection: { ciphertext: "v1:" } } },
    { urn: "c", id: "ip", type: "pacemaker:index:FloatingIp", external: true },
    { urn: "d", id: "ip", type: "random:index:RandomId" },
  ];
  assert.deepEqual(parseStoredResources(JSON.stringify({ deployment: { resources } })), [
    { urn: "a", id: "ip", hosts: ["node-01"] },
    { urn: "b", id: "ip", hosts: undefined },
  ]);
  assert.equal(parseStoredResources(""), undefined);
});
