/** The contract between the generic code and the service that the cluster keeps available. mail/service/index.ts fulfils it. */
import type { Cib, Primitive } from "../../pacemaker/model/cib";

/**
 * A `Deployment` has one. The files named hooks.ts in engine/, resources/ and machines/ each add the member that their
 * floor calls, because those members need types that this file must not import.
 */
export interface Service {
  readonly stacks: StackFinder;
}

/** A service with the floating addresses at which it is reached. */
export interface Stack {
  readonly service: Primitive;
  /** The address resources in the service's group or, in hot standby, those that follow its clone. Never empty. */
  readonly addresses: readonly Primitive[];
}

/** Recognizes the service in a CIB. A reader is a word that names who reads a set of files, and that marks store. */
export interface StackFinder {
  /** Returns the ids of all members of each stack whose service or address is among the given primitives. */
  findMembers(cib: Cib, ids: readonly string[]): string[];
  readersOfFiles(service: string | undefined, paths: readonly string[], activate?: readonly string[]): string[];
  findReaders(cib: Cib, readers: readonly string[]): Primitive[];
  findReadingStacks(cib: Cib, readers: readonly string[]): Stack[];
}
