/** Whether an option of that name holds a secret. */
export function isSecretName(name: string): boolean {
  return /pass|secret|token|private|community/i.test(name);
}
