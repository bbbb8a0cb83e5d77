/** Reads and changes the nodes, the options and the quorum device in corosync.conf. */
import { hasOtherHeuristics, prefersActiveReplica, setActiveReplicaPreference } from "./activeReplica";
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
