import assert from "node:assert/strict";
import test from "node:test";
import { sameOption } from "../../../provider/src/pacemaker/model/values";

const cases: [agent: string, name: string, found: string, declared: string, isSame: boolean][] = [
  ["stonith:fence_apc", "pcmk_reboot_timeout", "60", "1min", true],
  ["stonith:fence_apc", "pcmk_host_list", "b,a", "a b", true],
  ["stonith:fence_apc", "pcmk_off_action", "off", "no", false],
  ["stonith:fence_apc", "password", "yes", "Y", false],
  ["stonith:fence_apc", "timeout", "60", "1min", false],
  ["ocf:pacemaker:remote", "reconnect_interval", "60", "1min", true],
  ["ocf:heartbeat:IPaddr2", "cidr_netmask", "255.255.255.0", "24", true],
  ["ocf:heartbeat:IPaddr2", "ip", "2001:DB8:0::25", "2001:db8::25", true],
  ["ocf:heartbeat:IPaddr2", "iflabel", "1m", "1min", false],
  ["ocf:site:own", "ip", "2001:DB8:0::25", "2001:db8::25", false],
];

for (const [agent, name, found, declared, isSame] of cases)
  test(`${agent} ${name}: ${found} and ${declared} are ${isSame ? "equal" : "different"}`, () =>
    assert.equal(sameOption(agent, name, found, declared), isSame));
