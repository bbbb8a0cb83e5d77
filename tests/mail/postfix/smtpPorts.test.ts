import assert from "node:assert/strict";
import { test } from "node:test";
import { findSmtpPorts } from "../../../provider/src/mail/model/smtpPorts";

for (const [line, ports] of [
  ["smtp inet n - y - 1 postscreen", [25]],
  ["submission  inet n - y - - smtpd\n  -o smtpd_tls_security_level=encrypt", [587]],
  ["192.0.2.25:submissions inet n - y - - smtpd", [465]],
  ["[2001:db8:0::25]:2525 inet n - y - - smtpd", [2525]],
  ["0.0.0.0:26 inet n - y - - smtpd", [26]],
  ["127.0.0.1:10025 inet n - y - - smtpd", []],
  ["localhost:10025 inet n - y - - smtpd", []],
  ["192.0.2.11:587 inet n - y - - smtpd", []],
  ["628 inet n - y - - qmqpd", []],
  ["smtpd pass - - y - - smtpd", []],
] as const)
  test(`${JSON.stringify(line)} serves clients of the stack on the ports [${ports.join()}]`, () => {
    assert.deepEqual(findSmtpPorts(line, ["192.0.2.25", "2001:db8::25"]), ports);
  });
