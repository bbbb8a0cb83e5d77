/** A new group whose Postfix would not listen at its address. tests/cluster/firstUse.test.ts has a real one. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test from "node:test";
import { postfixSetup } from "../../harness/generated/postfixSetup";
import { resourceGroup } from "../support/provider";
import { captureStderr } from "./captureStderr";
import { declareResource } from "./declare";
import { requestTo } from "../../harness/nodeRequest";

const stderr = captureStderr();

interface Case {
  /** The nodes that have `main`. By default all do. */
  readonly nodes?: readonly string[];
  readonly main?: Record<string, string>;
  readonly declared?: Record<string, string>;
  readonly group?: object;
}

/** Returns the reasons for which the preview refuses the group. */
async function refusal({ nodes, main = { inet_interfaces: "localhost" }, declared, group }: Case): Promise<string> {
  const { cluster, connection: login } = newCluster();
  const connection = { ...login, sudo: false };
  for (const node of cluster.nodes)
    node.answer = (_, { stdin = "" }) => {
      const request = requestTo<{ main: object }>("postfix.setup", stdin);
      if (!request) return undefined;
      const setup = postfixSetup({
        main: { ...(nodes?.includes(node.name) !== false && main), ...request.main },
        master: { "smtp/inet": "smtp inet n - n - - smtpd" },
      });
      return { code: 0, stdout: JSON.stringify(setup), stderr: "" };
    };
  const declare = (type: string, resourceId: string, inputs: object) =>
    declareResource(connection, type, { resourceId, ...inputs });
  declare("floatingIp", "ip", { ip: "192.0.2.25", cidrNetmask: 24, group: "stack" });
  declare("systemdResource", "mail", { unit: "postfix", group: "stack" });
  if (declared) declare("postfixConfiguration", "conf", { main: declared });
  const inputs = { connection, resourceId: "stack", members: ["ip", "mail"], listeningPorts: [25], ...group };
  const { failures = [] } = await resourceGroup.check({}, inputs);
  return failures.map(({ reason }) => reason).join("\n");
}

const everywhere = /on node-01, node-02, node-03: inet_interfaces is "localhost", which does not include 192\.0\.2\.25/;

test("is refused with the parameter, whether the nodes or the program have it", async () => {
  assert.match(await refusal({}), everywhere);
  assert.match(await refusal({ main: {}, declared: { inet_interfaces: "localhost" } }), everywhere);
  assert.match(await refusal({ main: { inet_protocols: "ipv6" } }), /inet_protocols is "ipv6"/);
  assert.match(await refusal({ group: { members: ["ip", "milter", "mail"], requires: ["milter"] } }), everywhere);
});

test("passes if the program corrects the parameter, or expects no port of Postfix", async () => {
  assert.equal(await refusal({ declared: { inet_interfaces: "all" } }), "");
  assert.equal(await refusal({ group: { listeningPorts: [] } }), "");
  assert.equal(await refusal({ group: { listeningPorts: [80] } }), "");
  assert.doesNotMatch(stderr.text, /inet_interfaces/);
});

test("gets a warning if it would listen on another node", async () => {
  assert.equal(await refusal({ nodes: ["node-02"] }), "");
  assert.match(stderr.text, /on node-02: inet_interfaces is "localhost"/);
});

test("gets a warning if another member may serve the port", async () => {
  assert.equal(await refusal({ group: { members: ["ip", "mail", "proxy"] } }), "");
  assert.match(stderr.text, everywhere);
});
