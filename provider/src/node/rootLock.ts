/** The lock that root's shell scripts take on a node. */
import { readNodeScript } from "../common/nodeScripts";

/** Returns a script that can call `take_lock` of rootLock.sh. */
export const withRootLock = (script: string): string => `${readNodeScript(__dirname, "rootLock.sh")}${script}`;
