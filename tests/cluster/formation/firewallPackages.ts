/** Installs Debian's firewalld or ufw on a lab's node. The lab has no route to a mirror, so the packages are cached here. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { basePath, execOnNode, type Lab, type Suite } from "../../../lab";
import { mirrorAmong } from "../../../lab/base";
import { run } from "../../../lab/command";
import { withLock } from "../../../lab/lock";
import { cacheRoot, nodePaths } from "../../../lab/paths";

const firewalls = ["firewalld", "ufw"] as const;
const timeoutMs = 600_000;

/** Downloads each firewall, with the dependencies that the base lacks, into a subfolder of `folder`. */
async function download(suite: Suite, folder: string): Promise<void> {
  const format = "$(ORIGIN)|$(LABEL)|$(COMPONENT)|$(SITE)";
  const [mirror] = mirrorAmong(await run(["apt-get", "indextargets", "--format", format, "Created-By: Packages"]));
  if (mirror === undefined) throw new Error(`apt knows no mirror of Debian on this machine. Run "apt-get update".`);
  const base = basePath(suite);
  const work = mkdtempSync(`${folder}-unfinished-`);
  try {
    const keyring = join(base, "usr/share/keyrings/debian-archive-keyring.gpg");
    writeFileSync(join(work, "sources.list"), `deb [signed-by=${keyring}] ${mirror} ${suite} main\n`);
    mkdirSync(join(work, "lists/partial"), { recursive: true });
    const apt = [
      `Dir::Etc::SourceList=${work}/sources.list`,
      `Dir::Etc::SourceParts=${work}/none`,
      `Dir::State::Lists=${work}/lists`,
      `Dir::State::status=${base}/var/lib/dpkg/status`,
      `Dir::Cache=${work}`,
      ...["Debug::NoLocking=true", "APT::Sandbox::User=root", "Acquire::Languages=none"],
    ].flatMap((option) => ["-o", option]);
    await run(["apt-get", ...apt, "update"], { timeoutMs });
    for (const name of firewalls) {
      const archives = join(work, "packages", name);
      mkdirSync(join(archives, "partial"), { recursive: true });
      const options = ["-o", `Dir::Cache::Archives=${archives}`, "--yes", "--download-only", "--no-install-recommends"];
      await run(["apt-get", ...apt, ...options, "install", name], { timeoutMs });
    }
    renameSync(join(work, "packages"), folder);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Installs the firewall and makes it active. It lets in ssh, and none of the cluster's ports. */
export async function installFirewall(lab: Lab, node: string, name: (typeof firewalls)[number]): Promise<void> {
  const folder = join(cacheRoot(), `firewalls-${basename(basePath(lab.suite))}`);
  await withLock("_firewalls", async () => (existsSync(folder) ? undefined : download(lab.suite, folder)), {
    timeoutMs,
  });
  cpSync(join(folder, name), join(nodePaths(lab.name, node).root, "root/firewall"), { recursive: true });
  const activate = name === "ufw" ? "ufw allow 22/tcp; ufw --force enable" : "systemctl start firewalld";
  const script = `DEBIAN_FRONTEND=noninteractive dpkg --force-unsafe-io --install /root/firewall/*.deb; ${activate}`;
  const { code, stderr } = await execOnNode(lab, node, ["/bin/sh", "-ec", script], { timeoutMs });
  if (code !== 0) throw new Error(`${name} could not be installed on ${node}: ${stderr}`);
}
