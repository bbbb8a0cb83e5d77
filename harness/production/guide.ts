/** Follows docs/relay/setup.md on a lab: two or three nodes, an admin host and a monitoring host. */
import assert from "node:assert/strict";
import { cpSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { bmcLogin, ipmiPackages } from "../fencing/bmcs";
import { offerPackages } from "../cluster/packages";
import { ensurePulumi } from "../pulumiCli";
import { execOnNode, type Lab } from "../../lab";
import { nodePaths } from "../../lab/paths";
import { REPO } from "../places";
import { run, tarball } from "../install";

const guidePage = "docs/relay/setup.md";

/** The sections of other pages that continue the guide, in their order. */
const laterSections = {
  "docs/relay/maintenance.md": ["Monthly updates", "If the state is lost", "Remove the relay"],
  "examples/from-scratch/README.md": ["With fencing", "Add BMCs", "Prove the fencing"],
};

/** The nodes of the set-up with fencing. */
export const nodes = ["node-01", "node-02", "node-03"];
/** The nodes of the recommended set-up. The third machine stays bare. */
export const pair = nodes.slice(0, 2);
export const adminHost = "node-04";
export const monitoringHost = "node-05";

/** What a reader replaces or answers. */
const replacements: [string | RegExp, string][] = [
  ["PATH/TO", ".."],
  ["fencing.options.password", `$& ${bmcLogin.password}`],
  // The simulator does not tell ipmitool its cipher suites.
  ["fencing.options.lanplus true", "$&; pulumi config set --path fencing.options.cipher 3"],
  // In a container, sbd would reset the host.
  ["watchdog true", "watchdog false"],
  [/^ *pulumi up/gm, "npx pulumi-pacemaker preview\n$&"],
  [/pulumi (up|destroy)|apt-get (install|upgrade)/g, "$& --yes"],
];

export const pathOn = (lab: Lab, host: string, path: string): string => join(nodePaths(lab.name, host).root, path);

export async function runOn(lab: Lab, host: string, script: string): Promise<string> {
  const start = "export HOME=/root DEBIAN_FRONTEND=noninteractive; mkdir -p ~/mail; cd ~/mail; exec 2>&1";
  const { code, stdout } = await execOnNode(lab, host, ["bash", "-ec", `${start}\n${script}`], { timeoutMs: 1500_000 });
  assert.equal(code, 0, `${script}\nfailed on ${host}:\n${stdout}`);
  return stdout;
}

/** Returns the sections of a page, each with its indented blocks of commands. Fenced code is left out. */
export function sectionsOf(page: string): { heading: string; texts: string[] }[] {
  return readFileSync(join(REPO, page), "utf8")
    .replace(/^ *```.*?^ *```$/gms, "")
    .split(/^#+ /m)
    .map((section) => ({ heading: section.split("\n")[0]!, texts: section.match(/(^ {4}.*\n)+/gm) ?? [] }));
}

/** Returns the first program below a heading. */
export function programOf(page: string, heading: string): string {
  const [, section = ""] = readFileSync(join(REPO, page), "utf8").split(`# ${heading}\n`);
  return /```typescript\n(.*?)```/s.exec(section)![1]!;
}

/** Makes the commands of a monthly update, which name the first node, apply to this one. */
export const forNode = (lab: Lab, node: string, block: string): string =>
  block.replaceAll("192.0.2.11", lab.nodes.find(({ name }) => name === node)!.address);

export type SetUp = "two plain machines" | "fencing";

export class Guide {
  /** The blocks of commands that have not run yet. */
  readonly blocks = [
    ...sectionsOf(guidePage),
    ...Object.entries(laterSections).flatMap(([page, headings]) =>
      sectionsOf(page).filter(({ heading }) => headings.includes(heading)),
    ),
  ].flatMap(({ heading, texts }) => texts.map((text) => ({ heading, text })));

  /** The nodes of this set-up. */
  readonly nodes: readonly string[];

  constructor(
    private readonly lab: Lab,
    readonly setUp: SetUp = "fencing",
  ) {
    this.nodes = setUp === "fencing" ? nodes : pair;
  }

  /** Returns the next block, which must be below this heading. */
  take(heading: string): string {
    const block = this.blocks.shift();
    assert.equal(block?.heading, heading);
    return this.fillIn(block.text);
  }

  /** Returns the blocks below this heading that have not been taken. */
  section(heading: string): string[] {
    return this.blocks.filter((block) => block.heading === heading).map(({ text }) => this.fillIn(text));
  }

  /** Returns the commands that configure the stack. Containers have no watchdog, so they need the BMCs from the start. */
  configuration(): string {
    const configure = this.section("Configure the stack").join("");
    if (this.setUp !== "fencing") return configure;
    const [unpack, keys] = this.section("With fencing");
    return [unpack, configure, keys, this.section("Add BMCs")[0]].join("");
  }

  /** Saves the program that the page shows below this heading. */
  writeProgram(heading: string): void {
    writeFileSync(pathOn(this.lab, adminHost, "root/mail/index.ts"), programOf(guidePage, heading));
  }

  /** Runs the next block with the variables that the earlier ones have exported on that host. */
  follow(heading: string, host = adminHost): Promise<string> {
    return this.run(this.take(heading), host);
  }

  run(script: string, host = adminHost): Promise<string> {
    return runOn(this.lab, host, `touch ~/exports; . ~/exports\n${script}\nexport -p >~/exports`);
  }

  /** The lab has no route to npm's registry, so this block runs outside of it, in the admin host's folder. */
  async makeProject(): Promise<void> {
    const script = `export CC=false CXX=false npm_config_audit=false npm_config_prefer_offline=true\n`;
    await run(pathOn(this.lab, adminHost, "root/mail"), "sh", "-ec", script + this.take("Make the project"));
    this.writeProgram("Make the project");
  }

  /** Follows the section "Trust the host keys" for the third machine too, which a test may add. */
  async trustHostKeys(): Promise<void> {
    const [show, logIn] = [this.take("Trust the host keys"), this.take("Trust the host keys")];
    for (const { name, address } of this.lab.nodes.filter((node) => nodes.includes(node.name))) {
      const [fingerprint] = /SHA256:\S+/.exec(await runOn(this.lab, name, show))!;
      const paste = `printf '#!/bin/sh\\necho ${fingerprint}\\n' >~/paste; chmod +x ~/paste
        export SSH_ASKPASS=~/paste SSH_ASKPASS_REQUIRE=force`;
      await runOn(this.lab, adminHost, `${paste}\n${logIn.replace("192.0.2.11", address)}`);
    }
  }

  private fillIn(block: string): string {
    const ours = this.lab.nodes.filter(({ name }) => this.nodes.includes(name));
    const targets = JSON.stringify(ours.map(({ address }) => `${address}:9664`));
    const nameTargets = `sed -i '/:9664/s/\\[.*\\]/${targets}/' /etc/prometheus/prometheus.yml`;
    return replacements
      .reduce((text, [from, to]) => text.replaceAll(from, to), block)
      .replace("promtool check", `${nameTargets}; $&`);
  }
}

export const offerNodePackages = (lab: Lab, node: string): Promise<void> =>
  offerPackages(lab, node, ["prometheus-hacluster-exporter", ...ipmiPackages]);

/** Gives the machines what the guide lists as needed, and a source for its packages. */
export async function prepareMachines(lab: Lab): Promise<void> {
  const onAdminHost = (path: string): string => pathOn(lab, adminHost, path);
  for (const node of nodes) await offerNodePackages(lab, node);
  await offerPackages(lab, adminHost, ["certbot", "pebble", "curl"]);
  await offerPackages(lab, monitoringHost, ["prometheus", "prometheus-blackbox-exporter"]);

  const npm = join(realpathSync(join(dirname(process.execPath), "npx")), "../..");
  cpSync(npm, onAdminHost("opt/npm"), { recursive: true, dereference: true });
  cpSync((await ensurePulumi(console.log)).bin, onAdminHost("opt/bin"), { recursive: true, dereference: true });
  cpSync(process.execPath, onAdminHost("opt/bin/node"));
  for (const name of ["npm", "npx"]) symlinkSync(`../npm/bin/${name}-cli.js`, onAdminHost(`opt/bin/${name}`));
  writeFileSync(onAdminHost("root/exports"), "export PATH=/opt/bin:$PATH npm_config_update_notifier=false\n");
  cpSync(lab.privateKeyPath, onAdminHost("root/.ssh/id_ed25519"));
  mkdirSync(onAdminHost("root/mail"));
  await run("/", "cp", await tarball(onAdminHost("root")), pathOn(lab, monitoringHost, "root"));
}
