/** Loads the Python and shell scripts that the provider runs on the nodes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const scriptCache = new Map<string, string>();

/**
 * Returns the text of a script that runs on the nodes, without its leading comment, which is not needed on a node. The
 * build copies each script next to the compiled module that uses it.
 *
 * @param folder The `__dirname` of the calling module.
 */
export function readNodeScript(folder: string, name: string): string {
  const path = join(folder, name);
  const text = scriptCache.get(path) ?? readFileSync(path, "utf8").replace(/^(#.*\n)+/, "");
  scriptCache.set(path, text);
  return text;
}
