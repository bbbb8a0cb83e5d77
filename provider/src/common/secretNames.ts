/**
 * Whether the resource classes mark an option with this name as a secret in Pulumi's state. Another name in this list
 * would change existing states, so add it to `secrecyOf`, which includes these.
 */
export function isSecretName(name: string): boolean {
  return /pass|secret|token|private|community/i.test(name);
}
