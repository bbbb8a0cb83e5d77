/** Marks the secret parts of inputs, so that Pulumi encrypts them. */
import * as pulumi from "@pulumi/pulumi";

/**
 * Describes the secrets of an object. For a property name, it returns true if the whole value is secret, another
 * `Secrets` function if parts of it are, and undefined if nothing is.
 */
export type Secrets = (name: string) => true | Secrets | undefined;

/**
 * Returns a copy of the value with its secret parts marked, so that they are encrypted in the state. The other parts
 * stay readable in a diff.
 *
 * @param mark marks one value as secret. The default is `pulumi.secret`.
 */
export function markSecrets<Value>(
  value: Value,
  secrets: Secrets,
  mark: (secret: unknown) => unknown = pulumi.secret,
): Value {
  if (value === undefined || value === null) return value;
  // The fields of an Output or a Promise cannot be marked individually, so the whole value is marked.
  if (typeof value !== "object" || Array.isArray(value) || isOutputOrPromise(value)) return mark(value) as Value;
  const marked = Object.entries(value).map(([name, field]) => {
    const fieldSecrets = secrets(name);
    if (fieldSecrets === undefined || field === undefined) return [name, field];
    return [name, fieldSecrets === true ? mark(field) : markSecrets(field, fieldSecrets, mark)];
  });
  return Object.fromEntries(marked) as Value;
}

function isOutputOrPromise(value: unknown): boolean {
  return pulumi.Output.isInstance(value) || value instanceof Promise;
}

/** Returns the paths of the secret Outputs in a value. A dynamic provider is not told which of its inputs are secret. */
export async function findSecretPaths(value: unknown, path: Path = []): Promise<Path[]> {
  const paths: Path[] = [];
  for (const [at, part] of eventualParts(value, path))
    if (part instanceof Promise) paths.push(...(await findSecretPaths(await part, at)));
    else if (await pulumi.isSecret(part)) paths.push(at);
  return paths;
}

type Path = readonly string[];

/** Returns each Output and promise in a value, with its path. */
function eventualParts(value: unknown, path: Path): [Path, pulumi.Output<unknown> | Promise<unknown>][] {
  if (typeof value !== "object" || value === null || pulumi.Resource.isInstance(value)) return [];
  if (value instanceof Promise || pulumi.Output.isInstance(value)) return [[path, value]];
  return Object.entries(value).flatMap(([key, item]) => eventualParts(item, [...path, key]));
}
