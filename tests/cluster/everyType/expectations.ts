/** For each resource type: how to read its object from a snapshot, what each revision must give, and how to make drift. */
import assert from "node:assert/strict";
import type { Lab } from "../../../lab";
import { fenceAgent, onNode } from "../../../harness/cluster";
import { all, type Element } from "../../../harness/cluster/xml";
import { values } from "../../../harness/life/observe";
import { synchronizedFile } from "./program";
import { element, startedOn, type Snapshot } from "./snapshot";

export interface Expectation {
  type: string;
  /** The Pulumi name of the resource that the update and the drift concern. */
  name: string;
  /** The object as the cluster has it; undefined if it is absent. */
  read: (snapshot: Snapshot) => unknown;
  created: unknown;
  updated: unknown;
  /** Default: the same as `updated`. */
  replaced?: unknown;
  /** Default: absent. */
  destroyed?: unknown;
  /** Changes the object by hand, from the revision "updated". */
  drift: (lab: Lab, snapshot: Snapshot) => Promise<unknown>;
  /** The output in which a refresh has to record that change. */
  driftOutput: string;
}

/** The expected values of two revisions that differ in the arguments of `shape`. */
function revisions<Args extends unknown[]>(shape: (...args: Args) => unknown, created: Args, updated: Args) {
  return { created: shape(...created), updated: shape(...updated) };
}

/** Reads an element of the configuration, if it exists. */
const reader =
  (name: string, id: string, describe: (found: Element, snapshot: Snapshot) => unknown) => (snapshot: Snapshot) => {
    const found = element(snapshot, name, id);
    return found && describe(found, snapshot);
  };

const attributeOfEach = (parent: Element, name: string, attribute: string) =>
  all(parent, name).map(({ attributes }) => attributes[attribute]);

const agentOf = ({ attributes }: Element) =>
  [attributes.class, attributes.provider, attributes.type].filter(Boolean).join(":");

const monitorsOf = (parent: Element) => all(parent, "op").filter(({ attributes }) => attributes.name === "monitor");

const metaOf = ({ children }: Element) => values(children.find(({ name }) => name === "meta_attributes"));

/** Compares the nodes that pass the test with the one node that runs the primitive. */
function placement(snapshot: Snapshot, id: string, test: (node: Snapshot["nodes"][number]) => boolean): string {
  const started = startedOn(snapshot, id);
  const found = snapshot.nodes.filter(test).map(({ name }) => name);
  return started.length === 1 && started.join() === found.join()
    ? onActiveNode
    : `started on [${started.join()}], found on [${found.join()}]`;
}

const onActiveNode = "on the active node only";

function cibadmin(lab: Lab, ...args: string[]): Promise<string> {
  return onNode(lab, "node-01", "cibadmin", ...args);
}

function modify(lab: Lab, target: Element | undefined, attribute: string) {
  assert.ok(target, `no element to set ${attribute} on`);
  const xml = `<${target.name} id="${target.attributes.id}" ${attribute}/>`;
  return cibadmin(lab, "--modify", "--xml-text", xml);
}

/** Drift: another value for the name-value pair `pair` below an element. */
const setPair = (name: string, id: string, pair: string, value: string) => (lab: Lab, snapshot: Snapshot) => {
  const target = all(element(snapshot, name, id)!, "nvpair").find(({ attributes }) => attributes.name === pair);
  return modify(lab, target, `value="${value}"`);
};

/** Drift: another value for an XML attribute of an element. */
const setAttribute = (name: string, id: string, attribute: string) => (lab: Lab, snapshot: Snapshot) =>
  modify(lab, element(snapshot, name, id), attribute);

/** An object that is one element without children, of which the program updates one attribute. */
function flatElement(
  [type, name, tag]: [type: string, name: string, tag: string],
  fixed: Record<string, string>,
  [attribute, driftOutput]: [attribute: string, output: string],
  [created, updated, drifted]: [string, string, string],
): Expectation {
  return {
    type,
    name,
    read: reader(tag, name, ({ attributes }) => attributes),
    created: { id: name, ...fixed, [attribute]: created },
    updated: { id: name, ...fixed, [attribute]: updated },
    drift: setAttribute(tag, name, `${attribute}="${drifted}"`),
    driftOutput,
  };
}

/** A set of defaults in the section `section`, with one value. */
function defaults(
  [type, name, section]: [type: string, name: string, section: string],
  pair: string,
  [created, updated, drifted]: [string, string, string],
): Expectation {
  return {
    type,
    name,
    read: ({ configuration }) =>
      all(configuration, section)
        .flatMap(({ children }) => children)
        .filter(({ attributes }) => attributes.id === name)
        .map(values)[0],
    created: { [pair]: created },
    updated: { [pair]: updated },
    drift: setPair("meta_attributes", name, pair, drifted),
    driftOutput: "values",
  };
}

