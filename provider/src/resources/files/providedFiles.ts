/**
 * What a program brings to the nodes by itself, as SynchronizedFiles, and what other resources of it cannot be without: the unit of a
 * service, an agent, the program of an alert. A preview comes before them.
 */
import { reachEach, type Cluster } from "../../cluster/nodes/nodeSet";
import { warn } from "../../common/reporter";
import { PacemakerError } from "../../common/errors";
import { shortName } from "../../model/unit";
import type { Properties } from "../../lifecycle/boundary";
import { filesDeclared } from "../../manifest/manifest";

/** The files of which one is enough for this resource to be known on a node. */
function filesFor(
  kind: string,
  { unit, agent, path }: Properties,
): readonly string[] {
  if (kind === "alert") return [String(path)];
  if (kind === "systemdResource") return unitFiles(String(unit));
  if (kind === "stonithDevice") return [`/usr/sbin/${String(agent)}`];
  if (kind !== "primitive") return [];
  const [standard, ...names] = String(agent).split(":");
  const name = names.join(":");
  switch (standard) {
    case "ocf":
      return [`/usr/lib/ocf/resource.d/${names.join("/")}`];
    case "systemd":
      return unitFiles(name);
    case "lsb":
      return [`/etc/init.d/${name}`];
    default:
      return [];
  }
}

function unitFiles(unit: string): string[] {
  const name = shortName(unit);
  const template = name.replace(/@.*$/, "@");
  return ["/etc", "/usr/lib", "/lib"].flatMap((folder) =>
    [name, template].map((one) => `${folder}/systemd/system/${one}.service`),
  );
}

/** Of the files that SynchronizedFiles declare, the one that the resource needs. */
export function neededOf(
  files: unknown,
  kind: string,
  inputs: Properties,
): string | undefined {
  const declared = Object.keys((files ?? {}) as object);
  return filesFor(kind, inputs).find((one) => declared.includes(one));
}

/**
 * Looks at a resource, and forgives that something is missing which the program itself brings to the nodes: a warning says so, and the
 * update looks again.
 */
export async function forgivingWhatComes(
  cluster: Cluster,
  kind: string,
  inputs: Properties,
  look: () => Promise<void>,
): Promise<void> {
  try {
    await look();
  } catch (error) {
    if (!(error instanceof PacemakerError && error.isOfMissing)) throw error;
    for (const [id, files] of filesDeclared(cluster)) {
      const file = neededOf(files, kind, inputs);
      if (file === undefined || !(await isLacking(cluster, file))) continue;
      warn(
        String(inputs.resourceId),
        `needs ${file}, which ${id} brings to the nodes first: whether the cluster takes it is known only then.`,
      );
      return;
    }
    throw error;
  }
}

/** Whether any node that answers lacks it: one that was offline gets it by the next update. */
async function isLacking(cluster: Cluster, file: string): Promise<boolean> {
  const argv = ["/usr/bin/test", "-e", file];
  const lacking = await Promise.all(
    reachEach(cluster).map(async (reaching) => {
      const reached = await reaching;
      if (!("member" in reached)) return false;
      const found = await reached.member.host
        .exec(argv, { reads: true })
        .catch(() => undefined);
      return found?.code === 1;
    }),
  );
  return lacking.includes(true);
}
