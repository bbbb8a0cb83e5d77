import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "../common/connection";
import type { ProviderName } from "./providerText";
import {
  connectionInput,
  connectionSecrets,
  type ConnectionArgs,
} from "./connection";
import { replacedInOrder } from "./options";
import {
  awaitedInput,
  countInput,
  groupsInput,
  ignoredInput,
  inventoryInput,
  isOfFiles,
  keptInput,
  noteLifetime,
  promiseInput,
  noteAwaited,
  limitsInput,
  memberOrderInput,
  noteDeclared,
  noteLimit,
  noteGroup,
  noteTagged,
  ownInput,
  ownName,
  ownOfType,
  programInput,
  whereaboutsOf,
} from "./collectManifest";
import type { PlacementName } from "./placement";
import { knownId, noteId, type ResourceReference } from "./reference";
import { registrationOf } from "./registration";
import { markSecrets, type Secrets } from "./secrets";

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
  readonly type: Capitalize<ProviderName>;
  /** Its outputs that are no inputs: Pulumi fills those alone that are named. */
  readonly outputs: { readonly [Name in Exclude<keyof Own, keyof Args>]: null };
  /** The input that no two resources of a program may share: the provider is told all of them. */
  readonly exclusive?: (args: Args) => pulumi.Input<string>;
  /** What it is put on from outside: that waits for it, where the program makes both. */
  readonly isOn?: (args: Args) => readonly (ResourceReference | undefined)[];
  /** What it is a name for: what is put on it is put on these. */
  readonly standsFor?: (args: Args) => readonly ResourceReference[];
  /** Whether it may wait for what is put on it. */
  readonly waits?: boolean;
  /** Whether resources may be its members. */
  readonly isGroup?: boolean;
  /** Whether one of them may take in the cluster what another one of the program gives up. */
  readonly trades?: boolean;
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

/** What a class says of itself that others than the class have to know. */
interface ClassFacts {
  /** What is secret in its inputs. */
  readonly secrets: Secrets;
  /** The input that no two resources of a program may share. */
  readonly exclusive: ((inputs: never) => unknown) | undefined;
}

/** The ids of a group's members, as far as they are known at once. */
function membersIn(args: object): (string | undefined)[] {
  const { members } = args as { members?: unknown };
  return Array.isArray(members)
    ? (members as ResourceReference[]).map(knownId)
    : [];
}

/**
 * The resource's URN, for `check`: Pulumi does not pass it to a dynamic provider. It is not stored, because an alias or `pulumi
 * state rename` would make it stale. It is a promise, because an Output would make the resource depend on its parent.
 */
function urnInput(
  token: string,
  name: string,
  parent: pulumi.Resource | undefined,
): Promise<string> {
  return new Promise((resolve) =>
    pulumi.createUrn(name, token, parent).apply(resolve),
  );
}

/** By the end of the type token. */
const classes = new Map<string, ClassFacts>();

/** What the class of a kind of resource says, where it is loaded. */
export function classFacts(type: string): ClassFacts | undefined {
  return classes.get(type);
}

/** What the class of a kind is derived from. */
export function resourceClass<Args extends CommonArgs, Own>({
  type,
  outputs,
  exclusive,
  isOn,
  standsFor,
  waits,
  isGroup,
  trades,
  secrets = () => undefined,
  secretOutputs = () => [],
  prepare = (args) => args,
  refuse,
  beside,
}: ResourceKind<Args, Own>): ResourceClass<Args, Own> {
  classes.set(type, {
    exclusive,
    secrets: (name) =>
      name === "connection" ? connectionSecrets : secrets(name),
  });
  class Declared extends pulumi.CustomResource {
    constructor(
      name: string,
      args: Args,
      options?: pulumi.CustomResourceOptions,
    ) {
      refuse?.(name, args);
      const resourceId = args.resourceId ?? name;
      const connection = connectionInput(args.connection, name);
      const where = whereaboutsOf(connection);
      const named = isOn?.(args).map(knownId);
      const members = isGroup ? membersIn(args) : [];
      noteDeclared(resourceId, type);
      const contents = type === "Clone" ? (named ?? []) : members;
      if (!isOfFiles(type)) noteLifetime(resourceId, contents, options);
      if ("maxDisruption" in args && !isOfFiles(type))
        noteLimit(resourceId, args.maxDisruption, where);
      const { token, told, aliases } = registrationOf(type, (token) => ({
        ...(exclusive
          ? { __program: programInput(resourceId, exclusive(args), where) }
          : {}),
        ...(waits ? { __awaited: awaitedInput(where) } : {}),
        ...(named || isGroup
          ? { __own: ownInput([...(named ?? []), ...members]) }
          : {}),
        ...(named
          ? {
              __inventory: inventoryInput(
                !pulumi.CustomResource.isInstance(options?.parent),
              ),
            }
          : {}),
        ...(trades ? { __own: ownOfType(type) } : {}),
        ...("group" in args && args.group !== undefined
          ? { __groups: groupsInput(), __order: memberOrderInput(args.group) }
          : {}),
        __limits: limitsInput(where),
        __called: ownName(type, name),
        // Pulumi gives the option to who tells it which inputs have changed, and dynamic providers cannot.
        ...(options?.replaceOnChanges?.length
          ? { __replaceOn: JSON.stringify(options.replaceOnChanges) }
          : {}),
        ...ignoredInput(),
        ...promiseInput(),
        __urn: urnInput(token, name, options?.parent),
        ...(isGroup || type === "Clone"
          ? { __kept: keptInput(contents, options) }
          : {}),
        // What is only looked up is not asked about.
        ...((options?.id ?? options?.urn) ? {} : { __count: countInput() }),
      }));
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
      if (isGroup) noteGroup(resourceId);
      const made = this as unknown as { resourceId: object };
      noteId(this, made.resourceId, resourceId);
      beside?.(this as never, name, args, options?.retainOnDelete);
      if (named) noteAwaited(resourceId, named, where);
      if (standsFor)
        noteTagged(resourceId, standsFor(args).map(knownId), where);
    }
  }
  return Declared as unknown as ResourceClass<Args, Own>;
}
