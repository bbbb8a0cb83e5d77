/** Debian 13 installs Postfix without any TLS setting, unless the machine has the package ssl-cert. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { freshMachines, onEveryNode, onlyOn, succeeded } from "../../../harness/cluster";
import {
  clusterProgram,
  hostsOf,
  long,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
} from "../../../harness/formation/support";

for (const suite of onlyOn("trixie"))
  test(`the Postfix that a Cluster installs uses TLS in both directions (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "bare", 2);
    const program = clusterProgram(hostsOf(1, 2), 'packages: ["postfix"]', noFencing + smtpAfterFencing());
    const project = await projectOf(t, lab, program);
    const { output } = succeeded(await project.up([], long));
    assert.doesNotMatch(output, /differs between the nodes/);
    const levels = await onEveryNode(lab, "postconf -h smtp_tls_security_level smtpd_tls_security_level");
    assert.deepEqual(levels, { "node-01": "may\nmay\n", "node-02": "may\nmay\n" });
    const handshake = `import smtplib; print(smtplib.SMTP("${lab.floatingAddress}").starttls()[0])`;
    assert.equal(await shell(lab, "node-01", `python3 -c '${handshake}'`), "220\n");
  });
