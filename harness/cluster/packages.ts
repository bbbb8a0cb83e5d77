/** Installs a Debian package on a lab's node. The lab has no route to a mirror, so the packages are cached here. */
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { basePath, execOnNode, type Lab, type Suite } from "../../lab";
import { mirrorAmong } from "../../lab/base";
import { run } from "../../lab/command";
import { withLock } from "../../lab/lock";
import { cacheRoot, nodePaths } from "../../lab/paths";
import { bareRecipe, packageSource, virtualRecipe } from "../../lab/recipes";
import { overSsh } from "../../lab/ssh";

const timeoutMs = 600_000;

/** Downloads into `folder` what a command of apt-get would install on the system in `base`. */
async function download(suite: Suite, base: string, command: readonly string[], folder: string): Promise<void> {
  const format = "$(ORIGIN)|$(LABEL)|$(COMPONENT)|$(SITE)";
  const [mirror] = mirrorAmong(await run(["apt-get", "indextargets", "--format", format, "Created-By: Packages"]));
  if (mirror === undefined) throw new Error(`apt knows no mirror of Debian on this machine. Run "apt-get update".`);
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
      "Debug::NoLocking=true",
      "APT::Sandbox::User=root",
      "Acquire::Languages=none",
    ].flatMap((option) => ["-o", option]);
    await run(["apt-get", ...apt, "update"], { timeoutMs });
    const archives = join(work, "packages");
    mkdirSync(join(archives, "partial"), { recursive: true });
    const options = ["-o", `Dir::Cache::Archives=${archives}`, "--yes", "--download-only", "--no-install-recommends"];
    await run(["apt-get", ...apt, ...options, ...command], { timeoutMs });
    renameSync(archives, folder);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

async function cachedDownload(name: string, suite: Suite, base: string, command: readonly string[]): Promise<string> {
  const folder = join(cacheRoot(), name);
  await withLock("_packages", async () => (existsSync(folder) ? undefined : download(suite, base, command, folder)), {
    timeoutMs,
  });
  return folder;
}

const cachedFolder = (suite: Suite, base: string, names: readonly string[]): Promise<string> =>
  cachedDownload(`${names.join("+")}-${basename(base)}`, suite, base, ["install", ...names]);

function copyPackages(folder: string, target: string): void {
  // apt would read the escaped colon of an epoch as part of a URI.
  for (const file of readdirSync(folder).filter((name) => name.endsWith(".deb")))
    cpSync(join(folder, file), join(target, file.replace("%3a", "_")));
}

/**
 * Offers a bare machine's upgrade to another release. As with a mirror, the name of the release in sources.list selects
 * it. sbd is left out, because it must not run in a container.
 */
export async function offerRelease(lab: Lab, node: string, suite: Suite): Promise<void> {
  const { root } = nodePaths(lab.name, node);
  const installed = await run(["dpkg-query", `--admindir=${root}/var/lib/dpkg`, "--show"]);
  const name = `upgrade-${suite}-${createHash("sha256").update(installed).digest("hex").slice(0, 12)}`;
  copyPackages(await cachedDownload(name, suite, root, ["full-upgrade", "sbd-"]), join(root, "srv", suite));
  // fence-agents of Debian 13 depends on Azure's library, which would take minutes to unpack and compile.
  const azure = "/usr/lib/python3/dist-packages/azure";
  writeFileSync(join(root, "etc/dpkg/dpkg.cfg.d/lab"), `force-unsafe-io\npath-exclude=${azure}/*\n`);
  mkdirSync(join(root, "usr/share/python3/bcep"), { recursive: true });
  writeFileSync(join(root, "usr/share/python3/bcep/lab"), `dir|-4.0|${azure}/\n`);
  const script = `ln -s ${packageSource} /srv/${lab.suite}; sed -i 's|${packageSource}|/srv/${lab.suite}|' /etc/apt/sources.list
    cd /srv/${suite}; apt-ftparchive packages . >Packages`;
  const { code, stderr } = await execOnNode(lab, node, ["/bin/sh", "-ec", script], { timeoutMs });
  if (code !== 0) throw new Error(`${suite} could not be offered on ${node}: ${stderr}`);
}

/** Unpacks packages into a folder, with the dependencies that the base of a cluster node lacks. */
export async function unpackPackages(suite: Suite, names: readonly string[], target: string): Promise<void> {
  const folder = await cachedFolder(suite, basePath(suite), names);
  for (const file of readdirSync(folder).filter((name) => name.endsWith(".deb")))
    await run(["dpkg-deb", "--extract", join(folder, file), target]);
}

/** Adds packages to the package source of a bare machine, and installs none. */
export async function offerPackages(lab: Lab, node: string, names: readonly string[]): Promise<void> {
  const isVirtual = lab.nodes.some((one) => one.name === node && one.isVirtual);
  const folder = await cachedFolder(lab.suite, basePath(lab.suite, isVirtual ? virtualRecipe : bareRecipe), names);
  const source = join(nodePaths(lab.name, node).root, packageSource);
  copyPackages(folder, join(source, "more"));
  // The disk of a virtual machine is a copy of that root.
  if (isVirtual)
    await run([
      "sh",
      "-c",
      'tar -c -C "$0" more | "$@"',
      source,
      ...overSsh(lab, node, ["tar", "-x", "-C", packageSource]),
    ]);
  const script = `cd ${packageSource}; apt-ftparchive packages more >>Packages; apt-get update`;
  const { code, stderr } = await execOnNode(lab, node, ["/bin/sh", "-ec", script], { timeoutMs });
  if (code !== 0) throw new Error(`The package source of ${node} could not be extended: ${stderr}`);
}

/**
 * @param packages one package, or several that are installed together
 * @param then a shell command that runs on the node after the installation
 */
export async function installPackage(
  lab: Lab,
  node: string,
  packages: string | readonly string[],
  then: string,
): Promise<void> {
  const names = [packages].flat();
  const name = names.join("+");
  const folder = await cachedFolder(lab.suite, basePath(lab.suite), names);
  cpSync(folder, join(nodePaths(lab.name, node).root, "root", name), { recursive: true });
  const install = `DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io /root/${name}/*.deb`;
  const { code, stderr } = await execOnNode(lab, node, ["/bin/sh", "-ec", `${install}; ${then}`], { timeoutMs });
  if (code !== 0) throw new Error(`${name} could not be installed on ${node}: ${stderr}`);
}
