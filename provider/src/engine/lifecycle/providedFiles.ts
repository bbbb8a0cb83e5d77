/** Files that one resource of a program delivers and another one needs, such as a systemd unit or a resource agent. */
import { PacemakerError } from "../../common/errors";
import type { Properties } from "../manifest/inputs";
import type { TypeDescription } from "../manifest/typeFacts";
import type { ClusterSession } from "../session/clusterSession";
import { onEachNode } from "../../pacemaker/nodes/onEach";
import { isPackageFile } from "../../pacemaker/model/files";

interface Resource {
  readonly type: TypeDescription;
  readonly inputs: Properties;
}

/** Returns the path that `provider` delivers and `consumer` requires, if there is one. */
export function neededFile(provider: Resource, consumer: Resource): string | undefined {
  const provided = provider.type.providedFiles?.(provider.inputs);
  if (!provided) return undefined;
  return consumer.type.requiredFiles?.(consumer.inputs).find((path) => provided.includes(path));
}

/** Whether the resource runs an agent that this package delivers. Its options are known to fit that agent. */
export const needsPackageFile = ({ type, inputs }: Resource): boolean =>
  type.requiredFiles?.(inputs).some(isPackageFile) === true;

/** Runs a preflight check. If it fails because a file is missing that the program will deliver, it only warns. */
export async function allowPendingFiles(
  session: ClusterSession,
  type: TypeDescription,
  inputs: Properties,
  preflight: () => Promise<void>,
): Promise<void> {
  try {
    await preflight();
  } catch (error) {
    if (!(error instanceof PacemakerError && error.isOfMissing)) throw error;
    for (const provider of session.program.checkedResources()) {
      const file = neededFile(provider, { type, inputs });
      if (file === undefined || !(await isMissingOnAnyNode(session, file))) continue;
      if (isPackageFile(file)) return;
      session.reporter.warn(
        String(inputs.resourceId),
        `needs ${file}, which ${provider.inputs.resourceId} must first copy to the nodes: whether the cluster accepts this resource cannot be checked until then.`,
      );
      return;
    }
    throw error;
  }
}

/** Nodes that do not answer are not counted. They get the file with a later update. */
async function isMissingOnAnyNode(session: ClusterSession, file: string): Promise<boolean> {
  const argv = ["/usr/bin/test", "-e", file];
  const nodes = await onEachNode(session, async ({ host, node }) => {
    const result = await host.exec(argv, { reads: true }).catch(() => undefined);
    return result?.code === 1 ? [node] : [];
  });
  return nodes.length > 0;
}
