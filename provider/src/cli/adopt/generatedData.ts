/** Reads the files in provider/generated, which record what Debian 12 and 13 install. */
import { join } from "node:path";
import { readNodeScript } from "../../common/nodeScripts";
import { parseMainCf } from "../../mail/configuration/model/syntax";

/** The folder is next to provider/src, and the build copies it into dist/. */
const folder = join(__dirname, __filename.endsWith(".ts") ? "../../../generated" : "../../generated");

/** Returns the text of the interface `AgentOptions`. `npm run generate:agents` writes it. */
export const readAgentOptionTypes = (): string => readNodeScript(folder, "agentOptions.d.ts");

/** The Postfix that a node may have. `adopt` reads only the server, so the defaults of the nodes are recorded. */
export interface NodeRelease {
  readonly version: string;
  /** What `postconf -d` prints, without the parameters that describe the machine or the installation. */
  readonly defaults: ReadonlyMap<string, string>;
}

/** `npm run generate:defaults` writes these files. */
export function readNodeReleases(): NodeRelease[] {
  return ["bookworm.cf", "trixie.cf"].map((name) => {
    const defaults = parseMainCf(readNodeScript(join(folder, "postfixDefaults"), name));
    return { version: defaults.get("mail_version")!.split(".", 2).join("."), defaults };
  });
}
