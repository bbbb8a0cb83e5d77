/** What people do with two stacks and two clusters, as data that fast-check draws and shrinks. */
import fc from "fast-check";
import { kinds, type Content, type Kind, type PartName } from "./program";

/** A part of the program, or the resources of one kind. */
export type Selection = PartName | Kind;

export interface Flags {
  readonly skipPreview: boolean;
  readonly isParallel: boolean;
  readonly target: Selection | null;
}

interface OfPart {
  readonly stack: number;
  readonly part: PartName;
}

/** A change of a program, of a state or of a stack's name. */
export type Edit = OfPart &
  (
    | { readonly do: "nothing" }
    | { readonly do: "declare"; readonly content: Content }
    | { readonly do: "toggle" | "vary"; readonly kind: Kind }
    | { readonly do: "change id" }
    | { readonly do: "copy the other program"; readonly adopts: boolean }
    | { readonly do: "rename"; readonly hasAlias: boolean }
    | { readonly do: "connect"; readonly site: number }
    | { readonly do: "renumber"; readonly keepsFormer: boolean }
    | { readonly do: "rotate key" }
    | { readonly do: "stack rename"; readonly name: string }
    | { readonly do: "stack rm" }
    | { readonly do: "state move" }
    | { readonly do: "state delete"; readonly selection: Selection }
    | { readonly do: "hand over"; readonly selection: Selection }
    | { readonly do: "make by hand"; readonly kinds: readonly Kind[] }
    | { readonly do: "switch power"; readonly site: number }
  );

/** An edit, and the command that its stack then runs. */
export interface Step {
  readonly edit: Edit;
  readonly command: "up" | "destroy" | "refresh" | null;
  readonly flags: Flags;
}

export interface Story {
  /** What an operator has made in the first cluster at the start. */
  readonly byHand: readonly Kind[];
  /** What the first stack then deploys on the first cluster. */
  readonly first: Content;
  /** Whether the second cluster then starts as a copy of the first one's disks. */
  readonly isCopy: boolean;
  /** Whether the first stack then deploys the same on the second cluster. */
  readonly usesBoth: boolean;
  /** Whether the second stack then runs the first one's program for the first cluster. */
  readonly isShared: boolean;
  readonly steps: readonly Step[];
}

export const stackNames = ["mail/prod", "mail/test", "mail/live", "web/prod"];

const sometimes = fc.nat(3).map((number) => number === 3);
const someKinds = fc.oneof(fc.subarray([...kinds]), fc.subarray([...kinds], { minLength: 4 }));
const content: fc.Arbitrary<Content> = fc.record({
  kinds: someKinds,
  varied: fc.subarray([...kinds], { maxLength: 2 }),
  addressId: sometimes.map((isOther) => (isOther ? "vip" : "ip")),
  adopts: fc.boolean(),
});
const kind = fc.constantFrom(...kinds);
const part = fc.constantFrom<PartName>("main", "extra");
const selection = fc.oneof(part, kind);
const site = fc.nat(1);

function edit(weight: number, name: Edit["do"], fields: Record<string, fc.Arbitrary<unknown>> = {}) {
  const mostlyMain = sometimes.map((isExtra) => (isExtra ? "extra" : "main"));
  const arbitrary = fc.record({ do: fc.constant(name), stack: fc.nat(1), part: mostlyMain, ...fields });
  return { weight, arbitrary: arbitrary as fc.Arbitrary<Edit> };
}

const step: fc.Arbitrary<Step> = fc.record({
  edit: fc.oneof(
    { withCrossShrink: true },
    edit(2, "nothing"),
    edit(4, "declare", { content }),
    edit(3, "toggle", { kind }),
    edit(3, "vary", { kind }),
    edit(1, "change id"),
    edit(5, "copy the other program", { adopts: fc.boolean() }),
    edit(3, "rename", { hasAlias: fc.boolean() }),
    edit(3, "connect", { site }),
    edit(2, "renumber", { keepsFormer: fc.boolean() }),
    edit(1, "rotate key"),
    edit(2, "stack rename", { name: fc.constantFrom(...stackNames) }),
    edit(1, "stack rm"),
    edit(2, "state move"),
    edit(1, "state delete", { selection }),
    edit(4, "hand over", { selection: fc.oneof(fc.constant("main"), selection) }),
    edit(3, "make by hand", { kinds: someKinds }),
    edit(2, "switch power", { site }),
  ),
  command: fc.constantFrom(null, "up", "up", "up", "up", "up", "up", "destroy", "destroy", "refresh"),
  flags: fc.record({
    skipPreview: fc.boolean(),
    isParallel: fc.boolean(),
    target: fc.oneof({ withCrossShrink: true }, { weight: 4, arbitrary: fc.constant(null) }, selection),
  }),
});

export const story: fc.Arbitrary<Story> = fc.record({
  byHand: fc.oneof({ withCrossShrink: true }, { weight: 3, arbitrary: fc.constant([]) }, someKinds),
  first: content,
  isCopy: fc.boolean(),
  usesBoth: fc.boolean(),
  isShared: fc.boolean(),
  steps: fc.array(step, { maxLength: 12, size: "max" }),
});
