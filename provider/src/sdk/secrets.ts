import * as pulumi from "@pulumi/pulumi";

/** What is secret in an object, by the names in it: all that stands there, or something within. */
export type Secrets = (name: string) => true | Secrets | undefined;

/**
 * The same value with all that is secret in it marked, so that it stands encrypted in the state. The rest may be read in a
 * difference.
 *
 * @param mark how it is marked. In a program: as Pulumi's secret.
 */
export function markSecrets<Value>(
  value: Value,
  secrets: Secrets,
  mark: (secret: unknown) => unknown = pulumi.secret,
): Value {
  if (value === undefined || value === null) return value;
  // Inside an Output they cannot be told apart: all of it is marked then.
  if (typeof value !== "object" || Array.isArray(value) || isEventual(value))
    return mark(value) as Value;
  const marked = Object.entries(value).map(([name, one]) => {
    const within = secrets(name);
    if (within === undefined || one === undefined) return [name, one];
    return [name, within === true ? mark(one) : markSecrets(one, within, mark)];
  });
  return Object.fromEntries(marked) as Value;
}

function isEventual(value: unknown): boolean {
  return pulumi.Output.isInstance(value) || value instanceof Promise;
}
