/** One of two clusters that have the same node names, machine ids and `cluster_uuid`. */
import type { Connection } from "../../../provider/src/common/connection";
import { PacemakerError } from "../../../provider/src/common/errors";
import { parseXml } from "../../../provider/src/pacemaker/model/xml";
import type { ExecOptions, ExecResult, Host } from "../../../provider/src/ssh/exec";
import { FakeCluster, type FakeNode } from "../../pacemaker/transaction/fakeCluster";

type Values = Record<string, string>;

/** What the test observes of an object. */
export interface Observed {
  /** The configuration of a resource or a constraint, without the members of a group. */
  readonly text?: string;
  readonly isRunning?: boolean;
  /** Of a group. */
  readonly members?: readonly string[];
  /** Of a primitive. */
  readonly group?: string | undefined;
  /** Of a set of defaults, or of a property. */
  readonly values?: Values;
  /** Of a constraint. */
  readonly resource?: string | undefined;
}

/** By id. A cluster property is an object of its own, with its name as the id. */
export type Objects = ReadonlyMap<string, Observed>;

const nodeNames = ["node-01", "node-02"];

/** A cluster in memory that also has resource defaults, and that stages commands without starting a shell. */
export class Site extends FakeCluster {
  isOn = true;
  /** The numbers of the networks in which it has addresses. The last one is the newest. */
  networks = [0];
  /** Called after each change that a client has pushed. */
  afterCommit: (() => void) | undefined;
  private bootCount = 0;
  private defaults = new Map<string, Values>();

  constructor(readonly number: number) {
    super(nodeNames);
    for (const { units } of this.nodes) for (const unit of ["nginx", "haproxy"]) units.set(unit, {});
  }

  hostsIn(network: number): string[] {
    return this.nodes.map((_, index) => `198.51.100.${100 * this.number + 2 * network + index + 1}`);
  }

  /** Returns undefined if this cluster does not answer at the address. */
  async openAt(connection: Connection, address: string, key: string): Promise<Host | undefined> {
    const index = this.networks.flatMap((network) => this.hostsIn(network)).indexOf(address);
    if (!this.isOn || index < 0) return undefined;
    if (connection.privateKey !== key) throw new PacemakerError("auth", "login refused");
    const host = await this.open(connection, this.nodes[index % this.nodes.length]!.address);
    return { ...host, address, label: `${address}:22` };
  }

  switchPower(): void {
    this.isOn = !this.isOn;
    this.bootCount += 1;
  }

  /** Takes the whole configuration of another cluster, as a copy of its disks would. */
  copyFrom(other: Site): void {
    this.resources = structuredClone(other.resources);
    this.constraints = other.constraints;
    this.defaults = structuredClone(other.defaults);
    this.version = { ...other.version };
    for (const field of ["properties", "marks"] as const) {
      for (const name of Object.keys(this[field])) delete this[field][name];
      Object.assign(this[field], other[field]);
    }
    this.settle();
  }

  /** The ids of the constraints that the provider sets for a limited time. */
  holds(): string[] {
    return this.constraintElements()
      .map(({ attributes }) => attributes.id!)
      .filter((id) => id.startsWith("pulumi-"));
  }

  objects(): Objects {
    const objects = new Map<string, Observed>();
    for (const found of this.resources) {
      const group = found.kind === "group" ? found : undefined;
      if (group)
        objects.set(group.id, { text: JSON.stringify(group.meta), members: group.members.map(({ id }) => id) });
      for (const one of found.kind === "group" ? found.members : [found])
        objects.set(one.id, {
          text: JSON.stringify(one),
          isRunning: this.runsOn(one.id) !== undefined,
          group: group?.id,
        });
    }
    for (const { attributes } of this.constraintElements())
      objects.set(attributes.id!, { text: JSON.stringify(attributes), resource: attributes.rsc });
    for (const id of this.holds()) objects.delete(id);
    for (const [id, values] of this.defaults) objects.set(id, { values });
    for (const [name, value] of Object.entries(this.properties)) objects.set(name, { values: { [name]: value } });
    return objects;
  }

