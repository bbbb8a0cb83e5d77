/** Reads which resources of this package a stack's state has. */

export interface StoredResource {
  readonly urn: string;
  readonly id: string | undefined;
  /** The hosts of its connection. Undefined if they are secret. */
  readonly hosts: string[] | undefined;
}

interface ExportedResource {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  /** Whether the program only looks the resource up. */
  readonly external?: boolean;
  readonly inputs?: { readonly connection?: { readonly hosts?: unknown } };
}

/**
 * Returns undefined if the text is not a state.
 *
 * @param text the output of `pulumi stack export`
 */
export function parseStoredResources(text: string): StoredResource[] | undefined {
  try {
    const { resources = [] } = (JSON.parse(text) as { deployment: { resources?: ExportedResource[] } }).deployment;
    return resources
      .filter(({ type, external }) => /^(pulumi-nodejs:dynamic\/)?pacemaker:/.test(type) && !external)
      .map(({ urn, id, inputs }) => {
        const hosts = inputs?.connection?.hosts;
        const isReadable = Array.isArray(hosts) && hosts.every((host) => typeof host === "string");
        return { urn, id, hosts: isReadable ? hosts : undefined };
      });
  } catch {
    return undefined;
  }
}
