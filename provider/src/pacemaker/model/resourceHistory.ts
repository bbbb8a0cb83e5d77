/** Edits the resource history (the `<lrm_resource>` entries of the status section) in the XML text of a CIB. */

/**
 * Splits the text of a CIB at the start of its status section. Searching for the tag is safe, because "<" is escaped as
 * "&lt;" in attribute values.
 */
export function splitStatusSection(text: string): [configuration: string, status: string] {
  const start = text.lastIndexOf("<status>");
  return start < 0 ? [text, ""] : [text.slice(0, start), text.slice(start)];
}

/** Matches each `<lrm_resource>` element, which is the history of one resource on one node, and captures its id. */
export const resourceHistoryPattern = /<lrm_resource id="([^"]*)"(?:[^>]*\/>|[\s\S]*?<\/lrm_resource>)/g;

/**
 * Returns the CIB without the history of resources that are no longer in the configuration. Implicit resources (the
 * containers and addresses of a bundle, and the connection to a guest node) have no element of their own, so their
 * history is kept as long as the bundle or guest node is configured.
 */
export function dropOrphanHistory(text: string): string {
  const [configuration, status] = splitStatusSection(text);
  const findInConfiguration = (pattern: RegExp): string[] =>
    [...configuration.matchAll(pattern)].map(([, name]) => name ?? "");
  const ids = new Set([
    ...findInConfiguration(/ id="([^"]*)"/g),
    ...findInConfiguration(/ name="remote-node" value="([^"]*)"/g),
  ]);
  const bundles = findInConfiguration(/<bundle id="([^"]*)"/g);
  const isConfigured = (id: string): boolean => ids.has(id) || bundles.some((bundle) => id.startsWith(`${bundle}-`));
  return (
    configuration +
    status.replace(resourceHistoryPattern, (entry, id: string) => (isConfigured(id.split(":")[0]!) ? entry : ""))
  );
}
