/** Recognizes the primitives that mount a file system. */
import type { Primitive } from "./cib";

export const filesystemAgent = "ocf:heartbeat:Filesystem";

export const withoutTrailingSlash = (path: string): string => path.replace(/(?<=.)\/+$/, "");

/** Returns the directory at which a primitive mounts a file system, or undefined if it mounts none. */
export function mountDirectoryOf({ agent, options }: Pick<Primitive, "agent" | "options">): string | undefined {
  return agent === filesystemAgent && options.directory ? withoutTrailingSlash(options.directory) : undefined;
}