const onEachNode = <Value>(value: Value) => [value, value, value];

const worker = (agent: string, fake: string) => ({ agent, values: { fake }, startedOn: ["node-02"] });

const alerts = (id: string, level: string) => [{ id, path: "/bin/true", values: { level }, recipients: ["on-call"] }];

export const expectations: readonly Expectation[] = [
  {
    type: "ClusterProperties",
    name: "properties",
    read: ({ configuration }) => {
      const found = values(all(configuration, "crm_config")[0]);
      return [found["migration-limit"], found["cluster-recheck-interval"]];
    },
    created: ["10", "5min"],
    updated: ["20", "5min"],
    destroyed: ["7", undefined],
    drift: setPair("cluster_property_set", "cib-bootstrap-options", "migration-limit", "30"),
    driftOutput: "properties",
  },
  {
    type: "NodeAttributes",
    name: "second-node",
    read: reader("node", "2", values),
    created: { rack: "a", memory: "4096" },
    updated: { rack: "b", memory: "4096" },
    destroyed: { rack: "original" },
    drift: setPair("node", "2", "rack", "c"),
    driftOutput: "attributes",
  },
  defaults(["ResourceDefaults", "resource-defaults", "rsc_defaults"], "migration-threshold", ["3", "4", "5"]),
  defaults(["OperationDefaults", "operation-defaults", "op_defaults"], "timeout", ["60s", "90s", "120s"]),
  {
    type: "StonithDevice",
    name: "power",
    read: reader("primitive", "power", (found, snapshot) => ({
      agent: agentOf(found),
      values: values(found),
      instances: startedOn(snapshot, "power").length,
    })),
    ...revisions(
      (outlet) => ({
        agent: `stonith:${fenceAgent.name}`,
        values: { switch: outlet, password: fenceAgent.password, pcmk_host_list: "node-01 node-02 node-03" },
        instances: 1,
      }),
      ["one"],
      ["two"],
    ),
    drift: setPair("primitive", "power", "switch", "three"),
    driftOutput: "options",
  },
  flatElement(
    ["StonithLevel", "first-level", "fencing-level"],
    { target: "node-03", index: "1" },
    ["devices", "devices"],
    ["power", "power,spare", "spare"],
  ),
  {
    type: "SmtpStack",
    name: "smtp_ip",
    read: reader("group", "smtp-stack", (found, snapshot) => ({
      members: attributeOfEach(found, "primitive", "id"),
      monitors: monitorsOf(found).map(({ attributes }) => attributes.interval),
      address: placement(snapshot, "smtp_service", ({ addresses }) => addresses.split(" ").includes("192.0.2.25/24")),
      port: placement(snapshot, "smtp_service", ({ listeners }) => /:25\b/.test(listeners)),
      atBoot: snapshot.nodes.map(({ postfixAtBoot }) => postfixAtBoot),
    })),
    ...revisions(
      (interval) => ({
        members: ["smtp_ip", "smtp_service"],
        monitors: [interval, interval],
        address: onActiveNode,
        port: onActiveNode,
        atBoot: onEachNode("disabled"),
      }),
      ["30s"],
      ["40s"],
    ),
    drift: (lab, snapshot) => {
      const [monitor] = monitorsOf(element(snapshot, "primitive", "smtp_ip")!);
      return modify(lab, monitor, 'interval="50s"');
    },
    driftOutput: "monitorInterval",
  },
  {
    type: "PostfixConfiguration",
    name: "smtp_postfix",
    read: ({ nodes }) => nodes.map((node) => [node.messageSizeLimit, node.transport]),
    created: onEachNode(["20000000", "discard:one"]),
    updated: onEachNode(["30000000", "discard:two"]),
    // A delete leaves the configuration on the nodes.
    destroyed: onEachNode(["30000000", "discard:two"]),
    drift: (lab) => onNode(lab, "node-02", "postconf", "-e", "message_size_limit=15000000"),
    driftOutput: "drift",
  },
  {
    type: "SynchronizedFiles",
    name: "files",
    read: ({ nodes }) => nodes.map(({ file }) => file),
    created: onEachNode("644 one"),
    updated: onEachNode("600 two"),
    // A delete leaves the files on the nodes.
    destroyed: onEachNode("600 two"),
    drift: (lab) => onNode(lab, "node-03", "sed", "-i", "s/two/three/", synchronizedFile),
    driftOutput: "drift",
  },
  {
    type: "FloatingIp",
    name: "web_ip",
    read: reader("primitive", "web_ip", (found, snapshot) => ({
      agent: agentOf(found),
      values: values(found),
      onNodes: snapshot.nodes.flatMap(({ addresses }) => addresses.match(/192\.0\.2\.3\d\/\d+/g) ?? []),
    })),
    ...revisions(
      (ip: string) => ({ agent: "ocf:heartbeat:IPaddr2", values: { ip, cidr_netmask: "24" }, onNodes: [`${ip}/24`] }),
      ["192.0.2.31"],
      ["192.0.2.32"],
    ),
    drift: setPair("primitive", "web_ip", "ip", "192.0.2.33"),
    driftOutput: "ip",
  },
  {
    type: "SystemdResource",
    name: "web_service",
    read: reader("primitive", "web_service", (found, snapshot) => ({
      agent: agentOf(found),
      values: values(found),
      unit: placement(snapshot, "web_service", ({ nginx }) => nginx === "active"),
    })),
    ...revisions(
      (timeout) => ({ agent: "systemd:nginx", values: { "failure-timeout": timeout }, unit: onActiveNode }),
      ["1h"],
      ["2h"],
    ),
    drift: setPair("primitive", "web_service", "failure-timeout", "3h"),
    driftOutput: "meta",
  },
  {
    type: "ResourceGroup",
    name: "web",
    read: reader("group", "web", (found) => ({
      members: attributeOfEach(found, "primitive", "id"),
      meta: metaOf(found),
    })),
    ...revisions((priority) => ({ members: ["web_ip", "web_service"], meta: { priority } }), ["1"], ["2"]),
    drift: setPair("group", "web", "priority", "3"),
    driftOutput: "meta",
  },
  {
    type: "Primitive",
    name: "worker",
    read: reader("primitive", "worker", (found, snapshot) => ({
      agent: agentOf(found),
      values: values(found),
      startedOn: startedOn(snapshot, "worker"),
    })),
    created: worker("ocf:pacemaker:Dummy", "one"),
    updated: worker("ocf:pacemaker:Dummy", "two"),
    replaced: worker("ocf:heartbeat:Dummy", "two"),
    drift: setPair("primitive", "worker", "fake", "three"),
    driftOutput: "options",
  },
  {
    type: "Clone",
    name: "cache-clone",
    read: reader("clone", "cache-clone", (found, snapshot) => ({
      of: attributeOfEach(found, "primitive", "id"),
      meta: metaOf(found),
      instances: startedOn(snapshot, "cache").length,
    })),
    created: { of: ["cache"], meta: { "clone-max": "3" }, instances: 3 },
    updated: { of: ["cache"], meta: { "clone-max": "2" }, instances: 2 },
    drift: setPair("clone", "cache-clone", "clone-max", "1"),
    driftOutput: "meta",
  },
  flatElement(
    ["LocationConstraint", "worker-location", "rsc_location"],
    { rsc: "worker", node: "node-02" },
    ["score", "score"],
    ["100", "200", "300"],
  ),
  flatElement(
    ["ColocationConstraint", "batch-with-worker", "rsc_colocation"],
    { rsc: "batch", "with-rsc": "worker" },
    ["score", "score"],
    ["50", "60", "70"],
  ),
  flatElement(
    ["OrderConstraint", "worker-then-batch", "rsc_order"],
    { first: "worker", then: "batch" },
    ["kind", "kind"],
    ["Mandatory", "Optional", "Mandatory"],
  ),
  flatElement(
    ["TicketConstraint", "batch-ticket", "rsc_ticket"],
    { rsc: "batch", ticket: "berlin" },
    ["loss-policy", "lossPolicy"],
    ["stop", "freeze", "stop"],
  ),
  {
    type: "Tag",
    name: "jobs",
    read: reader("tag", "jobs", (found) => attributeOfEach(found, "obj_ref", "id").sort()),
    created: ["worker"],
    updated: ["batch", "worker"],
    drift: (lab) => cibadmin(lab, "--delete", "--xpath", "//tag/obj_ref[@id='batch']"),
    driftOutput: "resources",
  },
  {
    type: "Alert",
    name: "pager",
    read: ({ configuration }) =>
      all(configuration, "alert").map((found) => ({
        ...found.attributes,
        values: values(found),
        recipients: attributeOfEach(found, "recipient", "value"),
      })),
    created: alerts("pager", "1"),
    updated: alerts("pager", "2"),
    replaced: alerts("siren", "2"),
    destroyed: [],
    drift: setPair("alert", "pager", "level", "3"),
    driftOutput: "options",
  },
  {
    type: "AclRole",
    name: "readers",
    read: reader("acl_role", "readers", (found, snapshot) => ({
      description: found.attributes.description,
      permissions: all(found, "acl_permission").map(({ attributes }) => `${attributes.kind} ${attributes.xpath}`),
      rolesOfUser: reader("acl_target", "operator", (user) => attributeOfEach(user, "role", "id"))(snapshot),
    })),
    ...revisions(
      (description: string, xpath: string) => ({
        description,
        permissions: [`read ${xpath}`],
        rolesOfUser: ["readers"],
      }),
      ["one", "/cib"],
      ["two", "/cib/status"],
    ),
    drift: setAttribute("acl_role", "readers", 'description="three"'),
    driftOutput: "description",
  },
];
