import { newCluster } from "../../resources/fakeSsh";
import { captureStderr } from "../../resources/captureStderr";
import assert from "node:assert/strict";
import test from "node:test";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { ConstructRequest, DiffResponse } from "@pulumi/pulumi/proto/provider_pb";
import * as server from "@pulumi/pulumi/provider/server";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { PluginProgram } from "../../../provider/src/cli/plugin/collectManifest";
import { unwrapDeep, wrapSecret } from "../../../provider/src/cli/plugin/secrets";
import { patchProviderService } from "../../../provider/src/cli/plugin/service";
import { configure } from "./configure";
import { ManifestDecoder } from "../../../provider/src/engine/manifest/codec";
import { resourceTypes } from "../../../provider/src/registry";
import { config, provider } from "./provider";

captureStderr();
patchProviderService(config);
const urn = "urn:pulumi:test::infra::pacemaker:index:FloatingIp::web_ip";

test("check accepts a provider whose parent is a component", async () => {
  const parented = "urn:pulumi:test::infra::my:index:Site$pulumi:providers:pacemaker::b";
  const given = { connection: JSON.stringify({ hosts: ["192.0.2.11"] }) };
  const { failures } = await provider.check!(parented, {}, given);
  assert.deepEqual(failures, []);
});

test("a check failure names no property and contains no secret input", async () => {
  const { failures } = await provider.check!(
    urn,
    {},
    { ip: "192.0.2.31", connection: JSON.stringify({ hosts: ["192.0.2.11"], privateKey: "KEY" }) },
  );
  // If a failure names a property, Pulumi prints that property's value.
  assert.deepEqual(
    failures!.map(({ property }) => property),
    [""],
  );
  const other = await provider.check!(urn, {}, { ip: wrapSecret("HIDDEN") });
  assert.doesNotMatch(JSON.stringify(other.failures), /HIDDEN/);
});

test("the diff response lists the changed inputs, which replaceOnChanges needs", async () => {
  const { connection } = newCluster();
  const before = { connection, resourceId: "web_ip", ip: "192.0.2.31", monitorInterval: "30s" };
  const after = { ...before, monitorInterval: "20s" };
  const { replaces, changes } = await provider.diff!("web_ip", urn, before, after);
  const response = new DiffResponse();
  response.setReplacesList(replaces!);
  const { diff } = ResourceProviderService;
  const written = diff.responseDeserialize(diff.responseSerialize(response));
  assert.deepEqual([changes, written.getDiffsList(), written.getReplacesList()], [true, ["monitorInterval"], []]);
});

test("a lookup by id also accepts resourceId as a property", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.31");
  configure(connection);
  const { props } = await provider.read!("web_ip", urn, { resourceId: "web_ip" });
  assert.equal((unwrapDeep(props) as { ip: string }).ip, "192.0.2.31");
});

/** Pulumi exports this function, but its type declarations omit it. */
const { deserializeInputs } = server as unknown as {
  deserializeInputs: (inputs: unknown, dependencies: unknown) => Promise<Record<string, unknown>>;
};

test("a component input that depends on another resource may contain a null", async () => {
  const request = new ConstructRequest();
  request.setInputs(Struct.fromJavaScript({ postfix: { main: { relayhost: null, myhostname: "mail.example.org" } } }));
  const dependencies = new ConstructRequest.PropertyDependencies();
  dependencies.setUrnsList([urn]);
  request.getInputdependenciesMap().set("postfix", dependencies);
  const { construct } = ResourceProviderService;
  const read = construct.requestDeserialize(Buffer.from(request.serializeBinary()));
  const inputs = await deserializeInputs(read.getInputs(), read.getInputdependenciesMap());
  assert.deepEqual(inputs.postfix, { main: { relayhost: null, myhostname: "mail.example.org" } });
});

test("the manifest lists both addresses of a resourceId that is used in two clusters", () => {
  const plugin = new PluginProgram();
  const type = resourceTypes.get("floatingIp")!;
  const checked = ["192.0.2.61", "192.0.2.62"].map((ip, index) =>
    plugin.declare(
      `${urn}-${index}`,
      type,
      { ip, resourceId: "same_ip", connection: { hosts: [`192.0.2.${index + 1}`] } },
      true,
      {},
    ),
  );
  const { exclusiveValues } = new ManifestDecoder().decode(checked[1]!.__manifest);
  assert.deepEqual(exclusiveValues?.same_ip, ["192.0.2.61", "192.0.2.62"]);
});
