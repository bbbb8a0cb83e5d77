/** The machines of a user who follows the page on migration: an old relay, its clients, its next hop and a project. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { inNamespace, prepareLabs, type Lab, type Suite } from "../../lab";
import { run } from "../../lab/command";
import { clientAddress } from "../../lab/plan";
import { eventually, freshMachines } from "../cluster";
import { startProber } from "../cluster/outage";
import { installPackage, offerPackages } from "../cluster/packages";
import { underLoad, type LoadSummary } from "../delivery/load";
import { missingAfter } from "../mail/relay";
import { relayProject } from "../mailRelay/example";
import { REPO } from "../places";
import { handIn, sh } from "../postfix/stack";
import { programOf } from "../production/guide";
import { deferredRecipient, startNextHop, type NextHop } from "./nextHop";
import { aliasRecipient, configureFullRelay } from "./oldRelay";
import { MigrationPage } from "./page";

export const nodes = ["node-01", "node-02"];

export interface Site {
  readonly lab: Lab;
  readonly page: MigrationPage;
  readonly nextHop: NextHop;
  /** The messages that are deferred in the old relay's queue. */
  readonly deferred: readonly string[];
}

export interface SiteOptions {
  readonly suite: Suite;
  /** On bare machines, the update installs the cluster's packages beside the running relay. */
  readonly stage: "bare" | "installed";
  /** One of the nodes, or node-03. */
  readonly oldServer: string;
}

export const addressOf = (lab: Lab, machine: string): string => lab.nodes.find(({ name }) => name === machine)!.address;

/** The old relay runs, and does not have the floating address yet. */
export async function startSite(t: TestContext, { suite, stage, oldServer }: SiteOptions): Promise<Site> {
  await prepareLabs([suite], console.log);
  const lab = await freshMachines(t, suite, stage, nodes.includes(oldServer) ? 2 : 3);
  const packages = ["libsasl2-modules", "iputils-arping"];
  if (stage === "bare") {
    for (const { name } of lab.nodes) await offerPackages(lab, name, packages);
    await sh(lab, oldServer, `DEBIAN_FRONTEND=noninteractive apt-get install --yes postfix ${packages.join(" ")}`);
  } else await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, packages, ":")));
  const nextHop = await startNextHop(t, lab);
  await configureFullRelay(lab, oldServer);
  const project = await relayProject(t, lab, { program: { folder: join(REPO, "examples/mail-relay") } });
  writeFileSync(join(project.dir, "index.ts"), programOf("docs/getting-started/migration.md", "Write the program"));
  const page = new MigrationPage(project, addressOf(lab, oldServer));
  return { lab, page, nextHop, deferred: await deferMail(lab, oldServer) };
}

/** Returns the Message-IDs of three messages, once they are in the deferred queue of the machine. */
export async function deferMail(lab: Lab, machine: string): Promise<string[]> {
  const ids = await Promise.all([1, 2, 3].map(() => handIn(lab, machine, deferredRecipient)));
  const count = "postqueue -j | grep -c 'try again later' || :";
  await eventually("the mail to be deferred", async () => Number(await sh(lab, machine, count)) >= 3 || undefined);
  return ids;
}

/** Gives the machine the floating address in place of its own, as a single server has it. */
export async function useOnlyFloatingAddress(lab: Lab, machine: string): Promise<void> {
  const ip = lab.floatingAddress;
  await sh(
    lab,
    machine,
    `ip -4 address flush dev eth0; ip address add ${ip}/24 dev eth0
    mkdir -p /etc/network; printf 'iface eth0 inet static\\n  address ${ip}/24\\n' >>/etc/network/interfaces`,
  );
}

/** Runs the work under numbered mail, and asserts that each accepted message reaches the next hop. */
export async function withoutLoss(
  t: TestContext,
  { lab, nextHop }: Site,
  work: () => Promise<unknown>,
): Promise<LoadSummary & { outageSeconds: number }> {
  const meter = startProber(lab, t.signal, 100);
  let since = 0;
  try {
    const summary = await underLoad(lab, { recipient: aliasRecipient }, async () => {
      since = Date.now();
      await work();
    });
    assert.deepEqual(await missingAfter(nextHop, summary.accepted, 180_000), []);
    return { ...summary, outageSeconds: meter.outageSince(since) / 1000 };
  } finally {
    await meter.stop();
  }
}

/** Submits a message with STARTTLS at port 587, and returns the address from which it reaches the next hop. */
export async function submit({ lab, nextHop }: Site): Promise<string | undefined> {
  const id = `<${Date.now()}@submission.lab.example>`;
  const script = `import smtplib
smtp = smtplib.SMTP("${lab.floatingAddress}", 587, "client.lab.example", 30, ("${clientAddress}", 0))
smtp.starttls()
smtp.sendmail("", ["${aliasRecipient}"], "Message-ID: ${id}\\r\\n\\r\\nA test message.\\r\\n")`;
  await run(inNamespace(lab.namespace, ["python3", "-c", script]));
  assert.deepEqual(await missingAfter(nextHop, [id], 60_000), []);
  return nextHop.sourceOf(id);
}
