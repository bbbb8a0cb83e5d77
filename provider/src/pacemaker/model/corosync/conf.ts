/**
 * Reads and changes the nodes, the options and the quorum device in corosync.conf, and applies votequorum's rules to
 * it.
 */
import { activeReplicaPath, allOptions, maxLinks, type Option } from "./options";
import {
  addSection,
  ensureSection,
  parseCorosyncConf,
  printCorosyncConf,
  removeSections,
  sectionsAt,
  setValue,
  valueIn,
  type Section,
} from "./syntax";

// The heuristics of corosync-qdevice behind `quorumDevice.preferActiveReplica`.
// See docs/decisions/0029-the-active-replica-wins-a-split.md.

const commandKey = "exec_active_replica";

const settings: Readonly<Record<string, string>> = {
  mode: "on",
  interval: "1000",
  [commandKey]: "/bin/grep -qs ro:Primary/.*ds:UpToDate/ /proc/drbd",
};

const heuristicsOf = (root: Section): Section[] => sectionsAt(root, "quorum", "device", "heuristics");

const prefersActiveReplica = (root: Section): boolean =>
  Object.entries(settings).every(([key, value]) => valueIn(heuristicsOf(root), key) === value);

/** Whether the file has a command of an operator. A node passes the heuristics only if all commands succeed. */
const hasOtherHeuristics = (root: Section): boolean =>
  heuristicsOf(root)
    .flatMap(({ entries }) => entries)
    .some((entry) => "key" in entry && entry.key.startsWith("exec_") && entry.key !== commandKey);

/** Changes nothing if there is no device. An operator's commands stay, with the settings that they need. */
function setActiveReplicaPreference(root: Section, isWanted: boolean): void {
  for (const device of sectionsAt(root, "quorum", "device")) {
    const present = sectionsAt(device, "heuristics");
    if (isWanted)
      for (const [key, value] of Object.entries(settings)) setValue(ensureSection(device, "heuristics"), key, value);
    else if (hasOtherHeuristics(root)) for (const section of present) setValue(section, commandKey, undefined);
    else if (valueIn(present, commandKey) !== undefined) removeSections(device, present);
  }
}

export interface CorosyncNode {
  readonly name: string;
  readonly id: number;
  /** One for each link. */
  readonly addresses: readonly string[];
  readonly votes: number;
}

export interface CorosyncDevice {
  /** The address at which the nodes reach corosync-qnetd. */
  readonly address: string;
  readonly algorithm: string;
}

/** The TCP port of corosync-qnetd. */
export const qnetdPort = 5403;

const firstLinkPort = 5405;

const ringKeys = [...Array(maxLinks).keys()].map((link) => `ring${link}_addr`);

/** The content of a corosync.conf. It is immutable: each change returns a new one. */
export class CorosyncConf {
  private readonly root: Section;

  /** @throws SyntaxError if the text is not valid. */
  constructor(readonly text: string) {
    this.root = parseCorosyncConf(text);
  }

  get clusterName(): string | undefined {
    return valueIn(sectionsAt(this.root, "totem"), "cluster_name");
  }

  get nodes(): CorosyncNode[] {
    return sectionsAt(this.root, "nodelist", "node").map((section) => ({
      name: nameOf(section),
      id: Number(valueIn([section], "nodeid")),
      addresses: ringKeys.flatMap((key) => valueIn([section], key) ?? []),
      votes: Number(valueIn([section], "quorum_votes") ?? 1),
    }));
  }

  node(name: string): CorosyncNode | undefined {
    return this.nodes.find((node) => node.name === name);
  }

  get device(): CorosyncDevice | undefined {
    const net = sectionsAt(this.root, "quorum", "device", "net");
    const address = valueIn(net, "host");
    const algorithm = valueIn(net, "algorithm") ?? "ffsplit";
    return address === undefined ? undefined : { address, algorithm };
  }

  /** The options that are set, by their path in the inputs. */
  get options(): Map<string, string> {
    return new Map(
      allOptions.flatMap((option) => {
        const value = readOption(this.root, option);
        return value === undefined ? [] : [[option.path, value] as const];
      }),
    );
  }

  get hasOtherHeuristics(): boolean {
    return hasOtherHeuristics(this.root);
  }

  get isTwoNode(): boolean {
    return this.quorumSetting("two_node") === "1";
  }

  quorumSetting(key: string): string | undefined {
    return valueIn(sectionsAt(this.root, "quorum"), key);
  }

