/** Whether an option's name suggests that its value is a secret, such as a password, a token or an SNMP community. */
export function isSecretName(name: string): boolean {
  return /pass|secret|token|private|community/i.test(name);
}
