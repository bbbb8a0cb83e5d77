/** The address from which mail leaves, to next hops of both families on the subnet and behind a gateway. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { bothSuites, eventually, makeProject, onEveryNode, succeeded } from "../../../harness/cluster";
import { awaitIdle, ignoreHostLoad, inMaintenance } from "../../../harness/intake/stack";
import { Operations } from "../../../harness/life/operations";
import { relayPort, startRelay } from "../../../harness/mail/relay";
import { addressesOfHost, ipOn } from "../../../harness/network/faults";
import { dualStackProgram, floatingCidr } from "../../../harness/network/stack";
import {
  addressLeaves,
  addressNode,
  everywhere,
  freshLabForChecks,
  handIn,
  ourTables,
  sh,
} from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";
import {
  addServiceNetwork,
  defaultRouting,
  families,
  gatewayAddress,
  remoteClientAddress,
  routerNamespace,
  serviceAddressOf,
  serviceFloatingAddress,
  serviceInterface,
  withPrefix,
  type Family,
} from "../../../lab/serviceNetwork";

/** Starts the four next hops, and returns a function that tells from which address a node's mail reaches each. */
async function startHops(t: TestContext, lab: Lab): Promise<(node: string) => Promise<string[]>> {
  const places = families.flatMap((family) => [
    { domain: `near${family}.test`, address: gatewayAddress(family), namespace: routerNamespace(lab) },
    { domain: `far${family}.test`, address: remoteClientAddress(family), namespace: lab.namespace },
  ]);
  const relays = await Promise.all(places.map(({ namespace, address }) => startRelay({ ...lab, namespace }, address)));
  t.after(() => Promise.all(relays.map((relay) => relay.stop())));
  const transports = places.map(({ domain, address }) => `${domain}=smtp:[${address}]:${relayPort}`);
  await onEveryNode(
    lab,
    `postconf 'transport_maps = inline:{${transports.join(", ")}}' smtp_connection_cache_on_demand=no; postfix reload`,
  );
  return (node) =>
    Promise.all(
      places.map(async ({ domain }, index) => {
        const messageId = await handIn(lab, node, `someone@${domain}`);
        return eventually(`the mail for ${domain}`, () => relays[index]!.sourceOf(messageId));
      }),
    );
}

const atEachHop = (addressOf: (family: Family) => string): string[] =>
  families.flatMap((family) => [addressOf(family), addressOf(family)]);

for (const suite of bothSuites("bookworm"))
  test(`the source address of mail (${suite})`, async (t) => {
    const lab = await addServiceNetwork(await freshLabForChecks(t, suite));
    await ignoreHostLoad(lab);
    const sourcesOf = await startHops(t, lab);
    const standby = suite === "bookworm" ? "cold" : "hot";
    const program = dualStackProgram(standby, { postfix: undefined, gracePeriod: undefined });
    const project = await makeProject(t, lab, { program });
    succeeded(await project.up());
    let node = await addressNode(lab);
    const own = (family: Family) =>
      serviceAddressOf(
        family,
        lab.nodes.find(({ name }) => name === node)!,
      );
    const blip = async (promotes: 0 | 1, change: string) => {
      // Either setting turns it on, and Debian 13 sets that of each interface.
      const settings = ["all", serviceInterface].map((one) => `net.ipv4.conf.${one}.promote_secondaries=${promotes}`);
      await sh(lab, node, `sysctl ${settings.join(" ")}`);
      const deletes = families.map((one) => `address delete ${withPrefix(one, own(one))} dev ${serviceInterface}`);
      const additions = deletes.map((line) => `${line.replace("delete", "add")} ${line.includes(":") ? "nodad" : ""}`);
      await ipOn(lab, node, ...deletes, change, ...additions, ...defaultRouting.map((one) => `route replace ${one}`));
    };
    const ownIsFirst = () =>
      eventually("the own address to come first", async () => {
        const expected = [withPrefix(4, own(4)), floatingCidr(4)];
        assert.deepEqual((await addressesOfHost(lab, node)).slice(0, 2), expected);
        return true;
      });
    const renewFloatingIpv6 = `address change ${floatingCidr(6)} dev ${serviceInterface} preferred_lft forever`;

    await t.test("is the node's own after a blip, before any monitor has run", async () => {
      assert.deepEqual(await sourcesOf(node), atEachHop(own));
      const operations = await Operations.watch(lab);
      await inMaintenance(lab, async () => {
        await blip(1, renewFloatingIpv6);
        assert.equal((await addressesOfHost(lab, node))[0], floatingCidr(4));
        assert.deepEqual(await sourcesOf(node), atEachHop(own));
      });
      await ownIsFirst();
      assert.deepEqual(
        (await operations.tasks()).filter((task) => task.startsWith("stop")),
        [],
      );
    });

    await t.test("is the floating one at once if Postfix is bound to that", async () => {
      const bind = `smtp_bind_address=${serviceFloatingAddress(4)} smtp_bind_address6=${serviceFloatingAddress(6)}`;
      await sh(lab, node, `postconf ${bind}; postfix reload`);
      assert.deepEqual(await sourcesOf(node), atEachHop(serviceFloatingAddress));
      await sh(lab, node, "postconf -X smtp_bind_address smtp_bind_address6; postfix reload");
    });

    await t.test("is the floating one if a route names that", async (t) => {
      const route = `${remoteClientAddress(4)} via ${gatewayAddress(4)} src ${serviceFloatingAddress(4)}`;
      await ipOn(lab, node, `route add ${route}`);
      t.after(() => ipOn(lab, node, `route delete ${route}`));
      await eventually(
        "the rule for IPv4 to go",
        async () => !(await sh(lab, node, "nft list ruleset")).includes(own(4)) || undefined,
        60,
      );
      assert.deepEqual(await sourcesOf(node), [own(4), serviceFloatingAddress(4), own(6), own(6)]);
    });

    await t.test("is the node's own after a move", async () => {
      await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
      node = await addressLeaves(lab, node);
      await awaitIdle(lab);
      await sh(lab, node, "crm_resource --clear --resource smtp_ip");
      assert.deepEqual(await sourcesOf(node), atEachHop(own));
    });

    await t.test("is the node's own without nftables and promote_secondaries, after a monitor", async (t) => {
      await sh(lab, node, "nft flush ruleset; mv /usr/sbin/nft /usr/sbin/nft.away");
      t.after(() => sh(lab, node, "mv /usr/sbin/nft.away /usr/sbin/nft"));
      // The floating address vanishes with the own one, and is back first.
      await blip(0, `address add ${floatingCidr(4)} dev ${serviceInterface}\n${renewFloatingIpv6}`);
      await ownIsFirst();
      await eventually("the floating IPv6 address to be deprecated", async () =>
        (await sh(lab, node, "ip -6 address show deprecated")).includes(floatingCidr(6)) ? true : undefined,
      );
      assert.deepEqual(await sourcesOf(node), atEachHop(own));
    });

    await t.test("destroy leaves no rule", async () => {
      succeeded(await project.destroy());
      assert.deepEqual(await ourTables(lab), everywhere(lab, ""));
    });
  });
