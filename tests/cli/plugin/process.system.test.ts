/** Starts and calls the plugin as the Pulumi engine does, without an engine or a cluster. */
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";

type Values = Record<string, unknown>;
interface Struct {
  toJavaScript(): Values;
}
type Message = Record<string, (...values: unknown[]) => unknown>;
type Client = Record<string, (request: Message, done: (error: Error | null, response: Message) => void) => void>;

const fromPulumi = createRequire(require.resolve("@pulumi/pulumi/package.json"));
const grpc = fromPulumi("@grpc/grpc-js") as { credentials: { createInsecure(): unknown } };
const { ResourceProviderClient } = fromPulumi("./proto/provider_grpc_pb") as {
  ResourceProviderClient: new (address: string, credentials: unknown) => Client & { close(): void };
};
const messages = fromPulumi("./proto/provider_pb") as Record<string, new () => Message>;
const { Struct } = fromPulumi("google-protobuf/google/protobuf/struct_pb") as {
  Struct: { fromJavaScript(value: unknown): Struct };
};

const secret = (value: unknown): Values => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  value,
});
const urnOf = (type: string, name: string): string => `urn:pulumi:test::infra::pacemaker:index:${type}::${name}`;

const nowhere = { hosts: ["127.0.0.1"], port: 1, privateKey: "SECRET" };

const root = join(__dirname, "../../..");

/** By how it is named to Pulumi: what that runs. */
const ways = {
  "as a program": [join(root, "pulumi-resource-pacemaker")],
  "through its PulumiPlugin.yaml": [process.execPath, fromPulumi.resolve("./cmd/run-plugin"), join(root, "plugin")],
};

