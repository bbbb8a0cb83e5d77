/**
 * Writes the tables with which Postfix keeps a message that a fixed next hop refuses because of the node. refusals.json
 * has the rules. The first one that matches decides, and a refusal that matches none is kept.
 */
import { join } from "node:path";
import { readNodeScript } from "../../../common/nodeScripts";
import type { DesiredFile } from "../../../pacemaker/model/files";

interface RefusalRule {
  readonly about: string;
  readonly isKept: boolean;
  /** It is searched in Postfix's reason, whatever the case. It must mean the same to POSIX and to Python. */
  readonly pattern: string;
}

const rules = JSON.parse(
  readNodeScript(join(__dirname, "../../../node/pulumi_pacemaker"), "refusals.json"),
) as readonly RefusalRule[];

/** A delivery status filter sees the name of the server, and not how Postfix has found it. So there are two tables. */
export const refusalTablePaths = (folder: string): Record<"anyServer" | "namedServers", string> => ({
  anyServer: `${folder}/pulumi-pacemaker-refusals`,
  namedServers: `${folder}/pulumi-pacemaker-hop-refusals`,
});

export const isRefusalTable = (path: string): boolean =>
  Object.values(refusalTablePaths(path.replace(/\/[^/]*$/, ""))).includes(path);

/** A next hop that a setting or a table names. */
export interface FixedHop {
  readonly name: string;
  /** Whether it is written without brackets, so that Postfix looks up its MX records. */
  readonly isDomain: boolean;
}

const anyName = "[^ ]+";
const anyAddress = "[0-9.]+|[^ ]*:[^ ]*";

function renderTable(servers: string, hops: string): string {
  return [
    "# Installed by pulumi-pacemaker. Do not edit. A result that begins with 4 keeps the message in the queue.",
    ...(hops === ""
      ? []
      : ["# The node cannot resolve a next hop.", `/^5(\\.4\\.4 .*(name=|look up host )(${hops})[ :].*)$/ 4$1`]),
    `if /^5[0-9.]+ host (${servers})\\[[^ ]*] (said|refused to talk to me): /`,
    ...rules.flatMap(({ about, isKept, pattern }) => [
      `# ${about}`,
      `if /${pattern}/`,
      `/^5(.*)$/ ${isKept ? 4 : 5}$1`,
      "endif",
    ]),
    "# The reason is not known.",
    "/^5(.*)$/ 4$1",
    "endif\n",
  ].join("\n");
}

export function refusalTables(folder: string, hops: readonly FixedHop[]): DesiredFile[] {
  const patterns = hops.map(({ name, isDomain }) => (isDomain ? "([^ ]+\\.)?" : "") + name.replaceAll(".", "\\."));
  const names = [...new Set(patterns)].sort().join("|");
  const { anyServer, namedServers } = refusalTablePaths(folder);
  const access = { owner: "root", group: "root", mode: "0644" };
  return [
    { path: anyServer, content: renderTable(anyName, names), ...access },
    { path: namedServers, content: renderTable([anyAddress, names].filter(Boolean).join("|"), names), ...access },
  ];
}
