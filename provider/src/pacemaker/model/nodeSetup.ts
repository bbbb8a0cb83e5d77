/**
 * Keeps resources off a new node until it has the program's files, and its units are disabled. Each resource that sets
 * nodes up is registered in the CIB. A joining node gets one ban for each of them, which that resource removes when it
 * has set the node up. See docs/decisions/0017-a-new-node-waits-for-its-setup.md.
 */
import { addConstraint, deleteByXPath, removeClusterMarks, writeClusterMarks, type PcsCommand } from "../pcs/commands";
import type { Cib } from "./cib";
import { joiningBanPrefix } from "./constraints";
import { clusterMarks } from "./settings";
import { renderXml } from "./xml";

const registrationPrefix = "pulumi-setup-";

export interface JoiningBan {
  readonly id: string;
  readonly node: string;
  /** The resource that has to set the node up: the name of its type, a dash, and its id. */
  readonly awaited: string;
}

/** Returns the commands that set a mark of the cluster, if it is not set. */
export function addClusterMark(cib: Cib, name: string): PcsCommand[] {
  return name in clusterMarks(cib) ? [] : [writeClusterMarks({ [name]: "true" })];
}

export function removeClusterMark(cib: Cib, name: string): PcsCommand[] {
  return name in clusterMarks(cib) ? [removeClusterMarks([name])] : [];
}

export const registerSetup = (cib: Cib, resource: string): PcsCommand[] =>
  addClusterMark(cib, `${registrationPrefix}${resource}`);

export const unregisterSetup = (cib: Cib, resource: string): PcsCommand[] =>
  removeClusterMark(cib, `${registrationPrefix}${resource}`);

export function joiningBans({ constraints }: Cib): JoiningBan[] {
  return constraints.flatMap(({ id, attributes: { node = "" } }) => {
    const start = `${joiningBanPrefix}${node}-`;
    return id.startsWith(start) ? [{ id, node, awaited: id.slice(start.length) }] : [];
  });
}

/** Bans all resources from a node. They are not probed there either, because their agents may be missing. */
export function banUntilSetUp(cib: Cib, node: string): PcsCommand[] {
  return Object.keys(clusterMarks(cib))
    .filter((name) => name.startsWith(registrationPrefix))
    .map((name) => name.slice(registrationPrefix.length))
    .map((resource) => `${joiningBanPrefix}${node}-${resource}`)
    .filter((id) => !cib.ids.has(id))
    .map((id) =>
      addConstraint(
        renderXml({
          name: "rsc_location",
          attributes: {
            id,
            "rsc-pattern": ".*",
            node,
            score: "-INFINITY",
            "resource-discovery": "never",
          },
          children: [],
        }),
      ),
    );
}

export function removeBans(bans: readonly JoiningBan[]): PcsCommand[] {
  return bans.map(({ id }) => deleteByXPath(`//constraints/*[@id="${id}"]`));
}
