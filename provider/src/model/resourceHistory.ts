/** What the nodes remember of resources: in the status of a CIB, as text. */

/** Where the status begins: in no value can its tag stand, since "<" is written "&lt;" there. */
export function halves(text: string): [configuration: string, status: string] {
  const start = text.lastIndexOf("<status>");
  return start < 0 ? [text, ""] : [text.slice(0, start), text.slice(start)];
}

export const memories =
  /<lrm_resource id="([^"]*)"(?:[^>]*\/>|[\s\S]*?<\/lrm_resource>)/g;

/**
 * Each node forgets what it did with a resource that has gone. What has no element of its own is there as long as what it is made
 * for: the containers and addresses of a bundle, and the connection to a guest node.
 */
export function withoutGone(text: string): string {
  const [configuration, status] = halves(text);
  const found = (pattern: RegExp): string[] =>
    [...configuration.matchAll(pattern)].map(([, name]) => name ?? "");
  const ids = new Set([
    ...found(/ id="([^"]*)"/g),
    ...found(/ name="remote-node" value="([^"]*)"/g),
  ]);
  const bundles = found(/<bundle id="([^"]*)"/g);
  const isThere = (id: string): boolean =>
    ids.has(id) || bundles.some((bundle) => id.startsWith(`${bundle}-`));
  return (
    configuration +
    status.replace(memories, (memory, id: string) =>
      isThere(id.split(":")[0]!) ? memory : "",
    )
  );
}
