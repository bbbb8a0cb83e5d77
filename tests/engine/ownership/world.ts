/** Plays a story on two stacks and two clusters, and judges each run by the book. */
import assert from "node:assert/strict";
import type { OpenHost } from "../../../provider/src/pacemaker/nodes/nodeSet";
import type { Connection } from "../../../provider/src/common/connection";
import { PacemakerError } from "../../../provider/src/common/errors";
import { Book, findTrespasses, isOwner, standsFor, type Actor, type Change } from "./book";
import { Command, withDependents, type Stack, type Stored } from "./engine";
import {
  declarationsOf,
  propertyNames,
  type Declared,
  type Kind,
  type Part,
  type PartName,
  type Place,
} from "./program";
import { Site } from "./site";
import { stackNames, type Edit, type Flags, type Selection, type Step, type Story } from "./steps";

interface Project extends Stack {
  readonly parts: Record<PartName, Part>;
}

/** The cases of interest, which a world counts. */
export const cases = [
  "an object is handed over",
  "a stack deletes its own object",
  "a stack deletes an object under its former name",
  "a stack deletes an object that was made by hand",
  "a stack adopts a foreign object",
  "an update that meets a foreign object is refused",
  "a destroy leaves a foreign object",
  "a destroy fails at a cluster that does not answer",
  "a run succeeds although a stored connection is outdated",
  "one run changes both clusters",
] as const;
export type Case = (typeof cases)[number];

const plain: Flags = { skipPreview: true, isParallel: true, target: null };

const emptyPart = (site: number): Part => ({
  kinds: [],
  varied: [],
  addressId: "ip",
  adopts: false,
  site,
  network: 0,
  generation: 0,
  aliases: [],
});

const selects =
  (selection: Selection) =>
  ({ part, kind }: Pick<Declared, "part" | "kind">): boolean =>
    selection === part || selection === kind;

const toggled = (list: readonly Kind[], kind: Kind): Kind[] =>
  list.includes(kind) ? list.filter((one) => one !== kind) : [...list, kind];

const markOf = (id: string): string =>
  propertyNames.includes(id) ? `pulumi-owner.property.${id}` : `pulumi-owner-${id}`;

export class World {
  private readonly sites = [new Site(0), new Site(1)];
  private readonly stacks: Project[] = stackNames
    .slice(0, 2)
    .map((name) => ({ name, state: [], parts: { main: emptyPart(0), extra: emptyPart(1) } }));
  private readonly book = new Book();
  /** The ids that an operator has made at some time. */
  private readonly madeByHand = new Set<string>();
  private lastErrors: readonly string[] = [];
  private keyNumber = 0;
  private generation = 0;
  /** What has happened, for the message of a failure. */
  private readonly transcript: string[] = [];

  /** @param count is told of each case of interest that occurs */
  constructor(private readonly count: (what: Case) => void) {}

  async play({ byHand, first, isCopy, usesBoth, isShared, steps }: Story): Promise<void> {
    const deploy = (part: PartName, stack = 0): Promise<void> =>
      this.take({ edit: { do: "declare", stack, part, content: first }, command: "up", flags: plain });
    await this.take({
      edit: { do: "make by hand", stack: 0, part: "main", kinds: byHand },
      command: null,
      flags: plain,
    });
    await deploy("main");
    // A refusal is no trespass, so the stories would pass if the fake cluster made a type fail everywhere.
    if (byHand.length === 0 && this.lastErrors.length > 0)
      this.fail("The first update of an empty cluster has failed.");
    if (isCopy) this.copyDisks();
    if (usesBoth) await deploy("extra");
    if (isShared) await deploy("main", 1);
    for (const step of steps) await this.take(step);
    // Every story ends with the destroy of both stacks, which shows what each of them takes for its own.
    for (const stack of [1, 0])
      await this.take({ edit: { do: "nothing", stack, part: "main" }, command: "destroy", flags: plain });
  }

