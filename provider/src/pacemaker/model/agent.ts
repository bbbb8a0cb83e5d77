/** Parses the result of a resource agent's `validate-all` action. */
import { child, parseXml } from "./xml";
import type { Primitive } from "./cib";

/** A resource agent's answer to whether the given options are valid. */
export interface AgentValidation {
  readonly isValid: boolean;
  /** The agent's explanation, one message per line. Empty if the agent printed nothing. */
  readonly reason: string;
  /** Whether validation failed because the agent, or a program that it needs, is not installed on the node. */
  readonly isMissing: boolean;
}

/**
 * Parses the output of `crm_resource --validate --output-as=xml`.
 *
 * @returns undefined if the output has no result from an agent, for example because this version of Pacemaker does not
 *   support `--validate`.
 */
export function parseAgentValidation(text: string): AgentValidation | undefined {
  let root;
  try {
    root = parseXml(text);
  } catch {
    return undefined;
  }
  const action = child(root, "resource-agent-action");
  const status = child(action, "agent-status")?.attributes;
  if (!status) {
    const error = child(child(child(root, "status"), "errors"), "error");
    return /is not a known resource|not found|No such (file|device)/i.test(error?.text ?? "")
      ? { isValid: false, reason: "", isMissing: true }
      : undefined;
  }
  const output = child(child(action, "command"), "output")?.text ?? "";
  const lines = [...output.split("\n"), status.reason ?? ""]
    .map((line) =>
      line
        .replace(/^ocf-exit-reason:/, "")
        // Remove the date and log level that the OCF logging functions put before a message.
        .replace(/^.*?\b(?:ERROR|WARNING|INFO|CRITICAL): /, "")
        .trim(),
    )
    // IPaddr2's "[findif] failed" only names an internal function. The line before it gives the cause.
    .filter((line) => line !== "" && line !== "[findif] failed");
  return {
    isValid: status.code === "0",
    reason: [...new Set(lines)].join("\n"),
    // Exit code 5 is OCF_ERR_INSTALLED: the agent, or a program that it needs, is missing.
    isMissing: status.code === "5",
  };
}

export const filesystemAgent = "ocf:heartbeat:Filesystem";

export const withoutTrailingSlash = (path: string): string => path.replace(/(?<=.)\/+$/, "");

/** Returns the directory at which a primitive mounts a file system, or undefined if it mounts none. */
export function mountDirectoryOf({ agent, options }: Pick<Primitive, "agent" | "options">): string | undefined {
  return agent === filesystemAgent && options.directory ? withoutTrailingSlash(options.directory) : undefined;
}
