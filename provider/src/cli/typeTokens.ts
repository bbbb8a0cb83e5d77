/** Recognizes the type tokens of this package in a state or a plan. */

const typeTokenPattern = /^(?:pulumi-nodejs:dynamic\/pacemaker|pacemaker:index):(\w+)$/;

/**
 * Returns the name of the resource type for a type token. Returns undefined for other packages, and for the
 * components, which have no object in the cluster.
 */
export function typeNameFromToken(type: string): string | undefined {
  const [, name] = typeTokenPattern.exec(type) ?? [];
  if (name === undefined || name === "SmtpStack" || name === "MailRelay") return undefined;
  return `${name.charAt(0).toLowerCase()}${name.slice(1)}`;
}
