/** Somebody else has the address, or would add it: another machine, a proxy, keepalived or a network configuration. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { epoch, failedWith, freshLab, makeProject, onEveryNode, oneSuite, succeeded } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { checkLine } from "../../../harness/commands/command";
import { program, sh } from "../../../harness/postfix/stack";
import { inNamespace } from "../../../lab";
import { run } from "../../../lab/command";

const suite = oneSuite("trixie");

test(`an address that is in use (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  const [ip, ip6] = [lab.floatingAddress, "2001:db8::25"];
  const namespace = `${lab.namespace}-other`;
  const onOther = (script: string) => run(inNamespace(namespace, ["sh", "-ec", script]));
  await run(["ip", "netns", "add", namespace]);
  t.after(() => run(["ip", "netns", "delete", namespace]));
  await run(["ip", "-netns", lab.namespace, "-batch", "-"], {
    stdin: `link add other type veth peer name eth0 address 02:00:00:00:00:99 netns ${namespace}\nlink set other master lab0 up`,
  });
  await onOther("ip link set lo up; ip link set eth0 up; echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all");
  await onEveryNode(lab, "ip address add 2001:db8::1$(uname -n | tail -c2)/64 dev eth0 nodad");
  t.after(() => onEveryNode(lab, "ip address flush to 2001:db8::/64"));
  const project = await makeProject(t, lab, { program: program({}) });

  await t.test("a machine that ignores ping refuses the create, and nothing is touched", async () => {
    await onOther(`ip address add ${ip}/24 dev eth0; ip address add ${ip6}/64 dev eth0 nodad`);
    const state = async () => [await epoch(lab), await onEveryNode(lab, "pgrep -x master")];
    const before = await state();
    failedWith(await project.up(), `a machine outside the cluster has ${ip}: 02:00:00:00:00:99 answers`);
    project.writeProgram(program({ ip: ip6, cidrNetmask: 64 }));
    failedWith(await project.preview(), `a machine outside the cluster has ${ip6}: 02:00:00:00:00:99 answers`);
    assert.deepEqual(await state(), before);
    await onOther("ip address flush dev eth0 scope global");
  });

  await t.test("the preview names keepalived, a network configuration, and the next step", async (step) => {
    project.writeProgram(program({}));
    const files = ["/etc/keepalived/keepalived.conf", "/etc/network/interfaces.d/mail"];
    step.after(() => sh(lab, "node-02", `systemctl disable --now keepalived; rm ${files.join(" ")}`));
    await installPackage(
      lab,
      "node-02",
      "keepalived",
      `printf 'vrrp_instance mail {\n interface eth0\n virtual_router_id 25\n advert_int 0.1\n version 3\n virtual_ipaddress {\n ${ip}\n }\n}\n' >${files[0]}
      mkdir -p /etc/network/interfaces.d
      printf 'iface eth0 inet static\n address ${ip}/24\n' >${files[1]}
      systemctl enable keepalived; systemctl restart keepalived
      timeout 30 sh -c 'until ip address | grep -q ${ip}/32; do sleep 0.1; done'`,
    );
    failedWith(
      await project.preview(),
      `keepalived manages ${ip} on node-02`,
      "systemctl disable --now keepalived",
      `${files[1]} on node-02 names ${ip}`,
      `node-02 has ${ip}/32 on eth0, but the cluster would look for ${ip}/24 on eth0`,
    );
  });

  await t.test("the answer of a proxy refuses nothing", async () => {
    // The proxy leaves out the addresses of the nodes and of the client.
    await onOther(`ip link add far type veth peer name end; ip link set far up; ip link set end up
      ip address add 192.0.2.30/28 dev eth0; ip route add 192.0.2.0/28 dev eth0
      for network in ${ip}/32 192.0.2.64/26 192.0.2.128/25; do ip route add $network dev far; done
      echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv4/conf/eth0/proxy_arp
      echo 0 >/proc/sys/net/ipv4/neigh/eth0/proxy_delay`);
    const asked = `ip neighbour flush all; ping -c1 -W1 ${ip} >/dev/null || :; ip neighbour show ${ip}`;
    assert.match(await sh(lab, "node-01", asked), /02:00:00:00:00:99/);
    succeeded(await project.up());
    assert.match(await checkLine(lab), /^0 /);
  });

  await t.test("the check is CRITICAL once another machine has the address too", async () => {
    await onOther(`ip link delete far; ip address add ${ip}/24 dev eth0`);
    assert.match(await checkLine(lab), /^2 .*another machine has 192\.0\.2\.25 too.*02:00:00:00:00:99/);
  });
});
