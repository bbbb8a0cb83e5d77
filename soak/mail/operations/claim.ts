/** Reads our claim that there is a standby, tests it by a power cut, and follows the steps that `explain` prints. */
import assert from "node:assert/strict";
import { sendMessages } from "../../../harness/machines/mail";
import { nodes, pathOn } from "../../../harness/production/guide";
import { issuedSerial, readAlerts, serialCommand, servedSerial } from "../../../harness/production/observe";
import { leaderOf } from "../../../lab/cgroups";
import { capture } from "../../../lab/command";
import { waitUntil } from "../../../lab/wait";
import type { Answers } from "../../../provider/src/cli/explain/answer";
import type { CheckResult } from "../../../provider/src/cli/explain/check";
import { activeNode, onCluster, type Site } from "./site";

/** A takeover needs a fraction of this, also on a busy machine. */
const takeoverSeconds = 120;

type Check = Partial<Answers> & { check: CheckResult };

async function runCheck({ guide }: Site): Promise<Check> {
  return JSON.parse(await guide.run("npx pulumi-pacemaker explain --check --connect --json 2>/dev/null || :")) as Check;
}

/** Whether either of the two ways of monitoring is content. */
export async function claimsStandby(site: Site): Promise<boolean> {
  const { check } = await runCheck(site);
  const alerts = await readAlerts(site.lab);
  site.say(`  alerts: [${alerts.join(", ")}]; check: ${check.state} - ${check.summary}`);
  return alerts.length === 0 || check.state === "OK";
}

/** Looks again as soon as the alerts have ended, or after the time in which a node rejoins by itself. */
export async function claimsStandbyLater(site: Site): Promise<boolean> {
  const look = async (): Promise<string | undefined> => (await readAlerts(site.lab))[0];
  await waitUntil("the alerts to end", look, { timeoutMs: 120_000, intervalMs: 3000 }).catch(() => undefined);
  return claimsStandby(site);
}

/** A renewal that has failed before it reached any node leaves the earlier certificate current. */
async function currentSerial({ lab }: Site): Promise<string> {
  const issued = await issuedSerial(lab);
  for (const node of nodes) {
    const { stdout } = await capture([
      ...serialCommand.split(" "),
      "-in",
      pathOn(lab, node, "etc/postfix/smtpd-cert.pem"),
    ]);
    if (stdout === issued) return issued;
  }
  return servedSerial(lab);
}

/** Returns the message that has shown the takeover. A BMC that dies with its node comes back with it. */
export async function cutActiveNode(site: Site, withBmc: boolean): Promise<string[]> {
  const { lab, bmcs, say } = site;
  const serial = await currentSerial(site);
  const node = await activeNode(site);
  const began = Date.now();
  const killsBmc = withBmc && bmcs.isRunning(node);
  await Promise.all([bmcs.power.off(node), killsBmc && bmcs.fail(node)]);
  try {
    const accepted = await sendMessages(lab, 1);
    const seconds = (Date.now() - began) / 1000;
    const successor = await activeNode(site, node);
    say(
      `  power cut of ${node}${killsBmc ? " and its BMC" : ""}: ${successor} takes mail after ${seconds.toFixed(0)} s`,
    );
    assert.ok(seconds < takeoverSeconds && successor !== node, "no other node has taken over in time");
    assert.equal(await servedSerial(lab), serial, `${successor} shows an old certificate`);
    return accepted;
  } finally {
    if (killsBmc) await bmcs.repair(node);
    await bmcs.power.on(node);
  }
}

/** Runs the commands that `explain` prints, until the check is OK and every node is back. */
export async function followExplain(site: Site): Promise<void> {
  let earlier: string[] = [];
  const look = async (): Promise<string | undefined> => {
    const { check, answers = [], remarks = [] } = await runCheck(site);
    const status = await onCluster(site, "crm_mon --output-as=xml").catch(() => 'online="false"');
    if (check.state === "OK" && !/\b(online="false"|standby="true")/.test(status)) return undefined;
    const commands = [
      ...new Set([...answers.flatMap(({ causes }) => causes), ...remarks].flatMap((one) => one.commands)),
    ];
    // An operator looks twice, because the cluster may be about to act.
    const due = commands.filter((command) => earlier.includes(command));
    earlier = due.length > 0 ? [] : commands;
    for (const command of due) await follow(site, command);
    return `${check.state} - ${check.summary}`;
  };
  await waitUntil("explain to lead back to OK", look, { timeoutMs: 600_000, intervalMs: 15_000 });
}

async function follow(site: Site, command: string): Promise<void> {
  const confirmed = /--confirm (\S+)/.exec(command)?.[1];
  if (confirmed !== undefined && leaderOf(site.lab.name, confirmed) !== undefined) return;
  site.say(`  explain says: ${command}`);
  const running = /^(npx|pulumi) /.test(command)
    ? site.guide.run(command.replace("pulumi up", "$& --yes"))
    : onCluster(site, command);
  await running.catch((error: Error) => site.say(`    ${lastLines(error)}`));
}

export const lastLines = ({ message }: Error): string => message.replace(/\s+/g, " ").slice(-900);
