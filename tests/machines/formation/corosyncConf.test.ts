import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import {
  declaredOptions,
  toOptionInputs,
  type OptionInputs,
} from "../../../provider/src/pacemaker/model/corosync/options";
import { confOf } from "./support";

describe("corosync.conf", () => {
  test("an edit keeps comments and settings that it does not know", () => {
    const text = `# by hand\n${confOf(1, 2, 3).text}\nlogging {\n    # loud\n    logfile: /var/log/a b:c\n}\n`;
    assert.equal(new CorosyncConf(text).withNode("n4", ["10.0.0.4"]).withoutNode("n4").text, text);
  });

  test("text that is not valid is refused", () => {
    for (const text of ["totem {\n", "}\n", "totem { version: 2 }\n"])
      assert.throws(() => new CorosyncConf(text), SyntaxError);
  });

  test("a new node gets the lowest free id", () => {
    const conf = confOf(1, 2, 3).withoutNode("n2").withNode("new", ["10.0.0.9", "10.0.1.9"]);
    assert.deepEqual(conf.node("new"), { name: "new", id: 2, addresses: ["10.0.0.9", "10.0.1.9"], votes: 1 });
  });

  test("two_node is set for two nodes without a device or a tie breaker", () => {
    const two = confOf(1, 2);
    const device = { address: "10.0.0.9", algorithm: "ffsplit" };
    assert.equal(two.isTwoNode, true);
    assert.equal(two.withNode("n3", ["10.0.0.3"]).isTwoNode, false);
    assert.equal(two.withoutNode("n2").isTwoNode, false);
    assert.equal(two.withDevice(device).isTwoNode, false);
    assert.equal(two.withDevice(device).withDevice(undefined).isTwoNode, true);
    assert.equal(two.withOptions(new Map([["quorum.auto_tie_breaker", "1"]])).isTwoNode, false);
  });

  test("options are written under corosync's names, and read back under those of pcs", () => {
    const inputs: OptionInputs = {
      totem: { token: 1000, block_unlisted_ips: "no" },
      quorum: { wait_for_all: 1 },
      transport: { crypto: { cipher: "aes128" }, links: [{}, { link_priority: 2, mcastport: 6000 }] },
    };
    const conf = confOf(1).withOptions(declaredOptions(inputs));
    assert.match(
      conf.text,
      /crypto_cipher: aes128\s+interface \{\s+linknumber: 1\s+knet_link_priority: 2\s+mcastport: 6000/,
    );
    assert.deepEqual(toOptionInputs(conf.options), inputs);
    assert.deepEqual(
      [...declaredOptions({ totem: { block_unlisted_ips: false }, quorum: { wait_for_all: true } }).values()],
      ["no", "1"],
    );
  });
});