  deviceSetting(key: string): string | undefined {
    return valueIn(sectionsAt(this.root, "quorum", "device"), key);
  }

  get nodeVotes(): number {
    return this.nodes.reduce((total, { votes }) => total + votes, 0);
  }

  get deviceVotes(): number {
    return this.device ? Number(this.deviceSetting("votes") ?? this.nodes.length - 1) : 0;
  }

  /** The setting `expected_votes`, which overrides the votes that corosync would count. */
  get expectedVotes(): number | undefined {
    return Number(this.quorumSetting("expected_votes") ?? 0) || undefined;
  }

  hasSameVotes(other: CorosyncConf): boolean {
    return this.nodeVotes === other.nodeVotes && this.deviceVotes === other.deviceVotes;
  }

  /** Adds a node with the lowest free id, or sets the addresses of the node with this name. */
  withNode(name: string, addresses: readonly string[]): CorosyncConf {
    return this.edited((root) => {
      const node =
        sectionsAt(root, "nodelist", "node").find((section) => nameOf(section) === name) ??
        addSection(ensureSection(root, "nodelist"), "node");
      for (const [link, key] of ringKeys.entries()) setValue(node, key, addresses[link]);
      setValue(node, "name", name);
      if (this.node(name)) return;
      let id = 1;
      while (this.nodes.some((other) => other.id === id)) id += 1;
      setValue(node, "nodeid", String(id));
    });
  }

  withoutNode(name: string): CorosyncConf {
    return this.edited((root) => {
      for (const list of sectionsAt(root, "nodelist"))
        removeSections(
          list,
          sectionsAt(list, "node").filter((node) => nameOf(node) === name),
        );
    });
  }

  /** @param device undefined removes the device */
  withDevice(device: CorosyncDevice | undefined): CorosyncConf {
    return this.edited((root) => {
      for (const quorum of sectionsAt(root, "quorum")) removeSections(quorum, sectionsAt(quorum, "device"));
      if (!device) return;
      const section = addSection(ensureSection(root, "quorum"), "device");
      setValue(section, "model", "net");
      // With lms, corosync derives the votes from the number of nodes.
      if (device.algorithm === "ffsplit") setValue(section, "votes", "1");
      const net = addSection(section, "net");
      setValue(net, "algorithm", device.algorithm);
      setValue(net, "host", device.address);
    });
  }

  /** @param values by path. Undefined removes an option. Those of a device are left out if there is none. */
  withOptions(values: ReadonlyMap<string, string | undefined>): CorosyncConf {
    return this.edited((root) => {
      for (const option of allOptions.filter(({ path }) => values.has(path))) {
        const value = values.get(option.path) === option.implicit ? undefined : values.get(option.path);
        writeOption(root, option, value);
      }
    });
  }

  /** Returns the file in which two nodes have quorum only together. */
  withoutTwoNode(): CorosyncConf {
    return this.isTwoNode
      ? this.edited((root) => setValue(ensureSection(root, "quorum"), "two_node", undefined))
      : this;
  }

  /**
   * Applies a change. As pcs does, it sets `two_node` if the change makes it apply, and removes it in the reverse case.
   * If the votes change, it removes an `expected_votes` that only repeats their sum, so that corosync counts them itself.
   */
  private edited(change: (root: Section) => void): CorosyncConf {
    const root = parseCorosyncConf(this.text);
    change(root);
    const changed = new CorosyncConf(printCorosyncConf(root));
    if (changed.needsTwoNode !== this.needsTwoNode)
      setValue(ensureSection(root, "quorum"), "two_node", changed.needsTwoNode ? "1" : undefined);
    if (!changed.hasSameVotes(this) && (this.expectsOwnVotes || changed.expectsOwnVotes))
      for (const quorum of sectionsAt(root, "quorum")) setValue(quorum, "expected_votes", undefined);
    return new CorosyncConf(printCorosyncConf(root));
  }

  private get expectsOwnVotes(): boolean {
    return this.expectedVotes === this.nodeVotes || this.expectedVotes === this.nodeVotes + this.deviceVotes;
  }

  private get needsTwoNode(): boolean {
    return this.nodes.length === 2 && !this.device && this.options.get("quorum.auto_tie_breaker") !== "1";
  }
}

/** Returns the UDP port of a link. */
export function linkPort(options: ReadonlyMap<string, string>, link: number): number {
  const port = options.get(`transport.links[${link}].mcastport`);
  return Number(port ?? firstLinkPort + link);
}

