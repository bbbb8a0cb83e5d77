/** The MailRelay that the part "daily" changes and asks, and the commands that it times. */
import { appendFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { eventually } from "../../harness/cluster";
import { makeProject, type Project } from "../../harness/cluster/project";
import { runInLab, succeeded, type Outcome } from "../../harness/cluster/pulumi";
import { relayPort } from "../../harness/mail/relay";
import type { Lab } from "../../lab";
import { clientAddress } from "../../lab/plan";
import { onAll } from "../ssh";
import { domain, recipientOf, tableLine, writeTable } from "./generate";
import { watchingMemory, type Memory } from "./memory";
import type { Form, Language, Table } from "./options";

export type Measured = Outcome & { readonly memory: Memory };

const timeoutSeconds = 240;
const upArguments = ["up", "--yes", "--skip-preview"];

const headers: Record<Language, string> = {
  // The harness defines the rest.
  javascript: `const fs = require("fs");`,
  typescript: `import * as fs from "fs";
import * as pacemaker from "pulumi-pacemaker";
const { connection, ip, cidrNetmask } = JSON.parse(process.env.LAB!);`,
};

const recipients: Record<Form, string> = {
  path: `{ path: "recipients" }`,
  text: `fs.readFileSync("recipients", "utf8").split(" OK\\n").slice(0, -1)`,
};

/** The nodes share the processors with the commands, so a shorter pause could move the address. */
const programOf = (language: Language, form: Form, sizeLimit: number): string => `${headers[language]}
new pacemaker.MailRelay("mail", {
  connection,
  nodes: connection.hosts,
  address: ip + "/" + cidrNetmask,
  toleratedPause: "10s",
  hostname: "mail.${domain}",
  relayFrom: ["${clientAddress}"],
  smarthost: { host: "${clientAddress}", port: ${relayPort} },
  inbound: { "${domain}": { to: "${clientAddress}:${relayPort}", recipients: ${recipients[form]} } },
  postfix: { main: { message_size_limit: ${sizeLimit} } },
});
`;

/** Returns a project whose program is an empty file. */
async function emptyProject(lab: Lab, language: Language, cleanUp: (() => void)[]): Promise<Project> {
  // The harness uses a test only to register what is to be done at its end.
  const context = { after: (work: () => void) => cleanUp.push(work) } as unknown as TestContext;
  const project = await makeProject(context, lab, { program: "", language, ownProcesses: true });
  writeFileSync(join(project.dir, language === "typescript" ? "index.ts" : "index.js"), "");
  return project;
}

/** Runs without the event log of the tests, which a user does not pay for. */
async function runPulumi(project: Project, args: readonly string[]): Promise<Measured> {
  const measured = await watchingMemory((onStart) => project.pulumi(args, { onStart, timeoutSeconds }));
  // A killed update leaves its lock, which would fail all later rows.
  if (measured.timedOut) await project.pulumi(["cancel", "--yes"]);
  succeeded(measured);
  return measured;
}

/** Returns the function that times an update of an empty program, whose stack exists already. */
export async function prepareEmptyUpdate(
  lab: Lab,
  language: Language,
  cleanUp: (() => void)[],
): Promise<() => Promise<Measured>> {
  const project = await emptyProject(lab, language, cleanUp);
  await runPulumi(project, upArguments);
  return () => runPulumi(project, upArguments);
}

export class DailyRelay {
  private form: Form = "text";
  private entries = 0;
  private sizeLimit = 20_000_000;
  private hasBeenHealthy = false;
  private readonly tableFile: string;

  private constructor(
    readonly lab: Lab,
    private readonly project: Project,
  ) {
    this.tableFile = join(project.dir, "recipients");
  }

  static async make(lab: Lab, language: Language, cleanUp: (() => void)[]): Promise<DailyRelay> {
    return new DailyRelay(lab, await emptyProject(lab, language, cleanUp));
  }

  /** Deploys the relay with this table. The first time, it also waits until the check reports OK. */
  async deploy({ form, entries }: Table): Promise<Measured> {
    this.form = form;
    this.entries = entries;
    writeTable(this.tableFile, entries);
    const measured = await this.update();
    if (!this.hasBeenHealthy)
      await eventually("a healthy relay", async () => succeeded(await this.command(["explain", "--check"])), 60);
    this.hasBeenHealthy = true;
    return measured;
  }

  /** Fails unless both nodes then find the new entry. */
  async addLine(): Promise<Measured> {
    const index = this.entries++;
    appendFileSync(this.tableFile, tableLine(index));
    const measured = await this.update();
    await onAll(this.lab, `postmap -q ${recipientOf(index)} $(postconf -hx relay_recipient_maps | tr , ' ')`);
    return measured;
  }

  /** Fails unless both nodes then have the new value. */
  async changeParameter(): Promise<Measured> {
    this.sizeLimit += 1;
    const measured = await this.update();
    await onAll(this.lab, `test "$(postconf -h message_size_limit)" = ${this.sizeLimit}`);
    return measured;
  }

  update(...args: string[]): Promise<Measured> {
    this.project.writeProgram(programOf(this.project.language, this.form, this.sizeLimit));
    return this.pulumi([...upArguments, ...args]);
  }

  /** The table has one more line while `preview` runs. */
  async withNewLine(preview: () => Promise<Measured>): Promise<Measured> {
    const { size } = statSync(this.tableFile);
    appendFileSync(this.tableFile, tableLine(this.entries));
    return preview().finally(() => truncateSync(this.tableFile, size));
  }

  pulumi(args: readonly string[]): Promise<Measured> {
    return runPulumi(this.project, args);
  }

  /** Runs `pulumi-pacemaker` in the project's folder. The caller judges the exit code. */
  command(args: readonly string[]): Promise<Measured> {
    const main = join(this.project.dir, "node_modules/pulumi-pacemaker/bin/pulumi-pacemaker.js");
    return this.run([process.execPath, main, ...args]);
  }

  /** Runs any program in the project's folder. */
  run(argv: readonly string[]): Promise<Measured> {
    const { dir: cwd, env } = this.project;
    return watchingMemory((onStart) => runInLab(this.lab, argv, { cwd, env, timeoutSeconds, onStart }));
  }
}
