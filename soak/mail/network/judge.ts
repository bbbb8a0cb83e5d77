/** Judges a network round by what the clients behind the router see. */
import { checkLine } from "../../../harness/commands/command";
import { Prober, type Answer } from "../../../harness/cluster";
import { longestGap } from "../../../harness/cluster/outage";
import { readIp } from "../../../harness/network/faults";
import { inNamespace, type Lab } from "../../../lab";
import { capture } from "../../../lab/command";
import { families, onServiceNetwork, serviceAddressOf, servicePrefix, type Family } from "../../../lab/serviceNetwork";

/** Returns the longest time in a period, in seconds, without a greeting. */
export function longestWait(answers: readonly Answer[], fromMs: number, toMs: number): number {
  const greetings = answers.filter(({ ok, endedMs }) => ok && endedMs > fromMs && endedMs < toMs);
  const times = [fromMs, ...greetings.map(({ endedMs }) => endedMs), toMs];
  return longestGap(times) / 1000;
}

/**
 * A node could serve a family if the client reaches its sshd at its fixed address. It needs the routes to both of its own
 * networks, without which IPaddr2 finds no interface. No fault of the service network costs a node its quorum.
 */
export async function familiesByNode(lab: Lab): Promise<Map<string, Family[]>> {
  const found = lab.nodes.map(async (node): Promise<[string, Family[]]> => {
    const reached: Family[] = [];
    for (const family of families) {
      const connect = ["timeout", "3", "bash", "-c", ': <>"/dev/tcp/$0/22"', serviceAddressOf(family, node)];
      const routes = await readIp(lab, node.name, `-${family}`, "route", "show", servicePrefix(family));
      if (routes.length === 0) return [node.name, []];
      if ((await capture(inNamespace(lab.namespace, connect))).code === 0) reached.push(family);
    }
    return [node.name, reached];
  });
  return new Map(await Promise.all(found));
}

/** One client for each address family. */
export class Clients {
  private readonly probers: Prober[];

  constructor(private readonly lab: Lab) {
    const timing = { pauseMs: 500, connectMs: 1500, greetingMs: 3000 };
    this.probers = families.map((family) => new Prober(onServiceNetwork(lab, family), timing));
  }

  /** Returns the longest wait of each client, the shortest first. */
  longestWaits(fromMs: number): number[] {
    return this.probers
      .map(({ answers }) => longestWait(answers, fromMs, Date.now()))
      .sort((one, other) => one - other);
  }

  /** Returns undefined unless both clients were served all the time, or one of them never. */
  wereServedSince(sinceMs: number): boolean | undefined {
    const attempts = this.probers.map(({ answers }) => answers.filter(({ endedMs }) => endedMs >= sinceMs));
    if (attempts.some((list) => list.length === 0)) return undefined;
    if (attempts.flat().every(({ ok }) => ok)) return true;
    return attempts.some((list) => list.every(({ ok }) => !ok)) ? false : undefined;
  }

  /** Runs the manual's monitoring. It is not judged if the service began or ended around that time. */
  async compareWithCheck(): Promise<{ line: string; agrees: boolean | undefined }> {
    const began = Date.now();
    const line = await checkLine(this.lab, "--connect");
    const isServed = this.wereServedSince(began - 3000);
    return { line, agrees: isServed === undefined ? undefined : (isServed ? [0, 1] : [2]).includes(parseInt(line)) };
  }

  async stop(): Promise<void> {
    await Promise.all(this.probers.map((one) => one.stop()));
  }
}
