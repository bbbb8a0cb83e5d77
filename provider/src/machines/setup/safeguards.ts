/** Runs the actions of safeguards.sh on a machine. */
import { readNodeScript } from "../../common/nodeScripts";
import { findPythonForSudo } from "../../common/python";
import { quoteOutput } from "../../common/toolOutput";
import type { Host } from "../../ssh/exec";
import { execScript, outputOf, toBase64 } from "./scripts";

/** The exit code with which the script says that nft does not accept the rules. */
const exitUnavailable = 69;

const timeoutSeconds = 90;

/**
 * Writes needrestart's exclusions, and puts the rules into force.
 *
 * @returns what nft has answered if the machine cannot have the rules, as with a kernel without nftables
 */
export async function installSafeguards(host: Host, rules: string): Promise<string | undefined> {
  const texts = [readNodeScript(__dirname, "needrestart.pl").trim(), rules, readNodeScript(__dirname, "keepRules.py")];
  const stdin = texts.map((text) => `${toBase64(text)}\n`).join("");
  const result = await execScript(host, "safeguards.sh", ["install", findPythonForSudo], { stdin, timeoutSeconds });
  if (result.code === exitUnavailable) return quoteOutput(host, result.stderr);
  outputOf(host, "close the cluster's ports", result);
  return undefined;
}

export async function removeSafeguards(host: Host): Promise<void> {
  outputOf(host, "remove the port rules", await execScript(host, "safeguards.sh", ["remove"], { timeoutSeconds }));
}
