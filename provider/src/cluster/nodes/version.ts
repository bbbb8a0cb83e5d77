/** Refuses a Pacemaker that is older than 2.1: its crm_simulate, for one, prints no XML. */
import { PacemakerError } from "../../common/errors";
import type { Host } from "../../ssh";

const oldestVersion = "2.1";

/** The version of the tools' XML output in Pacemaker 2.1.0. */
const oldestApiVersion = "2.9";

/** The command that prints the version of a node's Pacemaker. It needs no rights and no running cluster. */
const showVersion = ["/usr/sbin/crm_mon", "--version"];

/**
 * Checks the version by what `crm_mon --output-as=xml` printed. The node is asked for its version only where that output is
 * from an older crm_mon and names no DC, or is no status at all: before 2.0.3, crm_mon does not know the option.
 *
 * @param status empty where crm_mon failed
 */
export async function checkPacemakerVersion(
  host: Host,
  status: string,
): Promise<void> {
  refuseOldPacemaker(host, { status });
  const root = /<pacemaker-result\b[^>]*>/.exec(status)?.[0];
  const api = / api-version="([^"]*)"/.exec(root ?? "")?.[1];
  if (root !== undefined && !isOlder(api, oldestApiVersion)) return;
  // Where this fails too, the caller's own error says more.
  const result = await host
    .exec(showVersion, { reads: true })
    .catch(() => undefined);
  refuseOldPacemaker(host, { status, version: result?.stdout });
}

/** What crm_mon printed on a node. */
interface Printed {
  /** For `--output-as=xml`. */
  readonly status: string;
  /** For `--version`. */
  readonly version?: string | undefined;
}

/**
 * Pacemaker elects the node with the oldest version as the DC, so the DC's version is that of the whole cluster.
 *
 * @throws PacemakerError (configuration) where the node or its DC is too old.
 */
export function refuseOldPacemaker(
  host: Host,
  { status, version = "" }: Printed,
): void {
  const dc = /<current_dc [^>]*>/.exec(status)?.[0] ?? "";
  const old = [
    /^Pacemaker (\d[\d.]*)/m.exec(version)?.[1],
    / version="(\d[\d.]*)/.exec(dc)?.[1],
  ].find((found) => isOlder(found, oldestVersion));
  if (old !== undefined)
    throw new PacemakerError(
      "configuration",
      `the cluster of ${host.label} runs Pacemaker ${old}, and pulumi-pacemaker needs ${oldestVersion} or later. ` +
        `Upgrade Pacemaker on every node.`,
      host.address,
    );
}

/** A version that is not known is not older. */
function isOlder(version: string | undefined, than: string): boolean {
  return (
    version !== undefined &&
    /^\d/.test(version) &&
    version.localeCompare(than, "en", { numeric: true }) < 0
  );
}
