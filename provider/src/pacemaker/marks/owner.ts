/**
 * Owner marks record which stack has created an object. Constraints, tags and properties cannot have attributes of their
 * own, so all marks are in the cluster's set of marks. See docs/decisions/0022-owner-marks.md.
 */
import { quoteArgv } from "../../common/quote";
import type { Cib } from "../model/cib";
import { clusterMarks } from "../model/settings";
import { clusterMarksSetId } from "../pcs/commands";

const objectPrefix = "pulumi-owner-";

/** Returns the name of the mark for the CIB object with this id. */
export const objectMark = (id: string): string => `${objectPrefix}${id}`;

/**
 * Returns the name of the mark for something without an id in the CIB, such as a property or a resource's files. The name
 * is also the mark's id, so other characters than those of an id are encoded.
 */
export function namedMark(...parts: readonly string[]): string {
  const encode = (part: string): string =>
    part.replace(/[^A-Za-z0-9-]/gu, (one) => `_${one.codePointAt(0)!.toString(16)}_`);
  return ["pulumi-owner", ...parts.map(encode)].join(".");
}

/** Returns the stack that a mark names, as PROJECT/STACK, or undefined if the CIB does not have the mark. */
export const ownerOf = (cib: Cib, mark: string): string | undefined => cib.memo(clusterMarks, cib)[mark];

export const isMarkedBy = (cib: Cib, mark: string, stacks: readonly string[]): boolean =>
  stacks.some((stack) => stack === ownerOf(cib, mark));

/** Returns the ids that have an owner mark. A mark can outlive its object. */
export function markedIds(cib: Cib): string[] {
  return Object.keys(cib.memo(clusterMarks, cib))
    .filter((mark) => mark.startsWith(objectPrefix))
    .map((mark) => mark.slice(objectPrefix.length));
}

/** Returns the command that gives an object to another stack. */
export const handOverCommand = (mark: string, stack: string): string =>
  quoteArgv(["crm_attribute", "--set-name", clusterMarksSetId, "--name", mark, "--update", stack]);
