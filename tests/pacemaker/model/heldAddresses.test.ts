import assert from "node:assert/strict";
import { test } from "node:test";
import {
  describeOtherManagers,
  findTakeoverProblem,
  parseNodeNetwork,
} from "../../../provider/src/pacemaker/model/reservedAddresses";

const ip = "192.0.2.25";

/** Each node has an address of its own on eth0. The texts are further addresses, as "ADDRESS/PREFIX INTERFACE", or lines. */
function networksOf(...nodes: string[][]) {
  return new Map(
    nodes.map((texts, index) => {
      const isAddress = (text: string) => /^\S+\/\d+ /.test(text);
      const links = [`192.0.2.1${index}/24 eth0`, ...texts.filter(isAddress)].map((text) => {
        const [local, prefix, ifname] = text.split(/[/ ]/);
        return { ifname, addr_info: [{ local, prefixlen: Number(prefix) }] };
      });
      const lines = [`interfaces ${JSON.stringify(links)}`, ...texts.filter((text) => !isAddress(text))];
      return [`n${index}`, parseNodeNetwork(lines.join("\n"))];
    }),
  );
}

const problemOf = (declared: { prefix?: number; nic?: string }, ...nodes: string[][]) =>
  findTakeoverProblem(networksOf(...nodes), ["n0", "n1"], { ip, prefix: undefined, ...declared });

test("an address is taken over as IPaddr2 would find it", () => {
  assert.equal(problemOf({ prefix: 24 }, [], []), undefined);
  assert.equal(problemOf({}, [`${ip}/24 eth0`], [`${ip}/32 lo`]), undefined);
  assert.equal(problemOf({ prefix: 32, nic: "eth0:mail" }, [`${ip}/32 eth0`]), undefined);
});

test("another prefix length or interface is refused, with the commands that correct it", () => {
  assert.equal(
    problemOf({}, [`${ip}/32 eth0`]),
    `n0 has ${ip}/32 on eth0, but the cluster would look for ${ip}/24 on eth0. ` +
      `Run "ip address delete ${ip}/32 dev eth0; ip address add ${ip}/24 dev eth0" there, or correct cidrNetmask or nic.`,
  );
  assert.match(problemOf({ nic: "eth1" }, [`${ip}/24 eth0`])!, /look for \S+ on eth1/);
  assert.match(
    problemOf({ prefix: 24 }, [`${ip}/24 eth0`, `${ip}/32 eth0`])!,
    /Run "ip address delete \S+\/32 dev eth0" there/,
  );
});

test("an address on two nodes, or on one that is offline, is refused", () => {
  assert.match(problemOf({}, [`${ip}/24 eth0`], [`${ip}/24 eth0`])!, /is on n0 and n1 at once/);
  assert.match(problemOf({}, [], [], [`${ip}/24 eth0`])!, /^n2 has \S+, but is not online/);
});

test("only what would add this address again is named", () => {
  const warningsOf = (...nodes: string[][]) => describeOtherManagers(networksOf(...nodes), { ip }).join("\n");
  assert.equal(warningsOf(["keepalived 192.0.2.250 /etc/k.conf", "configured 192.0.2.10 /etc/a b"]), "");
  assert.match(
    warningsOf([`keepalived ${ip} /etc/k.conf`], [`keepalived ${ip} /etc/k.conf`]),
    /^keepalived manages \S+ on n0, n1,/,
  );
  assert.match(warningsOf([], ["keepalived ? /etc/k.conf"]), /^keepalived may manage \S+ on n1,/);
  assert.match(warningsOf([`configured ${ip} /etc/a b`]), /^\/etc\/a b on n0 names /);
});