/** A node without a name is known by its first address. */
const nameOf = (node: Section): string => valueIn([node], "name") ?? valueIn([node], "ring0_addr") ?? "";

function readOption(root: Section, option: Option): string | undefined {
  if (option.path === activeReplicaPath) return prefersActiveReplica(root) ? "true" : undefined;
  return valueIn(sectionsOf(root, option), option.key);
}

function writeOption(root: Section, option: Option, value: string | undefined): void {
  if (option.path === activeReplicaPath) return setActiveReplicaPreference(root, value !== undefined);
  const sections = sectionsOf(root, option);
  if (sections.length === 0 && value !== undefined && option.section !== "device")
    sections.push(addSectionFor(root, option));
  for (const section of sections) setValue(section, option.key, value);
}

function sectionsOf(root: Section, { section, link }: Option): Section[] {
  if (section === "device") return sectionsAt(root, "quorum", "device");
  if (section !== "interface") return sectionsAt(root, section);
  return sectionsAt(root, "totem", "interface").filter(
    (candidate) => Number(valueIn([candidate], "linknumber") ?? 0) === link,
  );
}

function addSectionFor(root: Section, { section, link }: Option): Section {
  if (section !== "interface") return addSection(root, section);
  const added = addSection(ensureSection(root, "totem"), "interface");
  setValue(added, "linknumber", String(link));
  return added;
}

// The rules that votequorum applies when corosync starts. `corosync -t` exits before it loads votequorum.

/** Why corosync would not start. Both parts are sentences without their full stop. */
export interface StartRefusal {
  readonly cause: string;
  readonly remedy: string;
}

const isOn = (conf: CorosyncConf, key: string): boolean => Number(conf.quorumSetting(key) ?? 0) !== 0;

/** Whether the cluster needs every vote to become quorate after a start. `two_node` makes that the default. */
export function waitsForAll(conf: CorosyncConf): boolean {
  return isOn(conf, conf.quorumSetting("wait_for_all") === undefined ? "two_node" : "wait_for_all");
}

/** Whether corosync stores the highest number of votes that it has seen, and expects it again after a start. */
export const tracksExpectedVotes = (conf: CorosyncConf): boolean =>
  isOn(conf, "expected_votes_tracking") || isOn(conf, "allow_downscale");

/** Returns why votequorum would end corosync at its start with this file. */
export function findStartRefusal(conf: CorosyncConf): StartRefusal | undefined {
  // Votequorum switches such a tie breaker off, unless last_man_standing is set too.
  const isTieBreakerUnsafe = conf.nodeVotes % 2 === 1 && !waitsForAll(conf);
  const hasTieBreaker = isOn(conf, "auto_tie_breaker");
  if (hasTieBreaker && isTieBreakerUnsafe && isOn(conf, "last_man_standing"))
    return {
      cause: `auto_tie_breaker and last_man_standing need wait_for_all when the nodes have an odd number of votes (${conf.nodeVotes})`,
      remedy: `In "quorum", set wait_for_all to true, or one of the other two to false`,
    };
  return conf.deviceSetting("model") ? findDeviceRefusal(conf, hasTieBreaker && !isTieBreakerUnsafe) : undefined;
}

function findDeviceRefusal(conf: CorosyncConf, hasTieBreaker: boolean): StartRefusal | undefined {
  const removal = (key: string, cause: string): StartRefusal => ({
    cause,
    remedy: `Remove ${key} from corosync.conf on every node, and restart corosync`,
  });
  const conflicting = [
    "two_node",
    "last_man_standing",
    "allow_downscale",
    ...(hasTieBreaker ? ["auto_tie_breaker"] : []),
  ];
  const conflict = conflicting.find((key) => isOn(conf, key));
  if (conflict) return removal(conflict, `${conflict} cannot be combined with a quorum device`);
  const { expectedVotes, nodes, nodeVotes } = conf;
  const votes = conf.deviceSetting("votes");
  if (expectedVotes !== undefined && votes === undefined)
    return removal("expected_votes", "expected_votes needs a quorum device with a fixed number of votes");
  if (expectedVotes !== undefined && Number(votes) > 0 && expectedVotes - Number(votes) < 2)
    return removal("expected_votes", `expected_votes (${expectedVotes}) leaves fewer than two votes for the nodes`);
  if (votes === undefined && nodeVotes !== nodes.length)
    return removal("quorum_votes", "a quorum device without a fixed number of votes needs one vote for each node");
  return undefined;
}
