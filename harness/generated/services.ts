/** The resources and constraints of a generated cluster: one set of services, repeated. */
import { desiredStandbyConstraints } from "../../provider/src/pacemaker/model/hotStandby";
import { hotStandbyMeta } from "../../provider/src/mail/model/listening";
import { tag, type Values } from "./xml";

export const nodeNames = ["node-01", "node-02", "node-03"] as const;

export interface GeneratedPrimitive {
  readonly kind: "primitive";
  readonly id: string;
  readonly agent: string;
  /** The nodes on which it is active. */
  readonly nodes: readonly string[];
  readonly options?: Values;
  readonly meta?: Values;
  readonly template?: string;
  readonly utilization?: Values;
  readonly promotedOn?: string | undefined;
  /** The node on which it ran before. */
  readonly movedFrom?: string;
  readonly failures?: readonly { node: string; task: "start" | "monitor" }[];
}

export interface GeneratedParent {
  readonly kind: "group" | "clone";
  readonly id: string;
  readonly meta?: Values;
  readonly members: readonly GeneratedPrimitive[];
}

export type GeneratedResource = GeneratedPrimitive | GeneratedParent;

export interface Services {
  readonly resources: readonly GeneratedResource[];
  /** As XML. */
  readonly constraints: readonly string[];
}

export const primitivesPerSet = 20;

export const dummy = "ocf:pacemaker:Dummy";

/** The template of the workers, and the tag that names all of them. */
export const workerTemplate = "worker-template";
export const workerTag = "workers";

/** The id of the worker in a set of services. */
export const workerOf = (set: number): string => `worker${set}`;

/** One set of services. Its number is in each id and address, and decides where the resources run. */
export function servicesOf(set: number): Services {
  const home = nodeNames[set % nodeNames.length]!;
  const other = nodeNames[(set + 1) % nodeNames.length]!;
  const primitive = (id: string, agent: string, more: Partial<GeneratedPrimitive> = {}): GeneratedPrimitive => ({
    kind: "primitive",
    id,
    agent,
    nodes: [home],
    ...more,
  });
  const address = (id: string, host: number, more: Partial<GeneratedPrimitive> = {}): GeneratedPrimitive =>
    primitive(id, "ocf:heartbeat:IPaddr2", {
      options: { ip: `10.${set >> 8}.${set & 255}.${host}`, cidr_netmask: "8" },
      ...more,
    });
  const parts = [webGroup, mailServices, database, looseServices, withFailures].map((part) =>
    part({ set, home, other, primitive, address }),
  );
  return {
    resources: parts.flatMap(({ resources }) => resources),
    constraints: parts.flatMap(({ constraints }) => constraints),
  };
}

interface Context {
  readonly set: number;
  /** The node on which most resources of the set run. */
  readonly home: string;
  readonly other: string;
  readonly primitive: (id: string, agent: string, more?: Partial<GeneratedPrimitive>) => GeneratedPrimitive;
  readonly address: (id: string, host: number, more?: Partial<GeneratedPrimitive>) => GeneratedPrimitive;
}

/** A group that has left its preferred node after a failure. */
function webGroup({ set, other, primitive, address }: Context): Services {
  const id = `web${set}`;
  const moved = { movedFrom: other };
  const members = [
    address(`${id}_ip`, 1, moved),
    primitive(`${id}_data`, dummy, moved),
    primitive(`${id}_service`, `systemd:web@${set}`, {
      ...moved,
      meta: { "migration-threshold": "1" },
      failures: [{ node: other, task: "monitor" }],
    }),
  ];
  return { resources: [{ kind: "group", id, members }], constraints: [location(id, other, "50")] };
}

