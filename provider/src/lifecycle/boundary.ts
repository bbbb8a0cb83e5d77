/** What lies between Pulumi's calls and the handlers: its properties, its rules for errors, and its messages. */
import { allSaid, nameResource } from "../common/reporter";
import { noteUrn, urnOf } from "../pulumi/engine";
import { PacemakerError, type ErrorKind } from "../common/errors";
import type { CheckFailure } from "./schema";

/** A bag of properties as Pulumi hands it over. */
export type Properties = Record<string, unknown>;

/** The functions that the dynamic provider process calls, with Pulumi's rules for each. */
export interface Handlers {
  check(
    olds: Properties,
    news: Properties,
  ): Promise<{ inputs: Properties; failures: CheckFailure[] }>;
  diff(
    id: string,
    olds: Properties,
    news: Properties,
  ): Promise<{
    changes: boolean;
    replaces: string[];
    deleteBeforeReplace: boolean;
  }>;
  create(inputs: Properties): Promise<{ id: string; outs: Properties }>;
  read(
    id: string,
    props: Properties,
  ): Promise<{ id?: string; props?: Properties; inputs?: Properties }>;
  update(
    id: string,
    olds: Properties,
    news: Properties,
  ): Promise<{ outs: Properties }>;
  delete(id: string, props: Properties): Promise<void>;
}

/** The resource's URN. It is read from the gRPC request if possible, and otherwise from the `__urn` input that `check` receives. */
export function declaredUrn(properties: Properties): string | undefined {
  const { __urn } = properties;
  return urnOf(properties) ?? (typeof __urn === "string" ? __urn : undefined);
}

/** What a handler says stands under its resource, and has arrived when the handler answers. */
export function told(all: Handlers): Handlers {
  const each = Object.entries(all).map(([name, handler]) => [
    name,
    async (...values: unknown[]) => {
      // Each is given the properties that it is about last.
      const properties = values.at(-1) as Properties;
      const { resourceId } = properties;
      const urn = declaredUrn(properties);
      if (urn !== undefined && typeof resourceId === "string")
        nameResource(resourceId, urn);
      try {
        return await (handler as (...values: unknown[]) => Promise<unknown>)(
          ...values,
        );
      } finally {
        await allSaid();
      }
    },
  ]);
  return Object.fromEntries(each) as Handlers;
}

export function withoutProvider(properties: Properties): Properties {
  const rest = { ...properties };
  delete rest.__provider;
  // It tells Pulumi alone what comes first.
  delete rest.__after;
  delete rest.__count;
  const urn = urnOf(properties);
  if (urn !== undefined) noteUrn(rest, urn);
  return rest;
}

/** JSON only: an undefined value would fail after the work is done. */
export function plain(properties: object): Properties {
  return JSON.parse(JSON.stringify(properties)) as Properties;
}

/** Pulumi keeps a resource whose create or update throws this shape: marked, and updated by the next run. */
export function partial(
  id: string,
  properties: object,
  message: string,
): Error {
  return Object.assign(quiet(message), {
    id,
    properties: plain(properties),
    reasons: [message],
  });
}

/** Errors reach the person as words: Pulumi would print a stack. */
export function atBoundary<Arguments extends unknown[], Result>(
  handler: (...values: Arguments) => Promise<Result>,
): (...values: Arguments) => Promise<Result> {
  return async (...values) => {
    try {
      return await handler(...values);
    } catch (error) {
      if (error instanceof Error && "reasons" in error) throw error;
      throw Object.assign(quiet(messageOf(error)), kindOf(error));
    }
  };
}

/** A mistake as Pulumi is told of it: where it is given the property, it prints the value, which may be a secret. The reason names it. */
export function marked({ reason }: CheckFailure): CheckFailure {
  return { property: "", reason: withKind("validation", reason) };
}

function withKind(kind: ErrorKind, message: string): string {
  return ["[", kind, "] ", message].join("");
}

/** Only the text comes through to a person, or to a program that runs the CLI: so the kind is part of it. */
export function messageOf(error: unknown): string {
  if (error instanceof PacemakerError)
    return withKind(error.kind, error.message);
  return error instanceof Error ? error.message : String(error);
}

/** What a test or another program that calls the handlers can rely on. */
function kindOf(error: unknown): { kind?: ErrorKind; host?: string } {
  if (!(error instanceof PacemakerError)) return {};
  const { kind, host } = error;
  return host === undefined ? { kind } : { kind, host };
}

export function quiet(message: string): Error {
  const error = new Error(message);
  error.name = "";
  error.stack = "";
  return error;
}
