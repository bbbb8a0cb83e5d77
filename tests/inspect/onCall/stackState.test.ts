import assert from "node:assert/strict";
import test from "node:test";
import { parseClusterResources } from "../../../provider/src/cli/stackState";
import { unreachableSession } from "../../support/deployment";

const secret = (plain: unknown) => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(plain),
});

test("parseClusterResources returns this cluster's resources from a stack state, with secret inputs unwrapped and listed", async () => {
  const resource = (name: string, hosts: string[]) => ({
    urn: `urn:pulumi:dev::shop::pulumi-nodejs:dynamic/pacemaker:Primitive::${name}`,
    type: "pulumi-nodejs:dynamic/pacemaker:Primitive",
    inputs: {
      connection: { hosts, privateKey: secret("key") },
      resourceId: name,
      options: { user: "me", password: secret("word") },
    },
    outputs: { activeNode: "node-01" },
  });
  const text = JSON.stringify({
    deployment: {
      resources: [
        { urn: "urn:pulumi:dev::shop::pulumi:pulumi:Stack::shop", type: "pulumi:pulumi:Stack" },
        resource("ours", ["192.0.2.11", "192.0.2.12"]),
        resource("theirs", ["198.51.100.1"]),
      ],
    },
  });
  const connection = { hosts: ["192.0.2.12"] };
  assert.deepEqual(await parseClusterResources(text, unreachableSession(connection as never)), [
    {
      name: "ours",
      kind: "primitive",
      state: {
        connection,
        resourceId: "ours",
        activeNode: "node-01",
        options: { user: "me", password: "word" },
      },
      secrets: ["connection", "options"],
    },
  ]);
  assert.deepEqual(await parseClusterResources("{}", unreachableSession(connection as never)), []);
});
