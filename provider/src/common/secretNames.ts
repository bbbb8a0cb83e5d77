/**
 * Whether the resource classes mark an option with this name as a secret. Stored states rely on this list, so add another
 * name to `secrecyOf`, which includes these. The provider has Pulumi encrypt whatever that finds.
 */
export function isSecretName(name: string): boolean {
  return /pass|secret|token|private|community/i.test(name);
}
