/** The Postfix that a node may have. `adopt` reads only the server, so the defaults of the nodes are recorded. */
import { join } from "node:path";
import { readNodeScript } from "../../../common/nodeScripts";
import { parseMainCf } from "../../../mail/configuration/model/mainCf";

export interface NodeRelease {
  readonly version: string;
  /** What `postconf -d` prints, without the parameters that describe the machine or the installation. */
  readonly defaults: ReadonlyMap<string, string>;
}

/** `npm run generate:defaults` writes these files. */
export function readNodeReleases(): NodeRelease[] {
  return ["bookworm.cf", "trixie.cf"].map((name) => {
    const defaults = parseMainCf(readNodeScript(join(__dirname, "nodeDefaults"), name));
    return { version: defaults.get("mail_version")!.split(".", 2).join("."), defaults };
  });
}