  override cib(): string {
    const sets = [...this.defaults].map(([id, values]) => {
      const pairs = Object.entries(values).map(
        ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
      );
      return `<meta_attributes id="${id}">${pairs.join("")}</meta_attributes>`;
    });
    return super.cib().replace("</configuration>", `<rsc_defaults>${sets.join("")}</rsc_defaults></configuration>`);
  }

  override async run(node: FakeNode, argv: readonly string[], options: ExecOptions = {}): Promise<ExecResult> {
    if (argv.includes("/etc/machine-id")) return { code: 0, stdout: this.idsOf(node), stderr: "" };
    if (argv[0] === "/bin/sh" && !argv.includes("network"))
      return { code: 0, stdout: this.stageInMemory(options.stdin ?? ""), stderr: "" };
    const commits = this.commits.length;
    const result = super.run(node, argv, options);
    if (this.commits.length > commits) this.afterCommit?.();
    return result;
  }

  protected override apply(argv: readonly string[]): void {
    if (argv[1] === "defaults") return this.applyToDefaults(argv);
    super.apply(argv);
    // pcs removes the constraints of a group together with the group.
    if (argv[0] === "resource")
      this.constraints = this.constraints.replace(/<[^<]* rsc="([^"]*)"[^<]*\/>/g, (element, id: string) =>
        (this.primitive(id) ?? this.group(id)) ? element : "",
      );
  }

  private applyToDefaults(argv: readonly string[]): void {
    const [, , , verb, target = "", , ...assignments] = argv;
    const id = target.replace(/^id=/, "");
    if (this.defaults.has(id) === (verb === "create")) throw new Error(`the fake cluster refuses ${argv.join(" ")}`);
    if (verb === "delete") return void this.defaults.delete(id);
    const values = { ...this.defaults.get(id), ...Object.fromEntries(assignments.map((word) => word.split("="))) };
    this.defaults.set(id, Object.fromEntries(Object.entries<string>(values).filter(([, value]) => value !== "")));
  }

  private constraintElements() {
    return parseXml(`<constraints>${this.constraints}</constraints>`).children;
  }

  private idsOf({ name }: FakeNode): string {
    return [
      `/etc/machine-id:machine-${name}`,
      `/proc/sys/kernel/random/boot_id:boot-${this.number}-${this.bootCount}-${name}`,
      "/etc/corosync/corosync.conf:    cluster_uuid: 0123456789abcdef0123456789abcdef\n",
    ].join("\n");
  }

  /** Prints what the staging script would. As with `StubShell`, the difference is the list of the commands. */
  private stageInMemory(script: string): string {
    const [, boundary, json = "[]"] = /commands\.json" <<'(.*)'\n(.*)\n/.exec(script) ?? [];
    const commands = JSON.parse(json) as string[][];
    const section = (name: string, code: number, text = ""): string => `${boundary} ${name} ${code}\n${text}`;
    const copy = new Site(this.number);
    copy.copyFrom(this);
    for (const [index, command] of commands.entries())
      try {
        copy.apply(command);
      } catch (error) {
        return section(`command-${index}`, 1, `${String(error)}\n`);
      }
    const listed = commands.map(
      (words) => `<command argv="${Buffer.from(`${words.join("\0")}\0`).toString("base64")}"/>`,
    );
    const noActions = "<pacemaker-result><actions/></pacemaker-result>\n";
    return [
      section("verify", 0),
      copy.cib() === this.cib()
        ? section("diff", 0)
        : section("diff", 1, `<diff format="2">${listed.join("")}</diff>\n`),
      ...["simulate-old", "simulate-new"].map((name) => (script.includes(name) ? section(name, 0, noActions) : "")),
    ].join("");
  }
}
