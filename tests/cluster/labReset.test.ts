import assert from "node:assert/strict";
import { test } from "node:test";
import { labReset } from "../../lab";
import { onLab, onNode } from "./harness";

// Debian 12 has a systemd generator that makes postfix.service want a unit for each instance in main.cf.
onLab("bookworm", "a reset of the lab", (lab) => {
  test("removes the unit of a Postfix instance that a test has added", async () => {
    const sh = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
    const wanted = () => sh("systemctl show --property=Wants postfix.service");
    const before = await wanted();
    await sh(`postmulti -e init
      postmulti -I postfix-extra -e create
      rm -rf /etc/postfix-extra /var/spool/postfix-extra /var/lib/postfix-extra
      systemctl daemon-reload`);
    assert.notEqual(await wanted(), before);
    await labReset(lab());
    assert.equal(await wanted(), before);
  });
});
