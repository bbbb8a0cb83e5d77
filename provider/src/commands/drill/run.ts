import { randomBytes } from "node:crypto";
import { longestPause, type Probe } from "./outage";
import { parseJournal, phasesOf, type History } from "./phases";
import { isServiceFault, type DrillReport, type Kind } from "./report";
import { PacemakerError } from "../../common/errors";
import { loseMember, type Cluster } from "../../cluster/nodes/nodeSet";
import { findNode } from "../../postfix/remote/queues";
import { cleanUp } from "../../cluster/cibReader";
import { startClient, type ClientOptions } from "./client";
import { endFault, makeFault } from "./fault";
import {
  hasCrashReport,
  hasMainProcess,
  logOf,
  refuseWrapper,
  shell,
  whereMailIs,
} from "./nodes";
import { refuseDrill } from "./preflight";
import { findTarget, parseToken, type Target } from "./target";
import { atRest, enough, servedAgain, until } from "./wait";

export interface DrillOptions {
  readonly kind: Kind;
  /** The group, or address; default: the only one. */
  readonly group?: string | undefined;
  readonly port: number;
  /** Whether the client waits for a greeting ("220"). */
  readonly greets: boolean;
  /** How long the failover, and the way back, may take each, in seconds. */
  readonly seconds: number;
  /** Whether a hang is made also where no health check would notice it. Clients then wait for all of `seconds`. */
  readonly allowsUncheckedHang?: boolean;
  readonly mail?: ClientOptions["mail"];
  readonly tell: (text: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Makes one fault on the node that runs the stack, watches from a client until another node (or the same one) serves again,
 * and takes the fault back, whatever happened meanwhile. The node takes it back by itself where it is lost to us.
 *
 * @throws PacemakerError (conflict) before anything is done where the stack would not survive it; (timeout) where it was not
 *   served again in time: by then it is taken back. After a hang without a health check, the report says that instead.
 */
export async function drill(
  cluster: Cluster,
  options: DrillOptions,
): Promise<{ report: DrillReport; probes: readonly Probe[] }> {
  const { kind, port, greets, seconds, tell, signal } = options;
  const { target, observation } = await findTarget(cluster, options.group);
  const reportsCrashes =
    kind === "kill" ? await hasCrashReport(cluster, target) : undefined;
  await refuseDrill(target, observation, { ...options, reportsCrashes });
  const member = await findNode(cluster, target.node);
  if (isServiceFault(kind)) await refuseWrapper(kind, member, target);
  const bounds = {
    monitorIntervalMs: target.monitorIntervalMs,
    ...parseToken(
      (await shell(member, "read corosync's settings", "corosync-cmapctl"))
        .stdout,
    ),
    hasMainProcess: await hasMainProcess(member, target),
    reportsCrashes,
    healthCheck: target.healthCheck?.isRunning
      ? target.healthCheck.settings
      : undefined,
  };
  const run = `drill-${randomBytes(6).toString("hex")}`;
  const began = Date.now();
  const client = startClient(
    {
      ip: target.ip,
      port,
      greets,
      ...(options.mail && { mail: options.mail }),
    },
    run,
  );
  try {
    if (!(await until(10, signal, () => client.served(began) >= enough)))
      throw new PacemakerError(
        "connect",
        `${target.ip}:${port} does not answer this machine: ${client.probes.length} attempts, ${client.served(0)} answers. Run the ` +
          `drill where clients are, and see the port (--client-port). Nothing was done.`,
      );
    if (signal.aborted) throw interrupted(target);
    tell(`${kind} on ${target.node}, where ${target.id} runs`);
    const { group } =
      observation.cib.primitives.get(target.service ?? "") ?? {};
    const place = { ...target, isMember: group !== undefined };
    let fault = Date.now();
    let failed: unknown;
    let to: string | undefined;
    try {
      const made = await shell(
        member,
        `make the fault "${kind}"`,
        makeFault(kind, place, run, 2 * seconds + 30),
      );
      // The node's own word for the moment, where its clock is ours.
      const said = Number(made.stdout.trim().split("\n")[0]) * 1000;
      if (said >= fault && said <= Date.now()) fault = said;
      // It may be on its way out: others are asked.
      if (cluster.member?.node === target.node)
        loseMember(cluster, cluster.member);
      to = await servedAgain(cluster, target, client, fault, options);
    } catch (error) {
      failed = error;
    }
    const back = Date.now();
    tell("taking it back");
    const takeBack = () =>
      shell(member, "take the fault back", endFault(kind, place, run));
    const killed = kind === "kill" ? target.service : undefined;
    // Of a killed service, any member can forget the failure, also where this node is lost to us.
    if (killed === undefined) await takeBack();
    else await cleanUp(cluster, killed, target.node).catch(() => undefined);
    try {
      await atRest(cluster, target, client, seconds);
    } finally {
      // Where we did not wait for it, Pacemaker or the health check has noticed the failure only now.
      if (killed !== undefined) await cleanUp(cluster, killed, target.node);
      if (isServiceFault(kind)) await takeBack();
    }
    if (failed) throw failed;
    if (signal.aborted) throw interrupted(target);
    await client.stop();
    // Without a failover, the outage has lasted until the fault was taken back.
    const noFailover = to === undefined;
    const outage = longestPause(
      client.probes.filter(({ began: at }) => noFailover || at <= back),
      fault,
    );
    const returned = Math.max(back, (outage?.to ?? 0) + 1);
    const logs = await Promise.all(
      cluster.connection.hosts.map((address) =>
        logOf(cluster, address, fault / 1000 - 1, target.instance),
      ),
    );
    const found = parseJournal(logs.join("\n"));
    // Another stack's Postfix may have moved as well.
    const history: History =
      target.instance === undefined ? { ...found, daemons: [] } : found;
    return {
      probes: client.probes,
      report: {
        ...{ kind, target: target.id, address: target.ip, port },
        ...{ from: target.node, to: to ?? target.node, fault, outage, bounds },
        ...(noFailover && { noFailoverWithinMs: seconds * 1000 }),
        onReturn: longestPause(client.probes, returned),
        phases:
          outage && !noFailover
            ? phasesOf({
                ...{ fault: fault / 1000, served: outage.to / 1000, history },
                ...{ address: target.addressId, service: target.service },
                members: target.members,
              })
            : [],
        probes: client.probes.length,
        failedProbes: client.probes.filter(({ ok }) => !ok).length,
        sessionsReset: client.resets(),
        ...(options.mail && {
          mail: await whereMailIs(cluster, target, client),
        }),
      },
    };
  } finally {
    await client.stop();
  }
}

function interrupted({ id }: Target): PacemakerError {
  return new PacemakerError(
    "timeout",
    `${id}: the drill was interrupted. What it had done is taken back.`,
  );
}
