/** `pulumi-pacemaker host-keys`: fetches the SSH host keys of the nodes and prints them for use in a connection. */
import type { Connection } from "../common/connection";
import { connectionSchema, timeoutFactorSchema } from "../ssh/connectionSchema";
import { PacemakerError } from "../common/errors";
import { DEFAULT_SSH_TIMEOUTS, scaleSshTimeouts } from "../ssh/timeouts";
import { endpointOf } from "../ssh/endpoint";
import { fetchHostKey, type PresentedKey } from "../ssh/presentedKeys";
import { quoteArgv } from "../common/quote";
import { hostKeyFingerprintCommand } from "../ssh/trust";
import { defineCommand, parseIntegerOption, type Output, type Cli } from "./command";
import { buildSshConfigRoute } from "./sshConfig/connection";
import { sshConfigFile, sshConfigOption } from "./sshConfig/option";
import { resolveHost } from "./sshConfig/resolve";
import { UsageError } from "./usage";

export const hostKeysCommand = defineCommand({
  usage: "[--port PORT] [--timeout-factor N] [--ssh-config [FILE]] HOST...",
  help: `host-keys fetches the ssh host keys of a cluster's hosts and prints them as the
\`hostKeys\` of a connection: as code for a program, and as \`pulumi config set\`
commands. It closes each connection during the key exchange, before any login, so no
user name or identity is sent.

A key that is received over the network is not verified. Before you use a key,
compare its fingerprint with the one shown on the node's own console.

  HOST                 an address, as in the connection's \`hosts\`
  --port PORT          the ssh port of every host (default: 22)
  --timeout-factor N   multiply the time limits by 1 to 100, for slow hosts (default: 1)
  --ssh-config [FILE]  resolve each HOST as ssh does. This also reaches hosts behind a
                       jump host. It logs in to the jump host, whose key must be known
  --help               show this help
`,
  options: { port: { type: "string" }, "timeout-factor": { type: "string" }, ...sshConfigOption },
  takesWords: true,
  run: async ({ values: { port, "timeout-factor": factor, "ssh-config": sshConfig }, output, words: hosts, cli }) => {
    if (hosts.length === 0) throw new UsageError("host-keys needs at least one HOST");
    const scale = factor === undefined ? {} : { timeoutFactor: parseTimeoutFactor(factor) };
    if (sshConfig !== undefined) {
      if (port !== undefined) parseIntegerOption("port", port, 1, 65535);
      const options = { file: sshConfigFile(sshConfig), port };
      const resolved = hosts.map((host) => resolveHost(host, options));
      return printHostKeys(cli, { ...(await buildSshConfigRoute(cli, await Promise.all(resolved))), ...scale }, output);
    }
    const connection = connectionSchema.safeParse({
      hosts,
      ...scale,
      ...(port !== undefined && { port: port === "" ? NaN : Number(port) }),
    });
    if (!connection.success)
      throw new UsageError(
        connection.error.issues
          .map(({ path: [field, index], message }) =>
            field === "port" ? `--port ${port}: ${message}` : `${hosts[Number(index)]}: ${message}`,
          )
          .join("\n"),
      );
    return printHostKeys(cli, connection.data, output);
  },
});

function parseTimeoutFactor(text: string): number {
  const { data, error } = timeoutFactorSchema.safeParse(Number(text));
  if (error) throw new UsageError(`--timeout-factor ${text}: ${error.issues[0]!.message}`);
  return data;
}

type HostKeyResult =
  { readonly host: string; readonly key: PresentedKey } | { readonly host: string; readonly error: PacemakerError };

/**
 * Fetches and prints the host keys of the connection's hosts. Returns exit code 1 if any host did not provide its key.
 */
async function printHostKeys(cli: Cli, connection: Connection, { out, err }: Output): Promise<number> {
  const timeouts = scaleSshTimeouts(connection, DEFAULT_SSH_TIMEOUTS);
  const results = await Promise.all(
    connection.hosts.map(async (host): Promise<HostKeyResult> => {
      try {
        const endpoint = endpointOf(connection, host);
        const key = await fetchHostKey(endpoint, timeouts, () => cli.pool.wireTo(connection, endpoint));
        return { host, key };
      } catch (error) {
        if (error instanceof PacemakerError) return { host, error };
        throw error;
      }
    }),
  );
  const keys = results.flatMap((result) => ("key" in result ? [result] : []));
  const failed = results.flatMap((result) => ("error" in result ? [result] : []));
  if (keys.length > 0) {
    out(`${formatAsCode(keys)}\n\n${formatAsConfigCommands(keys)}\n`);
    err(`\n${formatVerificationWarning(keys)}\n`);
  }
  for (const { error } of failed) err(`\n${error.kind}: ${error.message}\n`);
  return failed.length > 0 ? 1 : 0;
}

type HostKeyList = readonly { readonly host: string; readonly key: PresentedKey }[];

function formatAsCode(keys: HostKeyList): string {
  return [
    "// In a program, as part of the connection:",
    "hostKeys: {",
    ...keys.map(({ host, key }) => `    ${JSON.stringify(host)}: ${JSON.stringify(key.line)},`),
    "},",
  ].join("\n");
}

function formatAsConfigCommands(keys: HostKeyList): string {
  return [
    "# Or in the stack's configuration:",
    ...keys.map(({ host, key }) =>
      quoteArgv([
        "pulumi",
        "config",
        "set",
        "--path",
        `pacemaker:connection.hostKeys[${JSON.stringify(host)}]`,
        key.line,
      ]),
    ),
  ].join("\n");
}

function formatVerificationWarning(keys: HostKeyList): string {
  const width = Math.max(...keys.map(({ host }) => host.length));
  return [
    "NOT VERIFIED: these keys were received over the network, and could come from a man in the middle. Compare each",
    "fingerprint with the one that the node's own console shows (its screen, the hypervisor's or the provider's console,",
    "or a login that you trust already) before you use the key:",
    ...keys.map(
      ({ host, key }) =>
        `  ${host.padEnd(width)}  ${hostKeyFingerprintCommand(key.type)}  must print  ${key.fingerprint}`,
    ),
  ].join("\n");
}
