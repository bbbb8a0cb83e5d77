/** What all forms of `queues` print in the same way. */
import type { UnknownQueue } from "../../mail/queues/queues";
import type { Output } from "../command";

export interface QueuesOptions {
  readonly instance: string;
  readonly json: boolean;
}

export function unknownToJson(unknown: readonly UnknownQueue[]): { host: string; node?: string; reason: string }[] {
  return unknown.map(({ address, node, error }) => ({
    host: address,
    ...(node === undefined ? {} : { node }),
    reason: error.message,
  }));
}

/** Prints why each of these hosts could not be asked, and returns the exit code. */
export function reportUnknown(unknown: readonly UnknownQueue[], err: Output["err"]): number {
  for (const { error } of unknown) err(`\n${error.kind}: ${error.message}\n`);
  return unknown.length > 0 ? 1 : 0;
}

export const countMessages = (count: number): string => `${count} ${count === 1 ? "message" : "messages"}`;
