import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "../common/connection";
import {
  connectionInput,
  connectionSecrets,
  type ConnectionArgs,
} from "./connection";
import { replacedInOrder } from "./options";
import { declareResource } from "./collectManifest";
import type { PlacementName } from "./placement";
import { knownId, noteId, type ResourceReference } from "./reference";
import { registrationOf } from "./registration";
import { markSecrets, type Secrets } from "./secrets";
import type { Traits } from "../manifest/traits";
import { describeResource } from "../manifest/manifest";

/** What every resource takes to be reached. */
interface CommonArgs {
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  resourceId?: pulumi.Input<string> | undefined;
}

/** What every resource has, whether it was given or not. */
export interface CommonOutputs {
  connection: Connection;
  resourceId: string;
}

/** The same of what may be a group's member. */
export interface MemberOutputs extends CommonOutputs {
  monitorInterval: string;
}

/** What a resource shows: each of its inputs, and `Own`, which are no inputs, or are always there. */
export type ResourceOutputs<Args, Own> = {
  readonly [
    Name in keyof Args as Exclude<Name, keyof Own | PlacementName>
  ]-?: pulumi.Output<pulumi.Unwrap<Args[Name]>>;
} & { readonly [Name in keyof Own]-?: pulumi.Output<Own[Name]> };

/** The class of a resource, with its inputs as outputs. */
export interface ResourceClass<Args, Own> extends Pick<
  typeof pulumi.CustomResource,
  "isInstance"
> {
  new (
    name: string,
    args: Args,
    options?: pulumi.CustomResourceOptions,
  ): pulumi.CustomResource & ResourceOutputs<Args, Own>;
}

/** What a class says of itself. */
interface ResourceKind<Args, Own> {
  /** The end of its type token. Its handlers have the same name, with a small letter. */
  readonly type: string;
  /** How its resources relate to others. Its resource type in resources/ has the same traits. */
  readonly traits: Traits;
  /** Its outputs that are no inputs: Pulumi fills those alone that are named. */
  readonly outputs: { readonly [Name in Exclude<keyof Own, keyof Args>]: null };

  /** What is secret in its inputs, beside what is in every connection. */
  readonly secrets?: Secrets;
  /** The outputs that are secret as a whole. */
  readonly secretOutputs?: (args: Args) => readonly string[];
  /** Leaves out what the class itself makes something of. */
  readonly prepare?: (args: Args) => Args;
  /**
   * Looks at the inputs before anything is declared: what is declared once, Pulumi makes, though the program ends there.
   *
   * @throws Error where they cannot be.
   */
  readonly refuse?: (name: string, args: Args) => void;
  /** Makes what the inputs say of other objects, below it. */
  readonly beside?: (
    resource: pulumi.CustomResource & ResourceOutputs<object, CommonOutputs>,
    name: string,
    args: Args,
    retainOnDelete: boolean | undefined,
  ) => void;
}

/** What the plugin and the schema generator need to know about a class. */
interface ClassFacts {
  readonly traits: Traits;
  /** Which of its inputs are secret. */ readonly secrets: Secrets;
}

const factsKey = Symbol("class facts");

/** Returns the facts of a class that `resourceClass` has made, and undefined for any other value. */
export function classFacts(value: unknown): ClassFacts | undefined {
  return (value as { [factsKey]?: ClassFacts } | undefined)?.[factsKey];
}

/** What the class of a kind is derived from. */
export function resourceClass<Args extends CommonArgs, Own>({
  type,
  outputs,
  traits,
  secrets = () => undefined,
  secretOutputs = () => [],
  prepare = (args) => args,
  refuse,
  beside,
}: ResourceKind<Args, Own>): ResourceClass<Args, Own> {
  const facts: ClassFacts = {
    traits,
    secrets: (name) =>
      name === "connection" ? connectionSecrets : secrets(name),
  };
  class Declared extends pulumi.CustomResource {
    static readonly [factsKey] = facts;

    constructor(
      name: string,
      args: Args,
      options?: pulumi.CustomResourceOptions,
    ) {
      refuse?.(name, args);
      const resourceId = args.resourceId ?? name;
      const connection = connectionInput(args.connection, name);
      const declaration = {
        ...describeResource(
          { name: type, traits },
          { ...(args as object), resourceId },
          (reference) => knownId(reference as ResourceReference | undefined),
        ),
        isProtected: options?.protect === true,
        isRetained: Boolean(
          options?.retainOnDelete || options?.id || options?.urn,
        ),
      };
      const isMember = "group" in args && args.group !== undefined;
      const { token, told, aliases } = registrationOf(type, (token) =>
        declareResource(declaration, {
          name,
          token,
          connection,
          isMember,
          options,
        }),
      );
      super(
        token,
        name,
        {
          ...markSecrets(prepare(args), secrets),
          connection,
          resourceId,
          ...Object.fromEntries(
            Object.keys(outputs).map((output) => [output, undefined]),
          ),
          ...told,
        },
        replacedInOrder(options, aliases, secretOutputs(args)),
      );

      const made = this as unknown as { resourceId: object };
      noteId(this, made.resourceId, resourceId);
      beside?.(this as never, name, args, options?.retainOnDelete);
    }
  }
  return Declared as unknown as ResourceClass<Args, Own>;
}
