/**
 * Whether Pacemaker finds a node for every service of a program, once the tickets are granted. The scheduler places one
 * resource after the other and never goes back, so this accepts fewer programs than have a solution.
 */
import { dependenciesIn, serviceNamed, type Colocation, type Constraint, type Program } from "./program";

/** One service's mandatory colocation with another. */
interface Link {
  readonly dependent: string;
  readonly target: string;
  readonly constraint: Colocation;
}

export function isPlaceable(program: Program, nodes: readonly string[]): boolean {
  const subjects = program.constraints.flatMap(subjectsOf);
  if (new Set(subjects).size < subjects.length) return false;
  const links = linksOf(program);
  // Two targets of one service may be placed so that it has no node left.
  if (new Set(links.map(({ dependent }) => dependent)).size < links.length) return false;
  const followers = (name: string): string[] => [
    name,
    ...links.filter((one) => one.target === name && !isApart(one)).flatMap(({ dependent }) => followers(dependent)),
  ];
  const freeNodes = (name: string): number =>
    nodes.filter((node) => followers(name).every((one) => !isBanned(program, one, node))).length;
  const isClone = (name: string): boolean => serviceNamed(program, name).clone !== undefined;
  return (
    program.services.every(({ name }) => freeNodes(name) > 0) &&
    links.every((link) => {
      const { dependent, target, constraint } = link;
      if (!isApart(link)) return !isClone(dependent) || followers(dependent).length === 1;
      return (
        freeNodes(dependent) > 1 && !isClone(dependent) && (!isClone(target) || constraint.withRole === "Promoted")
      );
    })
  );
}

const isApart = ({ constraint }: Link): boolean => constraint.score === "-INFINITY";

const isBanned = (program: Program, name: string, node: string): boolean =>
  program.constraints.some(
    (one) =>
      one.kind === "location" && one.score === "-INFINITY" && one.services.includes(name) && one.nodes.includes(node),
  );

function linksOf({ constraints }: Program): Link[] {
  return constraints.flatMap((constraint) =>
    constraint.kind === "colocation" && constraint.score.endsWith("INFINITY")
      ? constraint.services.flatMap((dependent) =>
          dependenciesIn(constraint, dependent).map((target) => ({ dependent, target, constraint })),
        )
      : [],
  );
}

/** The subjects of a constraint. No two constraints of a program share a subject, because duplicates are refused. */
function subjectsOf(one: Constraint): string[] {
  return one.services.flatMap((name) => {
    const others =
      one.kind === "location"
        ? [one.rule ?? one.nodes.join()]
        : one.kind === "ticket"
          ? [one.ticket]
          : dependenciesIn(one, name);
    return others.map((other) => `${one.kind} ${name} ${other}`);
  });
}