for (const [way, [program = "", ...words]] of Object.entries(ways))
  describe(`the plugin's process, ${way}`, () => {
    let child: ChildProcess;
    let client: InstanceType<typeof ResourceProviderClient>;
    let errorOutput = "";

    before(async () => {
      child = spawn(program, [...words, "--logtostderr", "127.0.0.1:1"], {
        env: { ...process.env, SSH_AUTH_SOCK: "" },
        stdio: ["ignore", "pipe", "pipe"],
      });
      child.stderr!.setEncoding("utf8").on("data", (text) => (errorOutput += text));
      const [port] = (await once(child.stdout!, "data")) as [Buffer];
      client = new ResourceProviderClient(`127.0.0.1:${port.toString().trim()}`, grpc.credentials.createInsecure());
    });
    after(() => {
      client.close();
      child.kill();
    });

    /** @param fields by the name of the message's setter */
    const call = (method: string, name: string, fields: Values) =>
      new Promise<Message>((resolve, reject) => {
        const request = new messages[name]!();
        for (const [field, value] of Object.entries(fields)) request[`set${field}`]!(value);
        client[method]!(request, (error, response) => (error ? reject(error) : resolve(response)));
      });

    const checked = async (method: string, urn: string, news: Values) => {
      const response = await call(method, "CheckRequest", {
        Urn: urn,
        Olds: Struct.fromJavaScript({}),
        News: Struct.fromJavaScript(news),
      });
      const failures = response.getFailuresList!() as Message[];
      return {
        inputs: (response.getInputs!() as Struct).toJavaScript(),
        failures: failures.map((one) => one.getReason!()),
      };
    };

    const check = (type: string, name: string, news: Values) => checked("check", urnOf(type, name), news);

    const checkProvider = (news: Values) =>
      checked("checkConfig", "urn:pulumi:test::infra::pulumi:providers:pacemaker::berlin", news);

    const configure = (connection: object) => {
      const request = new messages.ConfigureRequest!();
      (request.getVariablesMap!() as Map<string, string>).set(
        "pacemaker:config:connection",
        JSON.stringify(connection),
      );
      return new Promise<void>((resolve, reject) =>
        client.configure!(request, (error) => (error ? reject(error) : resolve())),
      );
    };

    test("explains how to configure a missing connection", async () => {
      const { failures } = await check("Alert", "mail", { path: "/bin/true" });
      assert.deepEqual(failures, [
        `mail: no connection is configured. Set the input "connection", or configure it for the whole stack: pulumi config set --path ` +
          `'pacemaker:connection.hosts[0]' ADDRESS, and so on for each node.`,
      ]);
    });

    test("returns its schema and version", async () => {
      const response = await call("getSchema", "GetSchemaRequest", {});
      const schema = JSON.parse(response.getSchema!() as string) as Values;
      assert.equal(schema.name, "pacemaker");
      assert.match(String(schema.version), /^\d+\.\d+\.\d+$/);
    });

    test("gives a resource the configured connection, its name as its id, and its defaults", async () => {
      await configure(nowhere);
      // What is wrong is known before any node is asked.
      const { inputs, failures } = await check("FloatingIp", "web_ip", {
        ip: "192.0.2.300",
        options: { arp_count: secret(3), arp_interval: 200 },
      });
      assert.deepEqual(inputs, {
        ip: "192.0.2.300",
        resourceId: "web_ip",
        monitorInterval: "30s",
        connection: { ...nowhere, privateKey: secret("SECRET") },
        options: { arp_count: secret(3), arp_interval: 200 },
      });
      assert.match(String(failures), /^\[validation\] ip is "192\.0\.2\.300"/);
    });

    test("accepts Python-style names and empty fields in the configured connection", async () => {
      await configure({
        hosts: ["127.0.0.1"],
        port: 1,
        private_key: "SECRET",
        user: null,
        proxy: { hosts: ["127.0.0.1"], insecure_ignore_host_key: true },
        host_keys: {},
      });
      const { inputs } = await check("FloatingIp", "python", { ip: "none" });
      assert.deepEqual(inputs.connection, {
        ...nowhere,
        privateKey: secret("SECRET"),
        hostKeys: {},
        proxy: { hosts: ["127.0.0.1"], insecureIgnoreHostKey: true },
      });
      await configure(nowhere);
    });

    test("two resources with one id are refused, by their names in the program", async () => {
      const inputs = { resourceId: "one", ip: "192.0.2.300" };
      await check("FloatingIp", "a", { ...inputs, ip: "2001:db8::1" }).catch(() => undefined);
      const { failures } = await check("Tag", "b", { resourceId: "one", resources: ["x"] });
      assert.match(String(failures), /two resources of this program have this id, FloatingIp "a" and Tag "b"/);
    });

    test("marks the secrets in the provider's configuration", async () => {
      const given = { hosts: ["127.0.0.1"], privateKey: "SECRET" };
      const version = "0.1.0";
      assert.deepEqual(await checkProvider({ connection: given, version }), {
        inputs: { connection: { ...given, privateKey: secret("SECRET") }, version },
        failures: [],
      });
      // So the packages of other languages give it.
      const connection = JSON.stringify(given);
      assert.deepEqual(await checkProvider({ connection, version }), {
        inputs: { connection: secret(connection), version },
        failures: [],
      });
    });

    test("refuses a configured connection that is not an object, and shows the commands that fix it", async () => {
      const { failures } = await checkProvider({ connection: "192.0.2.11" });
      assert.deepEqual(failures, [
        "its connection must be an object. For the whole stack: pulumi config rm pacemaker:connection, then pulumi config set --path " +
          "'pacemaker:connection.hosts[0]' ADDRESS, and so on for each node.",
      ]);
    });

    test("reports why a resource cannot be imported", async () => {
      const read = (type: string) => call("read", "ReadRequest", { Id: "web", Urn: urnOf(type, "web") });
      await assert.rejects(read("FloatingIp"), /127\.0\.0\.1/);
      await assert.rejects(
        read("SynchronizedFiles"),
        /web: resources of the type SynchronizedFiles cannot be imported/,
      );
    });

    test("no secret is written to its output", () => {
      assert.doesNotMatch(errorOutput, /SECRET/);
    });
  });
