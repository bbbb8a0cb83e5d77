/** Rejects Pacemaker versions before 2.1, in which crm_simulate cannot print XML, among other limits. */
import { PacemakerError } from "../../common/errors";
import type { Host } from "../../ssh/exec";

const oldestVersion = "2.1";

/** The version of the tools' XML output in Pacemaker 2.1.0. */
const oldestApiVersion = "2.9";

/** The command that prints a node's Pacemaker version. It needs neither privileges nor a running cluster. */
const showVersionCommand = ["/usr/sbin/crm_mon", "--version"];

/**
 * Throws if Pacemaker is too old, judging by the output of `crm_mon --output-as=xml`. It also runs `crm_mon --version`
 * if that output has an old API version or is not XML at all: before 2.0.3, crm_mon does not know the option.
 *
 * @param status the output of crm_mon, or an empty string if crm_mon failed
 */
export async function checkPacemakerVersion(host: Host, status: string): Promise<void> {
  assertSupportedPacemaker(host, { status });
  const root = /<pacemaker-result\b[^>]*>/.exec(status)?.[0];
  const api = / api-version="([^"]*)"/.exec(root ?? "")?.[1];
  if (root !== undefined && !isOlder(api, oldestApiVersion)) return;
  // Ignore a failure of this command, because the caller's own error is more informative.
  const result = await host.exec(showVersionCommand, { reads: true }).catch(() => undefined);
  assertSupportedPacemaker(host, { status, version: result?.stdout });
}

/** The output of crm_mon on a node. */
interface CrmMonOutput {
  /** The output of `crm_mon --output-as=xml`. */
  readonly status: string;
  /** The output of `crm_mon --version`. */
  readonly version?: string | undefined;
}

/**
 * Checks the versions of the node and of the DC. Pacemaker elects the node with the oldest version as the DC, so the
 * DC's version covers the whole cluster.
 *
 * @throws PacemakerError (configuration) if the node or the DC is too old.
 */
export function assertSupportedPacemaker(host: Host, { status, version = "" }: CrmMonOutput): void {
  const dc = /<current_dc [^>]*>/.exec(status)?.[0] ?? "";
  const unsupportedVersion = [/^Pacemaker (\d[\d.]*)/m.exec(version)?.[1], / version="(\d[\d.]*)/.exec(dc)?.[1]].find(
    (candidate) => isOlder(candidate, oldestVersion),
  );
  if (unsupportedVersion !== undefined)
    throw new PacemakerError(
      "configuration",
      `the cluster of ${host.label} runs Pacemaker ${unsupportedVersion}, and pulumi-pacemaker needs ${oldestVersion} or later. ` +
        `Upgrade Pacemaker on every node.`,
      host.address,
    );
}

/** Whether `version` is lower than `minimum`. Returns false if the version is unknown. */
export function isOlder(version: string | undefined, minimum: string): boolean {
  return version !== undefined && /^\d/.test(version) && version.localeCompare(minimum, "en", { numeric: true }) < 0;
}