  private async take({ edit, command, flags }: Step): Promise<void> {
    if (edit.do !== "nothing") this.transcript.push(JSON.stringify(edit));
    this.edit(edit);
    // After a move, it is the receiving stack that runs.
    if (command) await this.run(this.stacks[edit.do === "state move" ? 1 - edit.stack : edit.stack]!, command, flags);
  }

  private copyDisks(): void {
    const [original, copy] = this.sites as [Site, Site];
    copy.copyFrom(original);
    for (const id of copy.objects().keys()) this.book.setOwner({ site: 1, id }, this.book.ownerOf({ site: 0, id }));
    this.transcript.push("cluster 1 is a copy of cluster 0");
  }

  private edit(edit: Edit): void {
    const [stack, other] = [this.stacks[edit.stack]!, this.stacks[1 - edit.stack]!];
    const part = stack.parts[edit.part];
    const site = this.sites["site" in edit ? edit.site : part.site]!;
    const set = (changes: Partial<Part>): void => void (stack.parts[edit.part] = { ...part, ...changes });
    switch (edit.do) {
      case "nothing":
        return;
      case "declare":
        return set(edit.content);
      case "toggle":
        return set({ kinds: toggled(part.kinds, edit.kind) });
      case "vary":
        return set({ varied: toggled(part.varied, edit.kind) });
      case "change id":
        return set({ addressId: part.addressId === "ip" ? "vip" : "ip" });
      case "copy the other program":
        return set({
          ...other.parts[edit.part],
          generation: part.generation,
          aliases: part.aliases,
          adopts: edit.adopts,
        });
      case "rename":
        this.generation += 1;
        return set({ generation: this.generation, aliases: edit.hasAlias ? [part.generation] : [] });
      case "connect":
        return set({ site: site.number, network: site.networks.at(-1)! });
      case "renumber": {
        const network = site.networks.at(-1)! + 1;
        site.networks = [...(edit.keepsFormer ? site.networks : []), network];
        return set({ network });
      }
      case "rotate key":
        return void (this.keyNumber += 1);
      case "stack rename":
        if (edit.name !== other.name) stack.name = edit.name;
        return;
      case "stack rm":
        return void (stack.state = []);
      case "state move":
        if (other.state.some(selects(edit.part))) return;
        other.state = [...other.state, ...stack.state.filter(selects(edit.part))];
        other.parts[edit.part] = part;
        stack.state = stack.state.filter((one) => one.part !== edit.part);
        return set({ kinds: [] });
      case "state delete": {
        const deleted = withDependents(stack.state, selects(edit.selection));
        return void (stack.state = stack.state.filter((one) => !deleted.includes(one)));
      }
      case "hand over":
        return this.handOver(stack, edit.selection);
      case "make by hand":
        return makeByHand(site, edit.kinds).forEach((id) => this.madeByHand.add(id));
      case "switch power":
        return site.switchPower();
    }
  }

  /** Does what the command in the provider's warning does, for objects that the stack has adopted from another one. */
  private handOver({ name, state }: Project, selection: Selection): void {
    for (const place of state.filter(selects(selection)).flatMap(({ places }) => places)) {
      const site = this.sites[place.site]!;
      if (!site.isOn || [undefined, name].includes(this.book.ownerOf(place))) continue;
      site.marks[markOf(place.id)] = name;
      site.edit();
      this.book.setOwner(place, name);
      this.count("an object is handed over");
    }
  }

  private get key(): string {
    return `private key number ${this.keyNumber}`;
  }

  private connectionOf({ site, network }: Part): Connection {
    return { hosts: this.sites[site]!.hostsIn(network), privateKey: this.key };
  }

  private readonly openHost: OpenHost = async (connection, address) => {
    for (const site of this.sites) {
      const host = await site.openAt(connection, address, this.key);
      if (host) return host;
    }
    throw new PacemakerError("connect", `${address} does not answer`);
  };

