/** Keeps the secrets of a CIB out of the reasons that agents give for a failure, in which they may quote their options. */
import { printable, withPrintable } from "../../common/toolOutput";
import { secretsInCib } from "../model/secrets";
import type { ClusterStatus } from "../model/status";
import type { Host } from "../../ssh/exec";

/** If a tool has printed a CIB: adds its secrets to those of the run, and masks the reasons in its operation history. */
export function guardCibSecrets(host: Host, output: string): string {
  if (!/^\s*<cib\b[^>]*>\s*<configuration/.test(output)) return output;
  host.secrets?.add(() => secretsInCib(output), host.label);
  return output.replace(
    /( exit-reason=")([^"]+)/g,
    // A reason that is cut off must not end inside an entity.
    (_, start: string, reason: string) => start + printable(host, reason).replace(/&[#\w]*(?=\.{3}$)/, ""),
  );
}

export function withPrintableReasons(host: Host, status: ClusterStatus): ClusterStatus {
  return { ...status, failures: withPrintable(host, status.failures, ["exitReason"]) };
}
