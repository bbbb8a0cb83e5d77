/** From a cluster's configuration to what a program declares of it. */
import type { Cib } from "../model/cib";
import { indexBy } from "../model/lookup";
import { constraintsIn } from "./constraints";
import {
  isDeclaration,
  type Declaration,
  type Found,
  type Undeclared,
} from "./declaration";
import { withHealthChecks } from "./healthCheck";
import { hotStacksIn } from "./hotStack";
import type { AgentActions } from "./operations";
import {
  alertDeclarations,
  roleDeclarations,
  tagDeclarations,
} from "./skipped";
import type { Section } from "./program";
import { resourcesIn } from "./resources";
import {
  defaultsDeclarations,
  levelDeclarations,
  nodeDeclarations,
  propertyDeclarations,
} from "./settings";
import { asStacks } from "./stack";

export interface Adopted {
  /** In the order in which a program says it: what others name comes first. */
  readonly sections: readonly Section[];
  readonly undeclared: readonly Undeclared[];
}

/** All that the configuration holds, each object by itself, by what a program calls its section. */
export function objectsIn(cib: Cib, agents: AgentActions) {
  const resources = resourcesIn(cib, agents);
  const isDevice = (one: Found) =>
    isDeclaration(one) && one.kind === "stonithDevice";
  return {
    Fencing: [...resources.filter(isDevice), ...levelDeclarations(cib)],
    "Settings of the cluster": [
      ...propertyDeclarations(cib),
      ...defaultsDeclarations(cib),
      ...nodeDeclarations(cib),
    ],
    Resources: resources.filter((one) => !isDevice(one)),
    Tags: tagDeclarations(cib),
    Constraints: constraintsIn(cib),
    Alerts: alertDeclarations(cib),
    "Access control": roleDeclarations(cib),
  };
}

/** The same as a person would declare it: Postfix with its address as one. */
export function adopted(cib: Cib, agents: AgentActions): Adopted {
  const hotStacksWith = indexBy(hotStacksIn(cib, agents), ({ ids }) => ids);
  const withHot = (found: readonly Found[]): Found[] =>
    found.flatMap((one) => {
      const [stack] = hotStacksWith([one.id]);
      if (!stack) return [one];
      return one.id === stack.clone ? stack.found : [];
    });
  const objects = objectsIn(cib, agents);
  const all = {
    ...objects,
    Resources: withHot(objects.Resources),
    Constraints: withHot(objects.Constraints),
  };
  const separate = {
    sections: Object.entries(all).map(([title, found]) => ({
      title,
      declarations: found.filter(isDeclaration),
    })),
    undeclared: Object.values(all)
      .flat()
      .filter((one): one is Undeclared => !isDeclaration(one)),
  };
  const checked = changing(
    separate,
    withHealthChecks(declarationsOf(separate)),
  );
  return changing(checked, asStacks(declarationsOf(checked)));
}

export function declarationsOf({ sections }: Adopted): Declaration[] {
  return sections.flatMap(({ declarations }) => declarations);
}

/** The same with some of the declarations changed. */
export function changing(
  { sections, undeclared }: Adopted,
  change: (one: Declaration) => Declaration,
): Adopted {
  return {
    sections: sections.map(({ title, declarations }) => ({
      title,
      declarations: declarations.map(change),
    })),
    undeclared,
  };
}

/** The same without some of the declarations. */
export function keeping(
  { sections, undeclared }: Adopted,
  isKept: (one: Declaration) => boolean,
  more: readonly Undeclared[] = [],
): Adopted {
  return {
    sections: sections.map(({ title, declarations }) => ({
      title,
      declarations: declarations.filter(isKept),
    })),
    undeclared: [...undeclared, ...more],
  };
}
