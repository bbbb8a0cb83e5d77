/** Reaches a node by ssh, with the lab's key and its known host keys. */

import { capture, type CommandOptions, type CommandResult } from "./command";
import type { Lab } from "./lab";
import { inNamespace } from "./network";

export function sshArgv(lab: Lab, node: string): string[] {
  const address = lab.nodes.find(({ name }) => name === node)?.address;
  if (!address) throw new Error(`Lab ${lab.name} has no ${node}.`);
  return inNamespace(lab.namespace, [
    "ssh",
    "-F",
    "/dev/null",
    "-i",
    lab.privateKeyPath,
    "-o",
    "IdentitiesOnly=yes",
    "-o",
    `UserKnownHostsFile=${lab.knownHostsPath}`,
    "-o",
    "StrictHostKeyChecking=yes",
    `${lab.user}@${address}`,
  ]);
}

/** Returns the text that a shell splits into exactly these words. */
export function shellWords(argv: readonly string[]): string {
  return argv.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(" ");
}

/** The command line that runs a program on a node. It ends with code 255 if the node stops answering. */
export function overSsh(lab: Lab, node: string, argv: readonly string[]): string[] {
  const options = ["BatchMode=yes", "ConnectTimeout=30", "ServerAliveInterval=10"];
  return [...sshArgv(lab, node), ...options.flatMap((option) => ["-o", option]), shellWords(argv)];
}

export function captureOverSsh(
  lab: Lab,
  node: string,
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const variables = Object.entries(options.env ?? {}).map(([name, value = ""]) => `${name}=${value}`);
  const command = variables.length > 0 ? ["env", ...variables, ...argv] : argv;
  return capture(overSsh(lab, node, command), { ...options, env: process.env });
}
