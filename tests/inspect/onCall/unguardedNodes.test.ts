import assert from "node:assert/strict";
import { test } from "node:test";
import { explainResources, requestedPrimitives } from "../../../provider/src/cli/explain/answer";
import { judge } from "../../../provider/src/cli/explain/check";
import { withNodesInStandby } from "../../../provider/src/pacemaker/model/hypothetical";
import { parsePlacement } from "../../../provider/src/pacemaker/model/placement";
import { explainAsJson, nightOn } from "./situations";

const probe = `<lrm_resource id="check" class="ocf" provider="pulumi-pacemaker" type="check">
  <lrm_rsc_op id="check_last_0" operation="monitor" operation_key="check_monitor_0" call-id="90" rc-code="5" op-status="7"
    interval="0" transition-key="1:1:7:x" last-rc-change="1797564000"/></lrm_resource>`;

const instance = `<clone id="check-clone" multi_state="false" unique="false" managed="true" failed="false">
  <resource id="check" resource_agent="ocf:pulumi-pacemaker:check" role="Started" active="true" managed="true" failed="false">
  <node name="node-02"/></resource></clone>`;

const ban = (resource: string) => `<rsc_location id="ban" rsc="${resource}" node="node-01" score="-INFINITY"/>`;

/** The group `mail` and its check run on node-02. Nothing else keeps the group off node-01, and node-03 is in standby. */
const cluster = ({ lacksAgent = false, constraints = "", fault = "" }) =>
  nightOn(
    "bookworm",
    (cib) =>
      cib
        .replace(
          "</resources>",
          `<clone id="check-clone"><primitive id="check" class="ocf" provider="pulumi-pacemaker" type="check">
            <instance_attributes id="c"><nvpair id="c-s" name="service" value="mail_service"/>
            <nvpair id="c-a" name="address" value="mail_ip"/></instance_attributes></primitive></clone>$&`,
        )
        .replace(
          "</constraints>",
          `<rsc_colocation id="colocation-check" rsc="check-clone" with-rsc="mail_service" score="999999"/>${constraints}$&`,
        )
        .replace(
          /<node_state [^>]*uname="node-01".*?<instance_attributes [^>]*>/s,
          fault ? `$&<nvpair id="fault" name="check_broken" value="${fault}"/>` : "$&",
        )
        .replace(/<nvpair [^>]*name="fail-count-mail[^>]*>/g, "")
        .replace(/<node_state [^>]*uname="node-01".*?<lrm_resources>/s, lacksAgent ? `$&${probe}` : "$&"),
    (seen) => seen.replace("</resources>", `${instance}$&`).replace(/<node_weight [^>]*id="mail[^>]*>/g, ""),
  );

const remarksOn = (given: Parameters<typeof cluster>[0]) =>
  explainAsJson(cluster(given), ["mail"]).remarks.filter(({ why }) => why.includes("goes unnoticed"));

test("a node that lacks the agent is a warning, with the remedy", async () => {
  const inspection = cluster({ lacksAgent: true });
  const explanation = explainResources(inspection, ["mail"]);
  const requested = requestedPrimitives(inspection, ["mail"]);
  assert.deepEqual(await judge({ inspection, explanation, requested, missing: [], unread: [] }, async () => []), {
    code: 1,
    state: "WARNING",
    summary:
      "node-01 lacks the agent of check, so a hang of mail_service goes unnoticed there: list the node in " +
      `connection.hosts, and run "pulumi up --refresh"`,
  });
  assert.match(
    explanation.answers[0]!.elsewhere[0]!.why[0]!.text,
    /colocation-check prefers the nodes on which check-clone runs/,
  );
});

test("a broken agent is a warning, also on a node from which the stack is banned", async () => {
  const inspection = cluster({ fault: "no-python", constraints: ban("mail") });
  const explanation = explainResources(inspection, ["mail"]);
  const requested = requestedPrimitives(inspection, ["mail"]);
  assert.deepEqual(await judge({ inspection, explanation, requested, missing: [], unread: [] }, async () => []), {
    code: 1,
    state: "WARNING",
    summary:
      "the agent of check does not work on node-01 (Python cannot be started), so a hang of mail_service goes " +
      `unnoticed there: see "journalctl -t check" there, and run "pulumi up --refresh" if its files are damaged`,
  });
});

test("a broken agent does not hide another finding about its node", () => {
  assert.equal(remarksOn({ fault: "error", constraints: ban("check-clone") }).length, 2);
});

test("a constraint that keeps the check off a node is named", () => {
  const [remark, ...others] = remarksOn({ constraints: ban("check-clone") });
  assert.match(
    remark!.why,
    /^the health check check does not run on node-01, so a hang of mail_service goes unnoticed there: /,
  );
  assert.deepEqual([remark!.commands, others], [["pcs constraint delete ban"], []]);
});

test("a node is not reported if the stack may not use it, or if the check is about to start there", () => {
  assert.deepEqual(remarksOn({ lacksAgent: true, constraints: ban("mail") }), []);
  assert.deepEqual(remarksOn({}), []);
});

test("a remote node that the configuration does not list can be put in standby for a simulation", () => {
  const cib = `<cib><configuration><nodes><node id="1" uname="n1"/></nodes></configuration></cib>`;
  const { nodes } = parsePlacement(withNodesInStandby(cib, ["n1", "far"]));
  assert.deepEqual(
    nodes.map(({ name, kind, attributes }) => [name, kind, attributes.get("standby")?.value]),
    [
      ["n1", "cluster", "on"],
      ["far", "remote", "on"],
    ],
  );
});