  private async run(stack: Project, verb: NonNullable<Step["command"]>, flags: Flags): Promise<void> {
    const { name, parts, state: stateBefore } = stack;
    const program = (verb === "up" ? (["main", "extra"] as const) : []).flatMap((part) =>
      declarationsOf(part, parts[part], this.connectionOf(parts[part])),
    );
    const changes: Change[] = [];
    const commits: string[] = [];
    for (const site of this.sites) {
      let earlier = site.objects();
      site.afterCommit = () => {
        const objects = site.objects();
        changes.push(...this.book.recordCommit(site.number, name, earlier, objects));
        commits.push(`cluster ${site.number}: ${site.commits.at(-1)!.join("; ")}`);
        earlier = objects;
      };
    }
    const command = new Command(
      stack,
      { openHost: this.openHost, configured: this.connectionOf(parts.main) },
      { ...flags, target: flags.target && verb !== "refresh" ? selects(flags.target) : undefined },
    );
    await command[verb](program);
    this.transcript.push(
      `${name}: ${verb} ${JSON.stringify(flags)}`,
      ...[...commits, ...command.errors.map((text) => `error: ${text}`)].map((line) => `    ${line}`),
    );

    this.lastErrors = command.errors;
    const hasFailed = command.errors.length > 0;
    const actor = { name, stateBefore, stateAfter: stack.state, program, addressed: command.addressed, hasFailed };
    for (const { site, id, owner, before, after } of findTrespasses(actor, changes))
      this.fail(
        `${name} has ${!before ? "created" : after ? "changed" : "deleted"} ${id} in cluster ${site}, ` +
          `whose owner is ${owner ?? "nobody"}: ${JSON.stringify({ before, after })}`,
      );
    if (verb === "refresh" && commits.length > 0) this.fail("A refresh has changed a cluster.");
    for (const { name: resource, places } of command.refreshed)
      if (places.every(({ site }) => !this.sites[site]!.isOn)) this.fail(`${resource} was read in another cluster.`);
    this.giveUpLeftObjects(actor, changes, !flags.target && !hasFailed);
    if (verb === "destroy" && !flags.target) this.judgeDestroy(actor, command);
    this.countCases(actor, verb, command, changes);
    this.book.recordDeployed(actor, command.deployed);
  }

  private isReachable({ outputs }: Stored): boolean {
    const { hosts, privateKey } = outputs.connection as Connection;
    const answers = (site: Site): boolean =>
      site.isOn && site.networks.some((one) => site.hostsIn(one)[0] === hosts[0]);
    return privateKey === this.key && this.sites.some(answers);
  }

  /** The provider refuses to delete a resource that is in a group which its state does not name. */
  private isInOtherGroup({ places, outputs }: Stored): boolean {
    return places.some(({ site, id }) => ![undefined, outputs.group].includes(this.sites[site]!.groupOf(id)?.id));
  }

  /**
   * Records that the objects which may outlast the delete of their resource have no owner any more.
   *
   * @param isComplete whether the run has covered all resources, and has succeeded
   */
  private giveUpLeftObjects(actor: Actor, changes: readonly Change[], isComplete: boolean): void {
    const isDeleted = (place: Place): boolean =>
      actor.stateBefore.some((stored) => standsFor(stored, place)) &&
      !actor.stateAfter.some((stored) => standsFor(stored, place)) &&
      isOwner(actor, place, this.book.ownerOf(place));
    const mayStay = (place: Place, { outputs }: Stored): boolean => {
      const site = this.sites[place.site]!;
      const { members, resource, values } = site.objects().get(place.id) ?? {};
      // A group stays while it holds a resource that stays.
      if (members) return true;
      // A constraint goes with its resource, if that is the stack's to delete.
      if (resource !== undefined) {
        const group = { ...place, id: resource };
        return !isComplete || (!!site.group(resource) && (isDeleted(group) || !this.book.ownerOf(group)));
      }
      // A setting stays if its value is not the one in the state, or if the delete has restored an operator's value.
      const declared = (outputs.values ?? outputs.properties ?? {}) as Record<string, unknown>;
      const isRestored = this.madeByHand.has(place.id) && changes.some(({ id, before }) => id === place.id && !before);
      return isRestored || Object.entries(values ?? {}).some(([name, value]) => value !== String(declared[name]));
    };
    const left = actor.stateBefore.flatMap((stored) =>
      stored.places.filter((place) => isDeleted(place) && mayStay(place, stored)),
    );
    for (const place of left) this.book.setOwner(place, undefined);
  }

