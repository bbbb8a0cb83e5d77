/** Clusters on paper, for the rules: each is healthy but for what a case says. */
import {
  createLintEvidence,
  type LintEvidence,
  type NodeSnapshot,
  type PostfixSnapshot,
  type UnitSnapshot,
} from "../../../provider/src/inspect/lint/evidence";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { parseUnit } from "../../../provider/src/pacemaker/model/unit";
import { postfixSetup } from "../../../harness/generated/postfixSetup";
import { cibWith } from "../../pacemaker/model/fixtures";

export interface Given {
  readonly properties?: Readonly<Record<string, string>>;
  /** The pairs in the set of our marks. */
  readonly marks?: string;
  readonly resources?: string;
  readonly constraints?: string;
  /** Sections beside these, such as rsc_defaults. */
  readonly more?: string;
  /** By node: its permanent attributes, and what it remembers of failures. */
  readonly attributes?: Readonly<Record<string, Record<string, string>>>;
  readonly failures?: Readonly<Record<string, Record<string, string>>>;
  /** By resource: where it is active. */
  readonly active?: Readonly<Record<string, readonly string[]>>;
  readonly nodes?: Readonly<Record<string, Partial<NodeSnapshot>>>;
  readonly quorumFlags?: readonly string[];
  readonly nodesWithoutDeviceVote?: readonly string[];
  readonly view?: LintEvidence["view"];
  readonly longestOutage?: number;
  readonly deviceTrials?: LintEvidence["deviceTrials"];
  readonly relaying?: LintEvidence["relaying"];
  /** How many nodes. Default: 3. */
  readonly count?: number;
}

export interface Case {
  readonly has: readonly (readonly [object: string, command: string | undefined, given: Given])[];
  readonly hasNot: readonly Given[];
}

const pairs = (id: string, values: Readonly<Record<string, string>> = {}): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair id="${id}-${name.replace("#", ".")}" name="${name}" value="${value}"/>`)
    .join("");

/** A set of meta attributes, or of others. */
export const meta = (id: string, values: Readonly<Record<string, string>>, kind = "meta_attributes"): string =>
  `<${kind} id="${id}-${kind}">${pairs(`${id}-${kind}`, values)}</${kind}>`;

const stays = { "resource-stickiness": "100" };

/** A primitive that is looked at every 30 s, and stays where it is. */
export function primitive(
  id: string,
  agent: string,
  {
    options = {} as Record<string, string>,
    values = stays as Record<string, string>,
    operations = `<op id="${id}-monitor" name="monitor" interval="30s"/><op id="${id}-stop" name="stop" interval="0s" timeout="100s"/>`,
  } = {},
): string {
  const names = agent.split(":");
  const [standard, type] = [names[0], names.at(-1)];
  const provider = names.length > 2 ? ` provider="${names[1]}"` : "";
  return `<primitive id="${id}" class="${standard}"${provider} type="${type}">${meta(id, options, "instance_attributes")}${meta(
    id,
    values,
  )}<operations>${operations}</operations></primitive>`;
}

export const address = (id: string, ip: string, options: Record<string, string> = {}): string =>
  primitive(id, "ocf:heartbeat:IPaddr2", { options: { ip, ...options } });

/** A device that can fence any node. */
export const device = (options: Record<string, string> = {}): string =>
  primitive("power", "stonith:fence_lab", { options });

/** Constraints that keep a resource from these nodes. */
export const bans = (id: string, ...nodes: string[]): string =>
  nodes.map((node) => `<rsc_location id="${id}-${node}" rsc="${id}" node="${node}" score="-INFINITY"/>`).join("");

/** The fencing levels l1, l2 and so on of node-03, each with its devices. */
export const levels = (...devices: string[]): string =>
  `<fencing-topology>${devices
    .map((one, index) => `<fencing-level id="l${index + 1}" index="${index + 1}" target="node-03" devices="${one}"/>`)
    .toReversed()
    .join("")}</fencing-topology>`;

export function cibText(given: Given): string {
  const { count = 3 } = given;
  const names = Array.from({ length: count }, (_, index) => `node-0${index + 1}`);
  const properties = { "stonith-enabled": "true", ...given.properties };
  return cibWith(given.resources ?? device(), { constraints: given.constraints ?? "", tags: given.more ?? "" })
    .replace(
      /<cluster_property_set[^]*<\/cluster_property_set>/,
      () =>
        `<cluster_property_set id="cib-bootstrap-options">${pairs("option", properties)}</cluster_property_set>` +
        (given.marks ? `<cluster_property_set id="pulumi-cluster-marks">${given.marks}</cluster_property_set>` : ""),
    )
    .replace(
      /<nodes>[^]*<\/nodes>/,
      () =>
        `<nodes>${names
          .map(
            (name, index) =>
              `<node id="${index + 1}" uname="${name}">${meta(name, given.attributes?.[name] ?? {}, "instance_attributes")}</node>`,
          )
          .join("")}</nodes>`,
    )
    .replace(
      /<status>[^]*<\/status>/,
      () =>
        `<status>${names
          .map(
            (name, index) =>
              `<node_state id="${index + 1}" uname="${name}"><transient_attributes id="${index + 1}">${meta(
                `status-${index + 1}`,
                given.failures?.[name] ?? {},
                "instance_attributes",
              )}</transient_attributes></node_state>`,
          )
          .join("")}</status>`,
    );
}

export function evidence(given: Given): LintEvidence {
  const { active = {}, nodes = {}, quorumFlags, nodesWithoutDeviceVote } = given;
  return createLintEvidence(cibText(given), statusOf(active), {
    now: Date.parse("2026-06-01T00:00:00Z"),
    nodes: new Map(Object.entries(nodes).map(([name, look]) => [name, { ...silent, ...look }])),
    ...(nodesWithoutDeviceVote && { nodesWithoutDeviceVote }),
    ...(quorumFlags && { quorumFlags }),
    ...(given.view && { view: given.view }),
    deviceTrials: given.deviceTrials ?? [],
    relaying: given.relaying ?? [],
    longestOutage: given.longestOutage,
  });
}

const silent: NodeSnapshot = {
  units: [],
  addresses: [],
  routed: new Set(),
  answering: new Set(),
  versions: new Map(),
  postfix: new Map(),
};

const statusOf = (active: NonNullable<Given["active"]>): ClusterStatus => ({
  quorate: true,
  maintenance: false,
  stopAll: false,
  fencing: true,
  nodes: [],
  failures: [],
  resources: new Map(
    Object.entries(active).map(([id, nodes]) => [
      id,
      {
        id,
        agent: "",
        orphaned: false,
        blocked: false,
        failed: false,
        role: "Started",
        managed: true,
        active: nodes.length > 0,
        nodes,
      },
    ]),
  ),
});

/** What systemd says of a unit, in its own words. */
export const unit = (text: string, stopMilliseconds = 90_000): UnitSnapshot => ({
  ...parseUnit("", text.trim().replace(/^\s+/gm, "")),
  stopTimeoutMs: stopMilliseconds,
});

/** A Postfix with these parameters. */
export const postfix = (
  parameters: Record<string, string>,
  uses: PostfixSnapshot["uses"] = [],
): ReadonlyMap<string, PostfixSnapshot> =>
  new Map([
    [
      "-",
      {
        folder: "/etc/postfix",
        settings: { parameters: new Map(Object.entries(parameters)), services: [] },
        setup: postfixSetup({ main: parameters }),
        uses,
      },
    ],
  ]);
