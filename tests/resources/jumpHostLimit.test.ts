/** The limit on the length of a `proxy` chain, in each place that accepts a connection. */
import assert from "node:assert/strict";
import test, { before, describe } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { FloatingIp, SmtpStack } from "../../provider/src";
import { createProvider } from "../../provider/src/cli/plugin/provider";
import { wrapSecret } from "../../provider/src/cli/plugin/secrets";
import { connectionInput } from "../../provider/src/engine/sdk/connection";
import { chainJson, chainOf, tooDeep } from "../ssh/jumpChain";
import { PluginConfig } from "../../provider/src/cli/plugin/service";
import { startRun } from "../support/deployment";

const tooMany = [17, 5000];
const ip = "192.0.2.25";

describe("a program", () => {
  const refusal = { message: `web: connection.proxy ${tooDeep}.` };
  before(() =>
    pulumi.runtime.setMocks({
      newResource: ({ name, inputs }) => ({ id: name, state: inputs as object }),
      call: () => ({}),
    }),
  );

  test("may have 16 jump hosts", () => {
    assert.deepEqual(connectionInput(chainOf(16), "web"), chainOf(16));
  });

  for (const count of tooMany)
    test(`is refused with ${count} jump hosts`, () => {
      const args = { ip, cidrNetmask: 24, connection: chainOf(count) };
      assert.throws(() => new FloatingIp("web", args), refusal);
      assert.throws(() => new SmtpStack("web", args), refusal);
    });

  test("is refused with a connection that is its own proxy", () => {
    const connection = chainOf(0);
    connection.proxy = connection;
    assert.throws(() => new FloatingIp("web", { ip, connection }), refusal);
  });

  test("is refused with too many jump hosts in the stack's configuration", (t) => {
    pulumi.runtime.setAllConfig({ "pacemaker:connection": chainJson(5000) });
    t.after(() => pulumi.runtime.setAllConfig({}));
    assert.throws(() => new FloatingIp("web", { ip }), refusal);
  });
});

describe("the plugin", () => {
  const provider = createProvider(startRun(), new PluginConfig());
  const urn = "urn:pulumi:test::infra::pacemaker:index:FloatingIp::web";
  const providerUrn = "urn:pulumi:test::infra::pulumi:providers:pacemaker::default";
  const reason = `[validation] connection.proxy ${tooDeep}`;
  const refusal = { inputs: {}, failures: [{ property: "", reason }] };
  const secret = (value: unknown) => ({ ...wrapSecret(""), value });

  test("accepts 16 jump hosts in its configuration", async () => {
    const { failures } = await provider.check!(providerUrn, {}, { connection: chainJson(16) });
    assert.deepEqual(failures, []);
  });

  for (const count of tooMany) {
    const chain = chainOf(count);

    test(`refuses ${count} jump hosts in an input, also inside a secret`, async () => {
      for (const connection of [chain, secret(chain), { ...chain, proxy: secret(chain.proxy) }])
        assert.deepEqual(await provider.check!(urn, {}, { ip, connection }), refusal);
    });

    test(`refuses ${count} jump hosts in its configuration`, async () => {
      for (const connection of [chain, chainJson(count), secret(chainJson(count))])
        assert.deepEqual(await provider.check!(providerUrn, {}, { connection }), refusal);
    });

    test(`refuses ${count} jump hosts in a lookup`, async () => {
      await assert.rejects(provider.read!("web", urn, { connection: chain }), { message: reason });
    });
  }
});
