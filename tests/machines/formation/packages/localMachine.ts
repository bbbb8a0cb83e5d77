/** A machine whose scripts run locally, on a temporary folder and with only the programs that a test gives it. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { surveyCluster, type Survey } from "../../../../provider/src/machines/formation/survey";
import { planInstalls, resolveInstalls, runInstalls } from "../../../../provider/src/machines/formation/installs";
import type { ExecResult, Host } from "../../../../provider/src/ssh/exec";
import { startRun } from "../../../support/deployment";
import { confOf, nodeOf } from "../support";

const basicPrograms = "base64 cat cut date grep md5sum mktemp paste rm sed sha256sum sort tail timeout tr xargs";

export class LocalMachine implements Host {
  readonly address: string;
  readonly label: string;
  readonly folder = mkdtempSync(join(tmpdir(), "pacemaker-machine-"));
  readonly environment: Record<string, string> = { PATH: join(this.folder, "bin") };

  constructor(t: TestContext, number = 1) {
    this.address = this.label = nodeOf(number).host;
    t.after(() => rmSync(this.folder, { recursive: true }));
    this.write("host-name", `n${number}\n`);
    this.stub("uname", `cat ${this.path("host-name")}`);
    this.stub("ip", `echo "2: eth0 inet ${this.address}/24"`);
    this.stub("systemctl", "exit 1");
    this.allow(...basicPrograms.split(" "));
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  read(name: string): string {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), "utf8") : "";
  }

  write(name: string, text: string, mode = 0o644): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), text, { mode });
  }

  stub(program: string, script: string): void {
    // A write through the link that `allow` has made would overwrite the real program.
    rmSync(this.path(`bin/${program}`), { force: true });
    this.write(`bin/${program}`, `#!/bin/sh\n${script}\n`, 0o755);
  }

  /** Makes real programs available. */
  allow(...programs: string[]): void {
    for (const program of programs) symlinkSync(`/usr/bin/${program}`, this.path(`bin/${program}`));
  }

  /** Makes corosync active, in the cluster of the nodes 1 and 2, or else without a configuration of its own. */
  runCorosync({ isConfigured }: { isConfigured: boolean }): void {
    this.stub("systemctl", 'test "$*" = "is-active --quiet corosync"');
    if (isConfigured) this.write("etc/corosync/corosync.conf", confOf(1, 2).text);
  }

  /** Runs a script with the cluster's files moved into the folder. */
  readonly exec = ([program = "", ...args]: readonly string[]): Promise<ExecResult> => {
    const moved = args.map((text) =>
      text.replace(/\/(etc\/corosync|var\/lib\/(pulumi-)?pacemaker)\//g, `${this.folder}$&`),
    );
    const { status, stdout, stderr } = spawnSync(program, moved, {
      env: this.environment,
      encoding: "utf8",
      timeout: 60_000,
    });
    return Promise.resolve({ code: status ?? 1, stdout, stderr });
  };
}

export interface SurveyInputs {
  readonly packages?: string[];
  readonly isForChange?: boolean;
  readonly waitsForBoot?: boolean;
  /** Receives the warnings. */
  readonly messages?: string[];
}

export function surveyOf(
  machines: readonly LocalMachine[],
  { packages = [], messages = [], ...options }: SurveyInputs = {},
): Promise<Survey> {
  const hosts = machines.map(({ address }) => address);
  const connection = { hosts, hostKeys: Object.fromEntries(hosts.map((host) => [host, "SHA256:pinned"])) };
  const deployment = startRun(
    (_, address) => Promise.resolve(machines[hosts.indexOf(address)]!),
    ({ text }) => Promise.resolve(void messages.push(text)),
  );
  const spec = { connection, clusterName: "mail", startOnBoot: true, trustOnFirstUse: false, packages };
  return surveyCluster({ session: deployment.session(connection), urn: "mail", spec }, options);
}

/** Plans the installations as an update does. The machines that are not nodes yet join. */
export function planFor(survey: Survey): ReturnType<typeof planInstalls> {
  const nodes = survey.spec.connection.hosts.map((host) => ({ host, name: host, addresses: [host] }));
  return planInstalls(
    survey,
    nodes,
    nodes.filter(({ host }) => !survey.members.has(host)),
  );
}

/** Returns what an update would install now, on all machines. */
export async function plannedPackages(machines: readonly LocalMachine[], packages: string[] = []): Promise<string[]> {
  return [...planFor(await surveyOf(machines, { packages })).values()].flat();
}

export async function install(machines: readonly LocalMachine[], packages: string[] = []): Promise<void> {
  const survey = await surveyOf(machines, { packages });
  await runInstalls(survey, await resolveInstalls(survey, planFor(survey)));
}
