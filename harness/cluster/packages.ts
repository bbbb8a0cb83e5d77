/** Installs a Debian package on a lab's node. The lab has no route to a mirror, so the packages are cached here. */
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

/** Downloads the packages, with the dependencies that the base lacks, into `folder`. */
async function download(suite: Suite, base: string, names: readonly string[], folder: string): Promise<void> {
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
    await run(["apt-get", ...apt, ...options, "install", ...names], { timeoutMs });
    renameSync(archives, folder);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

async function cachedFolder(suite: Suite, base: string, names: readonly string[]): Promise<string> {
  const folder = join(cacheRoot(), `${names.join("+")}-${basename(base)}`);
  await withLock("_packages", async () => (existsSync(folder) ? undefined : download(suite, base, names, folder)), {
    timeoutMs,
  });
  return folder;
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
  // apt would read the escaped colon of an epoch as part of a URI.
  for (const file of readdirSync(folder).filter((name) => name.endsWith(".deb")))
    cpSync(join(folder, file), join(source, "more", file.replace("%3a", "_")));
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
