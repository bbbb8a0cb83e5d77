/** Builds the base class of every resource class in the SDK. */
import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "../../common/connection";
import { connectionInput, connectionSecrets, type ConnectionArgs } from "./connection";
import { declareResource } from "./collectManifest";
import { declarePart } from "./componentParts";
import type { PlacementName } from "./placementArgs";
import { knownId, recordDeclaredId, type ResourceReference } from "./reference";
import { buildRegistration, handlersNameOf } from "./registration";
import { markSecrets, type Secrets } from "./secrets";
import type { Traits } from "../../pacemaker/model/traits";
import { describeResource } from "../manifest/manifest";

/** The inputs that every resource class accepts. */
interface CommonArgs {
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  resourceId?: pulumi.Input<string> | undefined;
}

/** The outputs that every resource has, even if the corresponding input was omitted. */
export interface CommonOutputs {
  connection: Connection;
  resourceId: string;
}

/** The outputs that every resource has that can be a member of a group. */
export interface MemberOutputs extends CommonOutputs {
  monitorInterval: string;
}

/** The outputs of a resource: one for each input, and those in `Own`, which are not inputs or always have a value. */
export type ResourceOutputs<Args, Own> = {
  readonly [Name in keyof Args as Exclude<Name, keyof Own | PlacementName>]-?: pulumi.Output<pulumi.Unwrap<Args[Name]>>;
} & { readonly [Name in keyof Own]-?: pulumi.Output<Own[Name]> };

/** The constructor of a resource whose inputs are also available as outputs. */
export interface ResourceClass<Args, Own> extends Pick<typeof pulumi.CustomResource, "isInstance"> {
  new (
    name: string,
    args: Args,
    options?: pulumi.CustomResourceOptions,
  ): pulumi.CustomResource & ResourceOutputs<Args, Own>;
}

/** The description of a resource class that `resourceClass` takes. */
interface ResourceClassDefinition<Args, Own> {
  /** The last part of the type token. The provider's handlers have the same name with a lowercase first letter. */
  readonly type: string;
  /** How its resources relate to others. Its resource type in resources/ has the same traits. */
  readonly traits: Traits;
  /** The outputs that are not inputs. Pulumi resolves only the outputs that are named at registration. */
  readonly outputs: { readonly [Name in Exclude<keyof Own, keyof Args>]: null };

  /** Which inputs are secret, in addition to the credentials in the connection. */
  readonly secrets?: Secrets;
  /** Returns the names of the outputs that are secret as a whole. */
  readonly secretOutputs?: (args: Args) => readonly string[];
  /** Converts the arguments to the provider's inputs, for example by replacing resource references with ids. */
  readonly prepare?: (args: Args) => Args;
  /**
   * Validates the arguments before the resource is registered. Pulumi creates a registered resource even if the program
   * throws right afterwards.
   *
   * @throws Error if the arguments are invalid.
   */
  readonly validateArgs?: (name: string, args: Args) => void;
  /** Creates the child resources that the arguments imply, such as the constraints for `prefers`. */
  readonly createChildren?: (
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

/** Returns the base class for a resource class. Its constructor adds the resource to the manifest and registers it. */
export function resourceClass<Args extends CommonArgs, Own>({
  type,
  outputs,
  traits,
  secrets = () => undefined,
  secretOutputs = () => [],
  prepare = (args) => args,
  validateArgs,
  createChildren,
}: ResourceClassDefinition<Args, Own>): ResourceClass<Args, Own> {
  const facts: ClassFacts = {
    traits,
    secrets: (name) => secrets(name) ?? (name === "connection" ? connectionSecrets : undefined),
  };
  class BaseResource extends pulumi.CustomResource {
    static readonly [factsKey] = facts;

    constructor(name: string, args: Args, options?: pulumi.CustomResourceOptions) {
      validateArgs?.(name, args);
      const resourceId = args.resourceId ?? name;
      const connection = connectionInput(args.connection, name);
      const declaration = {
        ...describeResource({ name: type, traits }, { ...(args as object), resourceId }, (reference) =>
          knownId(reference as ResourceReference | undefined),
        ),
        isProtected: options?.protect === true,
        isRetained: Boolean(options?.retainOnDelete || options?.id || options?.urn),
      };
      const isMember = "group" in args && args.group !== undefined;
      const inputs = prepare(args);
      const own: { connection?: unknown } = {};
      const outputConnection = (): unknown => own.connection;
      const { token, hiddenInputs, aliases } = buildRegistration(type, (token) =>
        declareResource(declaration, { name, token, connection, inputs, isMember, outputConnection, options }),
      );
      const part = { name, token, type: handlersNameOf(type), traits, hiddenInputs, options };
      super(
        token,
        name,
        {
          ...markSecrets(inputs, secrets),
          connection,
          resourceId,
          ...Object.fromEntries(Object.keys(outputs).map((output) => [output, undefined])),
          ...hiddenInputs,
          ...declarePart({ ...part, inputs: { ...inputs, connection, resourceId } }),
        },
        buildResourceOptions(options, aliases, secretOutputs(args)),
      );

      const outputsOfThis = this as unknown as { resourceId: object; connection: object };
      own.connection = outputsOfThis.connection;
      recordDeclaredId(this, outputsOfThis.resourceId, resourceId);
      createChildren?.(this as never, name, args, options?.retainOnDelete);
    }
  }
  return BaseResource as unknown as ResourceClass<Args, Own>;
}

/**
 * Returns the user's options with `deleteBeforeReplace`, and with the given aliases and secret outputs added. Ids are
 * unique in a CIB, so the old object must be deleted first. Setting the flag in `diff` is not enough, because Pulumi
 * ignores that for a forced replacement (`--replace`, `pulumi state taint`).
 */
function buildResourceOptions(
  options: pulumi.CustomResourceOptions | undefined,
  aliases: readonly pulumi.Alias[] = [],
  secretOutputs: readonly string[] = [],
): pulumi.CustomResourceOptions {
  return {
    ...options,
    deleteBeforeReplace: true,
    ...(secretOutputs.length > 0
      ? { additionalSecretOutputs: [...(options?.additionalSecretOutputs ?? []), ...secretOutputs] }
      : {}),
    ...(aliases.length > 0 ? { aliases: [...(options?.aliases ?? []), ...aliases] } : {}),
  };
}
