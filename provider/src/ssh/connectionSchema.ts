/** Validates the `connection` input. */
import { isIP } from "node:net";
import { z } from "zod";
import type { Connection } from "../common/connection";
import { parseHostKeyPin } from "./hostKey";

const hostnamePattern =
  /^(?=.{1,253}\.?$)([A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?\.)*[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?\.?$/;

/** Returns the reason why the text is not a valid hostname or IP address, or undefined if it is valid. */
function hostProblem(host: string): string | undefined {
  const expected = 'must be a hostname, an IPv4 or an IPv6 address, such as "192.0.2.11"';
  if (isIP(host) !== 0) return undefined;
  if (host.startsWith("[")) return `${expected}; write an IPv6 address without brackets, and the port in \`port\``;
  if (host.includes("@")) return `${expected}; put the user name in \`user\``;
  if (/^[^:]+:\d+$/.test(host)) return `${expected}; put the port in \`port\``;
  const lastLabel = host.replace(/\.$/, "").split(".").at(-1) ?? "";
  if (!hostnamePattern.test(host) || /^\d+$/.test(lastLabel)) return expected;
  return undefined;
}

export const hostSchema = z.string().superRefine((value, context) => {
  const problem = hostProblem(value);
  if (problem) context.addIssue({ code: "custom", message: problem });
});

const hostKeySchema = z.custom<string>().superRefine((value: unknown, context) => {
  const parsed =
    typeof value === "string"
      ? parseHostKeyPin(value)
      : { problem: "must be a string with a key line or a fingerprint, or a list of such strings" };
  if ("problem" in parsed) context.addIssue({ code: "custom", message: parsed.problem });
});

// A zod union would report only "Invalid input". This schema reports the problem of each host key, under the host's
// path.
const hostKeysSchema = z.custom<string | string[]>().superRefine((value, context) => {
  const parsed = Array.isArray(value)
    ? z.array(hostKeySchema).min(1, "must contain at least one key line or fingerprint").safeParse(value)
    : hostKeySchema.safeParse(value);
  for (const issue of parsed.error?.issues ?? []) {
    context.addIssue({ code: "custom", message: issue.message, path: [...issue.path] });
  }
});

/**
 * Checks the rules that involve several values: no host is listed twice, and `hostKeys` names only hosts that are
 * listed.
 */
function checkHostsAndKeys(connection: Connection, context: z.core.$RefinementCtx<Connection>): void {
  connection.hosts.forEach((address, index) => {
    if (connection.hosts.findIndex((other) => other.toLowerCase() === address.toLowerCase()) < index) {
      context.addIssue({ code: "custom", path: ["hosts", index], message: `"${address}" is listed twice` });
    }
  });
  for (const address of Object.keys(connection.hostKeys ?? {})) {
    if (!connection.hosts.some((other) => other.toLowerCase() === address.toLowerCase())) {
      const message = `"${address}" is not in hosts (${connection.hosts.join(", ")}); use the same spelling as in hosts`;
      context.addIssue({ code: "custom", path: ["hostKeys", address], message });
    }
  }
}

const factorProblem = "must be a number from 1 to 100";

export const timeoutFactorSchema = z.number(factorProblem).min(1, factorProblem).max(100, factorProblem);

/**
 * The schema of the `connection` input. Never parse with zod's `reportInput` option, because the issues would then
 * contain secrets.
 */
export const connectionSchema: z.ZodType<Connection> = z
  .strictObject({
    hosts: z.array(hostSchema).min(1, "must contain at least one address"),
    port: z
      .int("must be a whole number from 1 to 65535")
      .min(1, "must be a port from 1 to 65535")
      .max(65535, "must be a port from 1 to 65535")
      .optional(),
    user: z
      .string()
      .regex(/^[^\s\0]+$/, "must be a login name without whitespace")
      .optional(),
    privateKey: z.string().min(1, "must be the text of a private key").optional(),
    privateKeyPassword: z.string().optional(),
    password: z.string().optional(),
    agentSocketPath: z.string().min(1, "must be the path of an agent's socket").optional(),
    hostKeys: z.record(z.string(), hostKeysSchema).optional(),
    knownHosts: z.string().optional(),
    insecureIgnoreHostKey: z.boolean().optional(),
    get proxy(): z.ZodOptional<z.ZodType<Connection>> {
      return connectionSchema.optional();
    },
    sudo: z.boolean().optional(),
    timeoutFactor: timeoutFactorSchema.optional(),
    membershipId: z.string().optional(),
  })
  .superRefine(checkHostsAndKeys);
