import type { ProviderName } from "../sdk/providerText";

/** What a resource of this package is given, without the connection and its id: plain, as its handlers see it. */
export type Inputs = Readonly<Record<string, unknown>>;

/** An object of the cluster, or settings of it, as a resource of this package declares them. */
export interface Declaration {
  readonly kind: ProviderName;
  /** Its resourceId, and what Pulumi calls it. */
  readonly id: string;
  readonly inputs: Inputs;
  /** What of it is not declared, and why: that stays as it is. */
  readonly left: readonly string[];
}

/** What cannot be declared, and why. */
export interface Undeclared {
  readonly id: string;
  readonly why: string;
  /** What a person knows it by, where it is a part of something else. */
  readonly of?: string;
}

export type Found = Declaration | Undeclared;

/** The declarations among what was found. */
export function isDeclaration(found: Found): found is Declaration {
  return "kind" in found;
}
