/** For each input that takes free text: a resource that has a given text there. */
import { fenceAgent } from "../../../harness/cluster";

/** Returns the resource's inputs. `id` is its id. */
type Case = (text: string, id: string, round: number) => Record<string, unknown>;

const alert = { path: "/bin/true" };
const role = { permissions: [{ access: "read", xpath: "/cib" }] };
export const dummy = { agent: "ocf:pacemaker:Dummy" };
export const device = { agent: fenceAgent.name, options: { switch: "one", password: fenceAgent.password } };
const level = (round: number) => ({ level: round + 1, devices: ["power"] });
const values = { note: "plain" };
/** A member of a group that does not exist stays stopped, and so needs no working agent. */
const stopped = { group: "later" };

export const folder = "/opt/free-text";

export const cibCases: Record<string, Case> = {
  "aclRole.description": (description) => ({ ...role, description }),
  "aclRole.permissions.xpath": (text) => ({ permissions: [{ access: "read", xpath: `//*[@description='${text}']` }] }),
  "aclRole.users": (text) => ({ ...role, users: [text] }),
  "alert.description": (description) => ({ ...alert, description }),
  "alert.meta": (note) => ({ ...alert, meta: { note } }),
  "alert.options": (note) => ({ ...alert, options: { note } }),
  "alert.path": (text) => ({ path: `${folder}/${text}` }),
  "alert.recipients.description": (description) => ({ ...alert, recipients: [{ value: "a", description }] }),
  "alert.recipients.meta": (note) => ({ ...alert, recipients: [{ value: "a", meta: { note } }] }),
  "alert.recipients.options": (note) => ({ ...alert, recipients: [{ value: "a", options: { note } }] }),
  "alert.recipients.value": (value) => ({ ...alert, recipients: [{ value }] }),
  "clone.meta": (note, _, round) => ({ resource: `cloned${round}`, meta: { note } }),
  "clusterProperties.properties": (text) => ({ adopt: "update", properties: { "cluster-name": text } }),
  "floatingIp.meta": (note, _, round) => ({ ...stopped, ip: `192.0.2.${40 + round}`, meta: { note } }),
  "floatingIp.options": (text, _, round) => ({
    ...stopped,
    ip: `192.0.2.${60 + round}`,
    options: { send_arp_opts: text },
  }),
  "locationConstraint.rule": (text) => ({ resource: "plain", rule: `site eq ${text}`, score: 1 }),
  "locationConstraint.scoreAttribute": (text, id) => ({
    resource: "plain",
    rule: `defined ${id}`,
    scoreAttribute: text,
  }),
  "nodeAttributes.attributes": (text, id) => ({ node: "node-02", attributes: { [id]: text } }),
  "operationDefaults.rule": (text) => ({ values, rule: `site eq "${text}"` }),
  "operationDefaults.values": (text, id) => ({ values: { [id]: text } }),
  "primitive.meta": (note) => ({ ...dummy, meta: { note } }),
  "primitive.operations": (description) => ({ ...dummy, operations: { monitor: { interval: "30s", description } } }),
  "primitive.options": (fake) => ({ ...dummy, options: { fake } }),
  "primitive.utilization": (note) => ({ ...dummy, utilization: { note } }),
  "resourceDefaults.rule": (text) => ({ values, rule: `resource ocf:pacemaker:${text}` }),
  "resourceDefaults.values": (text, id) => ({ values: { [id]: text } }),
  "resourceGroup.meta": (note, _, round) => ({ members: [`member${round}`], meta: { note } }),
  "stonithDevice.hosts": (text) => ({ ...device, hosts: { "node-01": text } }),
  "stonithDevice.meta": (note) => ({ ...device, meta: { note } }),
  "stonithDevice.options": (password) => ({ ...device, options: { ...device.options, password } }),
  "stonithLevel.attribute.name": (name, _, round) => ({ ...level(round), attribute: { name, value: "a" } }),
  "stonithLevel.attribute.value": (value, _, round) => ({ ...level(round), attribute: { name: "a", value } }),
  "stonithLevel.pattern": (pattern, _, round) => ({ ...level(round), pattern }),
  "systemdResource.meta": (note, _, round) => ({ group: "units", unit: `getty@text${round}`, meta: { note } }),
};

/** The inputs that end up in files, which the test sets all at once. */
export const fileInputs = /^(synchronizedFiles|postfixConfiguration)\.(?!tls)/;

/** The inputs whose own schema takes any text, but that are not free text in the cluster. */
export const otherInputs = [
  // Their enclosing schema allows only certain values, or they stay in the state.
  /^cluster\.|\.score$|\.tls\./,
  // They must name something that exists.
  /\.node$|\.nic$/,
  // They are only compared with Postfix's replies.
  /\.verify\./,
];
