/** Converts properties and errors between Pulumi's conventions and ours. */
import { PacemakerError, errorMessage, type ErrorKind } from "../../common/errors";
import type { Properties } from "../manifest/inputs";
import type { CheckFailure } from "./schema";

/** Returns a copy without the inputs that only Pulumi or `check` reads. `__after` exists only to carry dependencies. */
export function withoutHiddenInputs(properties: Properties): Properties {
  const visible = { ...properties };
  for (const name of ["__provider", "__after", "__manifest", "__resource", "__component"]) delete visible[name];
  return visible;
}

/** Drops undefined values. Pulumi cannot serialize them, and would fail after the cluster has been changed. */
export function toJson(properties: object): Properties {
  return JSON.parse(JSON.stringify(properties)) as Properties;
}

/** Whether the error carries a state that Pulumi must store. */
export const isPartialError = (error: unknown): boolean => error instanceof Error && "reasons" in error;

/** Wraps a handler so that Pulumi prints only the message of an error, and no stack trace. */
export function atBoundary<Arguments extends unknown[], Result>(
  handler: (...values: Arguments) => Promise<Result>,
): (...values: Arguments) => Promise<Result> {
  return async (...values) => {
    try {
      return await handler(...values);
    } catch (error) {
      if (isPartialError(error)) throw error;
      throw Object.assign(errorWithoutStack(messageOf(error)), fieldsOf(error));
    }
  };
}

/** Clears `property`, because Pulumi would print that input's value, which may be a secret. The reason names the input. */
export function toCheckFailure({ reason }: CheckFailure): CheckFailure {
  return { property: "", reason: withKind("validation", reason) };
}

function withKind(kind: ErrorKind, message: string): string {
  return ["[", kind, "] ", message].join("");
}

/** Returns the error's message with its kind in front. Only the text reaches the user, or a program that runs Pulumi. */
export function messageOf(error: unknown): string {
  if (error instanceof PacemakerError) return withKind(error.kind, error.message);
  return errorMessage(error);
}

/** The fields of an error that direct callers of the handlers, such as tests, can rely on. */
function fieldsOf(error: unknown): { kind?: ErrorKind; host?: string } {
  if (!(error instanceof PacemakerError)) return {};
  const { kind, host } = error;
  return host === undefined ? { kind } : { kind, host };
}

export function errorWithoutStack(message: string): Error {
  const error = new Error(message);
  error.name = "";
  error.stack = "";
  return error;
}