/** One SmtpStack in cold standby, and one in hot standby. */
function mailServices({ set, primitive, address }: Context): Services {
  const [cold, hot] = [`mail${set}`, `relay${set}`];
  const clone = `${hot}_service-clone`;
  return {
    resources: [
      {
        kind: "group",
        id: `${cold}-stack`,
        members: [address(`${cold}_ip`, 2), primitive(`${cold}_service`, `systemd:postfix@${cold}`)],
      },
      address(`${hot}_ip`, 3),
      {
        kind: "clone",
        id: clone,
        meta: { interleave: "true" },
        members: [primitive(`${hot}_service`, `systemd:postfix@${hot}`, { nodes: nodeNames, meta: hotStandbyMeta })],
      },
    ],
    constraints: desiredStandbyConstraints([`${hot}_ip`], clone).map(({ name, id, attributes }) =>
      tag(name, { id, ...attributes }),
    ),
  };
}

/** A promotable clone with an address. In every fifth set, no instance is promoted. */
function database({ set, home, primitive, address }: Context): Services {
  const [clone, ip] = [`db${set}-clone`, `db${set}_ip`];
  const promotedOn = set % 5 === 0 ? undefined : home;
  const instances = primitive(`db${set}`, "ocf:pacemaker:Stateful", { nodes: nodeNames, promotedOn });
  return {
    resources: [
      { kind: "clone", id: clone, meta: { promotable: "true" }, members: [instances] },
      address(ip, 4, { nodes: promotedOn ? [promotedOn] : [] }),
    ],
    constraints: [
      colocation(ip, clone, { "with-rsc-role": "Promoted" }),
      order(clone, ip, { "first-action": "promote", "then-action": "start" }),
    ],
  };
}

/** Services outside of groups, with constraints that `lint` finds incomplete, and a worker that follows the first one. */
function looseServices(context: Context): Services {
  const { set, other, primitive, address } = context;
  const [dns, cache, worker] = [`dns${set}`, `cache${set}`, workerOf(set)];
  return {
    resources: [
      address(`${dns}_ip`, 5),
      primitive(dns, `systemd:dns@${set}`),
      address(`${cache}_ip`, 6),
      primitive(cache, `systemd:cache@${set}`),
      primitive(worker, dummy, { template: workerTemplate, nodes: [nodeNames[0]] }),
    ],
    constraints: [
      colocation(dns, `${dns}_ip`),
      order(`${cache}_ip`, cache),
      location(dns, other, "-INFINITY", `cli-ban-${dns}-on-${other}`),
      location(cache, "node-09", "100"),
      ...(set > 0 ? [colocation(worker, workerOf(0))] : []),
    ],
  };
}

/** Resources that do not run, each for another reason. */
function withFailures({ set, primitive }: Context): Services {
  const stopped = (name: string, more: Partial<GeneratedPrimitive> = {}): GeneratedPrimitive =>
    primitive(`${name}${set}`, dummy, { nodes: [], ...more });
  return {
    resources: [
      stopped("disabled", { meta: { "target-role": "Stopped" } }),
      stopped("dependent"),
      stopped("standby"),
      stopped("large", { utilization: { memory: "1000000" } }),
      {
        kind: "group",
        id: `batch${set}`,
        members: [
          primitive(`spool${set}`, dummy, { utilization: { memory: "1" } }),
          stopped("broken", { failures: nodeNames.map((node) => ({ node, task: "start" })) }),
        ],
      },
    ],
    constraints: [
      order(`disabled${set}`, `dependent${set}`),
      tag("rsc_ticket", { id: `ticket-standby${set}`, rsc: `standby${set}`, ticket: "site" }),
    ],
  };
}

function location(rsc: string, node: string, score: string, id = `location-${rsc}-${node}-${score}`): string {
  return tag("rsc_location", { id, rsc, node, score });
}

function colocation(rsc: string, primary: string, more: Values = {}): string {
  const id = `colocation-${rsc}-${primary}-INFINITY`;
  return tag("rsc_colocation", { id, rsc, "with-rsc": primary, score: "INFINITY", ...more });
}

function order(first: string, then: string, more: Values = {}): string {
  const id = `order-${first}-${then}-mandatory`;
  return tag("rsc_order", { id, first, then, ...more });
}