  /** If the stored connections work, a destroy succeeds, and leaves nothing of what is the stack's own. */
  private judgeDestroy(actor: Actor, { errors }: Command): void {
    const { name, stateBefore } = actor;
    if (errors.length > 0) {
      if (stateBefore.every((stored) => this.isReachable(stored) && !this.isInOtherGroup(stored)))
        this.fail(`The destroy of ${name} has failed.`);
      return;
    }
    for (const place of stateBefore.flatMap(({ places }) => places)) {
      const site = this.sites[place.site]!;
      const where = `${place.id} in cluster ${place.site}`;
      if (isOwner(actor, place, this.book.ownerOf(place))) this.fail(`The destroy of ${name} has left its ${where}.`);
      if (isOwner(actor, place, site.marks[markOf(place.id)]))
        this.fail(`The destroy of ${name} has left its mark of ${where}.`);
    }
  }

  private countCases(actor: Actor, verb: string, { errors, deployed }: Command, changes: readonly Change[]): void {
    const countIf = (what: Case, isTrue: boolean): void => void (isTrue && this.count(what));
    const isForeign = (place: Place): boolean => {
      const owner = this.book.ownerOf(place);
      return owner !== undefined && !isOwner(actor, place, owner);
    };
    const hasForeign = (resources: readonly Pick<Declared, "places">[]): boolean =>
      resources.some(({ places }) => places.some(isForeign));
    const deleted = changes.filter(({ after }) => !after);
    const isAllReachable = actor.stateBefore.every((stored) => this.isReachable(stored));
    const hasFailed = errors.length > 0;
    countIf(
      "a stack deletes its own object",
      deleted.some(({ owner }) => owner === actor.name),
    );
    countIf(
      "a stack deletes an object under its former name",
      deleted.some(({ owner }) => ![undefined, actor.name].includes(owner)),
    );
    countIf(
      "a stack deletes an object that was made by hand",
      deleted.some(({ owner }) => owner === undefined),
    );
    countIf("a stack adopts a foreign object", hasForeign(deployed));
    countIf(
      "an update that meets a foreign object is refused",
      hasFailed && isAllReachable && hasForeign(actor.program),
    );
    countIf("a destroy leaves a foreign object", verb === "destroy" && !hasFailed && hasForeign(actor.stateBefore));
    countIf("a destroy fails at a cluster that does not answer", verb === "destroy" && hasFailed && !isAllReachable);
    countIf(
      "a run succeeds although a stored connection is outdated",
      !hasFailed && !isAllReachable && changes.length > 0,
    );
    countIf("one run changes both clusters", new Set(changes.map(({ site }) => site)).size === 2);
  }

  private fail(problem: string): never {
    assert.fail(`${problem}\n\n${this.transcript.join("\n")}`);
  }
}

/** Makes those of the objects that do not exist, with the values that the programs declare first. Returns their ids. */
function makeByHand(site: Site, kinds: readonly Kind[]): string[] {
  if (!site.isOn) return [];
  const existing = site.objects();
  const make = (kind: Kind, id: string, command: string): void => {
    if (kinds.includes(kind) && !existing.has(id)) site.edit(command);
  };
  const isAlone = (id: string): boolean => site.primitive(id) !== undefined && !site.groupOf(id);
  const isNew = !site.primitive("ip") && !site.primitive("web");
  make(
    "address",
    "ip",
    "resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.31 cidr_netmask=24 op monitor interval=30s",
  );
  make("service", "web", "resource create web systemd:nginx op monitor interval=30s");
  const members = ["ip", "web"].filter(isAlone);
  if (isNew && members.length > 0) make("group", "site", `resource group add site ${members.join(" ")}`);
  make("defaults", "sticky", "resource defaults set create id=sticky meta resource-stickiness=100");
  make("properties", "batch-limit", "property set batch-limit=10");
  return [...site.objects().keys()].filter((id) => !existing.has(id));
}
