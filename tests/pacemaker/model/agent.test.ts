import assert from "node:assert/strict";
import test from "node:test";
import { parseAgentValidation } from "../../../provider/src/pacemaker/model/agent";

/** Returns the output of `crm_resource --validate` as Pacemaker 2.1.5 and 3.0.0 print it for IPaddr2. */
const printed = (code: number, reason: string, stderr: string): string =>
  `<pacemaker-result api-version="2.25" request="crm_resource --validate">
  <resource-agent-action action="validate" class="ocf" type="IPaddr2" provider="heartbeat">
    <overrides/>
    <agent-status code="${code}" message="-" execution_code="0" execution_message="complete"${reason}/>
    ${stderr === "" ? "" : `<command code="${code}">\n      <output source="stderr">${stderr}</output>\n    </command>`}
  </resource-agent-action>
  <status code="${code}" message="-"/>
</pacemaker-result>`;

test("exit code 0 of the agent means that the options are valid", () => {
  assert.deepEqual(parseAgentValidation(printed(0, "", "")), { isValid: true, reason: "", isMissing: false });
});

test("the reason is the agent's error message, without the timestamp and IPaddr2's '[findif] failed'", () => {
  const text = printed(
    6,
    ' reason="[findif] failed"',
    'Nov 26 16:13:01 ERROR: Invalid interface name [eth9]: Device "eth9" does not exist.\nocf-exit-reason:[findif] failed\n',
  );
  assert.deepEqual(parseAgentValidation(text), {
    isValid: false,
    reason: 'Invalid interface name [eth9]: Device "eth9" does not exist.',
    isMissing: false,
  });
});

test("a reason that appears both in the agent status and on stderr is reported once", () => {
  const text = printed(
    6,
    ' reason="Invalid OCF_RESKEY_arp_count [abc]"',
    "ocf-exit-reason:Invalid OCF_RESKEY_arp_count [abc]\n",
  );
  assert.equal(parseAgentValidation(text)?.reason, "Invalid OCF_RESKEY_arp_count [abc]");
});

test("an agent that is not installed, or lacks a required program, is reported as missing", () => {
  const unknown =
    '<pacemaker-result><status code="64" message="Incorrect usage"><errors>' +
    "<error>crm_resource: ocf:heartbeat:NoSuch is not a known resource</error></errors></status></pacemaker-result>";
  assert.equal(parseAgentValidation(unknown)?.isMissing, true);
  assert.equal(parseAgentValidation(printed(5, "", ""))?.isMissing, true);
});

test("output without a validation result is parsed as undefined", () => {
  assert.equal(parseAgentValidation(""), undefined);
  assert.equal(parseAgentValidation("crm_resource: unknown option"), undefined);
  assert.equal(
    parseAgentValidation('<pacemaker-result><status code="102" message="Not connected"/></pacemaker-result>'),
    undefined,
  );
});
