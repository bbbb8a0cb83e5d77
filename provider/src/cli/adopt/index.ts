/** Converts a CIB to the declarations of a Pulumi program, for the `adopt` command and for `pulumi import`. */
import type { Cib } from "../../pacemaker/model/cib";
import { indexBy } from "../../pacemaker/model/lookup";
import { constraintDeclarations } from "./constraints";
import { isDeclaration, type Declaration, type ConvertedObject, type Undeclared } from "./declaration";
import { findEveryNodeGroups } from "./everyNode";
import { createHealthCheckAdjuster } from "./healthCheck";
import { findHotStacks } from "./hotStack";
import type { AgentActions } from "./operations";
import { alertDeclarations, roleDeclarations, tagDeclarations } from "./otherObjects";
import type { ProgramSection } from "./program";
import { resourceDeclarations } from "./resources";
import { defaultsDeclarations, levelDeclarations, nodeDeclarations, propertyDeclarations } from "./settings";
import { createSmtpStackAdjuster } from "./stack";

/** The content of an adopted program, before it is printed. */
export interface AdoptedProgram {
  /** The sections in program order: an object comes before the objects that refer to it. */
  readonly sections: readonly ProgramSection[];
  readonly undeclared: readonly Undeclared[];
}

/** Converts every object in the CIB separately, and groups the results by the title of their program section. */
export function convertObjects(cib: Cib, agentActions: AgentActions) {
  const resources = resourceDeclarations(cib, agentActions);
  const isFenceDevice = (object: ConvertedObject) => isDeclaration(object) && object.kind === "stonithDevice";
  return {
    Fencing: [...resources.filter(isFenceDevice), ...levelDeclarations(cib)],
    "Settings of the cluster": [...propertyDeclarations(cib), ...defaultsDeclarations(cib), ...nodeDeclarations(cib)],
    Resources: resources.filter((object) => !isFenceDevice(object)),
    Tags: tagDeclarations(cib),
    Constraints: constraintDeclarations(cib),
    Alerts: alertDeclarations(cib),
    "Access control": roleDeclarations(cib),
  };
}

/**
 * Converts the CIB to a program's declarations. Postfix, its address and its health check get the inputs that an
 * SmtpStack would give them, so that they can be printed as one component.
 */
export function adoptCib(cib: Cib, agentActions: AgentActions): AdoptedProgram {
  const objects = convertObjects(cib, agentActions);
  const hotStacks = findHotStacks(cib, agentActions);
  const takenIds = hotStacks.flatMap(({ ids }) => ids);
  const coldStacks = findEveryNodeGroups(cib, agentActions, objects.Resources, takenIds);
  const stacksById = indexBy([...hotStacks, ...coldStacks], ({ ids }) => ids);
  const mergeStacks = (converted: readonly ConvertedObject[]): ConvertedObject[] =>
    converted.flatMap((object) => {
      const [stack] = stacksById([object.id]);
      if (!stack) return [object];
      return object.id === stack.anchor ? stack.declarations : [];
    });
  const objectsBySection = {
    ...objects,
    Resources: mergeStacks(objects.Resources),
    Constraints: mergeStacks(objects.Constraints),
  };
  const program = {
    sections: Object.entries(objectsBySection).map(([title, converted]) => ({
      title,
      declarations: converted.filter(isDeclaration),
    })),
    undeclared: Object.values(objectsBySection)
      .flat()
      .filter((object): object is Undeclared => !isDeclaration(object)),
  };
  const withChecksAdjusted = mapDeclarations(program, createHealthCheckAdjuster(allDeclarations(program)));
  return mapDeclarations(withChecksAdjusted, createSmtpStackAdjuster(cib, allDeclarations(withChecksAdjusted)));
}

export function allDeclarations({ sections }: AdoptedProgram): Declaration[] {
  return sections.flatMap(({ declarations }) => declarations);
}

/** Returns a copy of the program with `transform` applied to every declaration. */
export function mapDeclarations(
  { sections, undeclared }: AdoptedProgram,
  transform: (declaration: Declaration) => Declaration,
): AdoptedProgram {
  return {
    sections: sections.map(({ title, declarations }) => ({ title, declarations: declarations.map(transform) })),
    undeclared,
  };
}

/** Returns a copy of the program with only the declarations that pass `isKept`, and with `moreUndeclared` appended. */
export function filterDeclarations(
  { sections, undeclared }: AdoptedProgram,
  isKept: (declaration: Declaration) => boolean,
  moreUndeclared: readonly Undeclared[] = [],
): AdoptedProgram {
  return {
    sections: sections.map(({ title, declarations }) => ({ title, declarations: declarations.filter(isKept) })),
    undeclared: [...undeclared, ...moreUndeclared],
  };
}
