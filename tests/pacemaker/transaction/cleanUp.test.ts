import assert from "node:assert/strict";
import { test } from "node:test";
import { cleanUpResource, reprobeResource } from "../../../provider/src/pacemaker/cib/cleanUp";
import { sessionFor } from "../../support/deployment";
import { FakeCluster } from "./fakeCluster";

test("a cloned primitive is probed again as one instance, and is cleaned up as the whole clone", async () => {
  const fake = new FakeCluster();
  fake.edit("resource create c ocf:heartbeat:Dummy", "resource clone c");
  const session = sessionFor(fake.connection, fake.open);
  await reprobeResource(session, "c", "node-02");
  await cleanUpResource(session, "c");
  assert.deepEqual(
    fake.log.flatMap((line) => /crm_resource (.*)/.exec(line)?.[1] ?? []),
    ["--refresh --resource c --node node-02 --force", "--cleanup --resource c"],
  );
});

/** Has the service `web` fail on node-02. Its unit there reports the given states, and keeps the last one. */
function failedService(states: string[], roles = ["Stopped"]): { fake: FakeCluster; seenAtCleanup: string[] } {
  const fake = new FakeCluster();
  fake.edit("resource create web systemd:nginx");
  const seenAtCleanup: string[] = [];
  const next = (values: string[]): string => (values.length > 1 ? values.shift()! : values[0]!);
  let [role, state] = [roles[0]!, states[0]!];
  for (const node of fake.nodes)
    node.answer = async (argv, options) => {
      if (argv[0] === "/usr/sbin/crm_resource") seenAtCleanup.push(role, state);
      if (argv[0] === "/usr/bin/systemctl")
        return {
          code: 0,
          stdout: `ActiveState=${node.name === "node-02" ? (state = next(states)) : "activating"}\n`,
          stderr: "",
        };
      if (argv[0] !== "/usr/sbin/crm_mon") return undefined;
      const result = await fake.run(node, argv, options);
      const stdout = result.stdout
        .replace(
          /<resource id="web".*?<\/resource>/,
          `<resource id="web" resource_agent="systemd:nginx" role="${(role = next(roles))}"><node name="node-02"/></resource>`,
        )
        .replace(
          /<failures>.*<\/failures>|(?=<\/pacemaker-result>)/,
          `<failures><failure op_key="web_monitor_30000" node="node-02" task="monitor"/></failures>`,
        );
      return { ...result, stdout };
    };
  return { fake, seenAtCleanup };
}

for (const state of ["deactivating", "activating"])
  test(`a cleanup and a new probe wait for a unit that is ${state} on a node whose history they erase`, async () => {
    for (const erase of [cleanUpResource, reprobeResource]) {
      const { fake, seenAtCleanup } = failedService([state, state, "failed"]);
      await erase(sessionFor(fake.connection, fake.open), "web", erase === reprobeResource ? "node-02" : undefined);
      assert.deepEqual(seenAtCleanup, ["Stopped", "failed"]);
    }
  });

test("a cleanup waits for a stop that Pacemaker has begun and systemd has not", async () => {
  const { fake, seenAtCleanup } = failedService(["active"], ["Stopping", "Stopping", "Stopping", "Stopped"]);
  await cleanUpResource(sessionFor(fake.connection, fake.open), "web");
  assert.deepEqual(seenAtCleanup, ["Stopped", "active"]);
});

test("nothing is cleaned up while a unit never ends its stop", async () => {
  const { fake, seenAtCleanup } = failedService(["deactivating"]);
  await assert.rejects(cleanUpResource(sessionFor({ ...fake.connection, timeoutFactor: 0.001 }, fake.open), "web"), {
    message: /^waited for nginx.service on node-02 to finish its start or stop, but timed out/,
  });
  assert.deepEqual(seenAtCleanup, []);
});
