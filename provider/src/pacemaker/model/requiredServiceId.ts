/** Returns what follows a stack's prefix in the default id of a required service: "_opendkim" for "opendkim.service". */
export function requiredServiceSuffix(unit: string): string {
  return `_${unit.replace(/\.service$/, "").replace(/[^\w.-]/g, "_")}`;
}
