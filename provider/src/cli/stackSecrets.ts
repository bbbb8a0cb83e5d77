/** Stores secrets in the configuration of a Pulumi stack. */
import { runPulumiCli, type StackChoice } from "../engine/pulumi/cli";
import { UsageError } from "./usage";

/**
 * Stores the secrets that the stack does not have yet. Each value goes to Pulumi's standard input.
 *
 * @param force whether to replace a key that has another value
 * @throws UsageError if the stack cannot be used, or a key has another value. Nothing is stored in the second case.
 */
export async function storeSecrets(
  choice: StackChoice,
  secrets: ReadonlyMap<string, string>,
  force: boolean,
): Promise<void> {
  if (secrets.size === 0) return;
  const stored = await readStackConfig(choice);
  const missing = [...secrets].filter(([key, value]) => stored.get(key)?.value !== value || !stored.get(key)?.secret);
  const taken = missing.filter(([key, value]) => stored.has(key) && stored.get(key)?.value !== value);
  if (taken.length > 0 && !force)
    throw new UsageError(
      `the stack's configuration has other values for ${taken.map(([key]) => key).join(", ")}: ` +
        `add --out FILE and --force to replace them, or select another stack. Nothing was written`,
    );
  // Each command rewrites the stack's file, so they cannot run at once.
  for (const [key, value] of missing) {
    // Pulumi removes one final line feed from its input.
    const { problem } = await runPulumiCli(choice, ["config", "set", "--secret", key], 60, {}, `${value}\n`);
    if (problem !== undefined)
      throw new UsageError(`the secret ${key} could not be stored, so the program was not written: ${problem}`);
  }
}

interface StoredValue {
  readonly value?: string;
  readonly secret?: boolean;
}

/** Returns the values of the stack's configuration, by their keys without the namespace. */
async function readStackConfig(choice: StackChoice): Promise<ReadonlyMap<string, StoredValue>> {
  const { text, problem } = await runPulumiCli(choice, ["config", "--json", "--show-secrets"]);
  if (problem !== undefined)
    throw new UsageError(
      `the server has passwords or keys, which go into the secrets of a stack: run this in the folder of a Pulumi ` +
        `project, and select a stack or give --stack. Nothing was written.\nPulumi could not be queried: ${problem}`,
    );
  const values = Object.entries(JSON.parse(text) as Record<string, StoredValue>);
  return new Map(values.map(([key, value]) => [key.slice(key.indexOf(":") + 1), value]));
}
