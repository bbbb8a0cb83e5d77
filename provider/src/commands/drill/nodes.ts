/** What a drill runs on the nodes, and asks them. */
import type { Kind, MailReport } from "./report";
import { PacemakerError } from "../../common/errors";
import { instancesBehind, parseUnit, unitProperties } from "../../model/unit";
import { instanceFunctions } from "../../postfix/instance";
import { quoteArgv } from "../../ssh/quote";
import { dropInPath } from "../../cluster/crashReport/dropIn";
import type { Cluster, Member } from "../../cluster/nodes/nodeSet";
import { findNode } from "../../postfix/remote/queues";
import { indent } from "../../common/reporter";
import type { Client } from "./client";
import { readLog } from "./fault";
import type { Target } from "./target";

export async function shell(
  member: Member,
  what: string,
  stdin: string,
): Promise<{ stdout: string }> {
  const result = await member.host.exec(["/bin/sh", "-s"], {
    stdin,
    rights: "root",
    timeoutSeconds: 90,
  });
  if (result.code === 0) return result;
  throw new PacemakerError(
    "cluster",
    `the drill could not ${what} on ${member.node} (${member.host.label}), exit code ${result.code}:\n` +
      `${indent(result.stderr || result.stdout || "no output")}\n` +
      `What was begun is taken back by the node itself ("systemctl list-timers" there shows pulumi-pacemaker-drill).`,
    member.host.address,
  );
}

/** A wrapper stays active when its service has died: Pacemaker would never notice, and never start it again. */
export async function refuseWrapper(
  kind: Kind,
  member: Member,
  { id, service, unit }: Target,
): Promise<void> {
  if (unit === undefined) return;
  const { stdout } = await shell(
    member,
    "ask systemd for the unit",
    quoteArgv([
      ...["systemctl", "show", `--property=${unitProperties.join(",")}`],
      `${unit}.service`,
    ]),
  );
  const found = parseUnit(unit, stdout);
  if (!found.isWrapper) return;
  const real = instancesBehind(found).join(" or ") || "the real unit";
  if (kind === "hang")
    throw new PacemakerError(
      "conflict",
      `${id}: no drill "hang": ${service} runs ${unit}, which is an empty wrapper: it has no process that could hang. ` +
        `Have it run ${real} first. Nothing was done.`,
    );
  throw new PacemakerError(
    "conflict",
    `${id}: no drill "kill": ${service} runs ${unit}, which is an empty wrapper: it counts as running when its service has died, so ` +
      `that Pacemaker would never start that again. Have it run ${real} first. ` +
      `Nothing was done.`,
  );
}

/** Undefined: there is no service of systemd's. */
export async function hasMainProcess(
  member: Member,
  { unit }: Target,
): Promise<boolean | undefined> {
  if (unit === undefined) return undefined;
  const { stdout } = await shell(
    member,
    "ask systemd for the main process",
    quoteArgv([
      ...["systemctl", "show", "--property=MainPID", "--value"],
      `${unit}.service`,
    ]),
  );
  return stdout.trim() !== "0";
}

/** Whether systemd on the active node has loaded the drop-in of `reportCrashes`, which `healthCheck` turns on. */
export async function hasCrashReport(
  cluster: Cluster,
  { node, service, unit }: Target,
): Promise<boolean> {
  if (service === undefined || unit === undefined) return false;
  const { stdout } = await shell(
    await findNode(cluster, node),
    "ask systemd for the unit's drop-ins",
    quoteArgv([
      ...["systemctl", "show", "--property=DropInPaths", "--value"],
      `${unit}.service`,
    ]),
  );
  return stdout.includes(dropInPath(service, unit));
}

/** In our time. A node that cannot be asked has no part in the history. */
export async function logOf(
  cluster: Cluster,
  address: string,
  since: number,
  instance: string | undefined,
): Promise<string> {
  try {
    const member = await findNode(cluster, address);
    const asked = Date.now() / 1000;
    const clock = await shell(member, "read the clock", "date +%s.%N");
    const there = Number(clock.stdout);
    const isOurs = there >= asked && there <= Date.now() / 1000;
    const ahead = isOurs ? 0 : there - asked;
    const log = readLog(since + ahead, instance);
    const { stdout } = await shell(member, "read the log", log);
    return stdout.replace(/^\d+\.\d+/gm, (at) =>
      (Number(at) - ahead).toFixed(6),
    );
  } catch {
    return "";
  }
}

/** In which queue the accepted messages lie. */
export async function whereMailIs(
  cluster: Cluster,
  { instance }: Target,
  { mails }: Client,
): Promise<MailReport> {
  const queued: Record<string, number> = {};
  const unread: string[] = [];
  const ids = new Set(mails.flatMap(({ queueId }) => queueId ?? []));
  if (instance !== undefined)
    for (const address of cluster.connection.hosts)
      try {
        const member = await findNode(cluster, address);
        const { stdout } = await shell(
          member,
          "list the queue",
          `${instanceFunctions}\ncd "$(queueOf ${instance})" && find incoming maildrop active deferred hold -type f -printf '%f\\n' || :`,
        );
        const here = stdout.split("\n").filter((id) => ids.has(id)).length;
        if (here > 0) queued[member.node] = here;
      } catch {
        // The outage has been made: what was seen of it is not to be lost.
        unread.push(address);
      }
  const count = (outcome: string): number =>
    mails.filter((mail) => mail.outcome === outcome).length;
  const accepted = count("accepted");
  return {
    ...{ sent: mails.length, accepted, queued, unread },
    refused: count("refused"),
    unanswered: count("unanswered"),
    delivered:
      accepted - Object.values(queued).reduce((sum, one) => sum + one, 0),
  };
}
