/** A small model of Pulumi's engine, which calls the real handlers. */
import type { OpenHost } from "../../../provider/src/pacemaker/nodes/nodeSet";
import { haveCommonHost, type Connection } from "../../../provider/src/common/connection";
import { createHandlers, type Handlers } from "../../../provider/src/engine/handlers/handlers";
import { encodeManifest, excerptFor } from "../../../provider/src/engine/manifest/codec";
import type { Properties } from "../../../provider/src/engine/manifest/inputs";
import { buildManifest, describeResource } from "../../../provider/src/engine/manifest/manifest";
import { resourceTypes, service } from "../../../provider/src/registry";
import { providerText } from "../../../provider/src/engine/sdk/providerText";
import { Deployment } from "../../../provider/src/engine/lifecycle/deployment";
import { kinds, type Declared, type Place } from "./program";

/** A resource in a stack's state. */
export interface Stored extends Omit<Declared, "inputs" | "aliases"> {
  readonly inputs: Properties;
  readonly outputs: Properties;
  /** Whether its last create or update has failed. Pulumi then updates it even without a difference. */
  readonly isPartial: boolean;
  /** The name that the stack had when it last deployed the resource. The handlers do not see it. */
  readonly deployedAs: string;
}

export interface Stack {
  /** PROJECT/STACK. */
  name: string;
  state: Stored[];
}

export interface RunOptions {
  readonly skipPreview?: boolean;
  /** Whether independent steps run at the same time. */
  readonly isParallel?: boolean;
  /** Selects the resources for `--target`. */
  readonly target?: ((resource: Pick<Declared, "part" | "kind">) => boolean) | undefined;
}

interface Surroundings {
  readonly openHost: OpenHost;
  /** The stack's `pacemaker:connection`. */
  readonly configured: Connection;
}

/** One command of the CLI. It changes the state of its stack, and starts no further step after an error. */
export class Command {
  readonly errors: string[] = [];
  /** The objects of the resources whose create, update or delete was called. */
  readonly addressed: Place[] = [];
  /** The resources that a refresh has read. */
  readonly refreshed: Stored[] = [];
  /** The declarations that were created, updated or found unchanged. */
  readonly deployed: Declared[] = [];

  constructor(
    private readonly stack: Stack,
    private readonly surroundings: Surroundings,
    private readonly options: RunOptions,
  ) {}

  async up(program: readonly Declared[]): Promise<void> {
    const { skipPreview = false, target = () => true } = this.options;
    const targets = [...program, ...this.stack.state].filter(target);
    if (this.options.target && targets.length === 0) return;
    for (const isPreview of skipPreview ? [false] : [true, false]) {
      const deployment = this.startProvider("up", targets, isPreview);
      await this.inOrder(
        program,
        (one, other) => one.dependencies.includes(other.name),
        async (declared) => {
          if (target(declared)) await this.register(deployment, declared, program, isPreview);
        },
      );
      const declaredNames = program.flatMap(({ name, aliases }) => [name, ...aliases]);
      const removed = this.stack.state.filter((one) => target(one) && !declaredNames.includes(one.name));
      if (!isPreview) await this.deleteAll(deployment, removed);
    }
  }

  async refresh(): Promise<void> {
    const deployment = this.startProvider("refresh", []);
    // A refresh continues after an error.
    await Promise.all(
      this.stack.state.map((stored) =>
        this.attempt(async () => {
          const { outputs, type } = stored;
          const { props, inputs } = await this.handlers(deployment, stored).read(idOf(stored), wire(outputs));
          this.store(stored, props && { ...stored, outputs: wire(props, type), inputs: wire(inputs!, type) });
          this.refreshed.push(stored);
        }),
      ),
    );
  }

  /** Targets include their dependents, as with `--target-dependents`. */
  async destroy(): Promise<void> {
    const targets = withDependents(this.stack.state, this.options.target ?? (() => true));
    await this.deleteAll(this.startProvider("destroy", targets), targets);
  }

  private startProvider(verb: string, targets: readonly Named[], isPreview = false): Deployment {
    const { skipPreview, target } = this.options;
    const args = [
      verb,
      "--yes",
      ...(skipPreview ? ["--skip-preview"] : []),
      ...(target ? targets.flatMap((one) => ["--target", this.urnOf(one)]) : []),
    ];
    const { openHost, configured } = this.surroundings;
    return new Deployment({
      transport: {
        openHost,
        presentedKey: () => Promise.reject(new Error("the test has no host keys")),
        readInSessions: () => undefined,
      },
      resourceTypes,
      service,
      engine: {
        cliArguments: () => args,
        isUpdating: () => verb === "up" && !isPreview,
        urnOf: () => undefined,
        configuredConnection: async () => configured,
        log: async () => undefined,
      },
    });
  }

  private async register(
    deployment: Deployment,
    declared: Declared,
    program: readonly Declared[],
    isPreview: boolean,
  ): Promise<void> {
    const { type, name, aliases, dependencies } = declared;
    const find = (wanted: string): Stored | undefined => this.stack.state.find((one) => one.name === wanted);
    const handlers = this.handlers(deployment, declared);
    const check = async (olds: Properties): Promise<Properties> => {
      const { inputs, failures } = await handlers.check(wire(olds), this.inputsOf(declared, program));
      if (failures.length > 0) throw new Error(failures.map(({ reason }) => reason).join("\n"));
      return wire(inputs, type);
    };
    const isSkipped = (other: Declared): boolean =>
      this.options.target?.(other) === false && ![other.name, ...other.aliases].some(find);
    if (program.some((other) => dependencies.includes(other.name) && isSkipped(other)))
      throw new Error(`${name} depends on a resource that is not among the targets`);

    let old = [name, ...aliases].map(find).find(Boolean);
    let inputs = await check(old?.inputs ?? {});
    const diff = old && (await handlers.diff(idOf(old), wire(old.outputs), wire(inputs)));
    const isReplaced = diff !== undefined && diff.replaces.length > 0;
    if (isReplaced) inputs = await check({});
    if (isPreview || this.errors.length > 0) return;
    if (old && isReplaced) {
      await this.delete(deployment, old);
      old = undefined;
    }

    const stored = { ...declared, inputs, isPartial: false, deployedAs: this.stack.name };
    const places = [...(old?.places ?? []), ...declared.places];
    const isChanged = !old || diff?.changes || old.isPartial;
    if (isChanged) this.addressed.push(...places);
    try {
      const { outs } = !old
        ? await handlers.create(wire(inputs))
        : isChanged
          ? await handlers.update(idOf(old), wire(old.outputs), wire(inputs))
          : { outs: old.outputs };
      this.store(old, { ...stored, outputs: wire(outs, type) });
      this.deployed.push(declared);
    } catch (error) {
      const { properties } = error as { properties?: Properties };
      const before = old && { inputs: old.inputs, deployedAs: old.deployedAs };
      if (properties) this.store(old, { ...stored, ...before, places, outputs: wire(properties), isPartial: true });
      throw error;
    }
  }

  /** Adds the hidden inputs, as engine/sdk/collectManifest.ts does. Without `resourceCount`, a preview makes no dry run. */
  private inputsOf(declared: Declared, program: readonly Declared[]): Properties {
    const describe = ({ type, inputs }: Declared) => describeResource(resourceTypes.get(type)!, inputs);
    const local = program.filter(({ inputs }) => haveCommonHost(inputs.connection, declared.inputs.connection));
    const manifest = buildManifest(local.map(describe), program.map(describe));
    const excerpt = excerptFor(manifest, describe(declared), {
      isMember: "group" in declared.inputs,
      withAllIds: true,
    });
    const hidden = {
      __manifest: encodeManifest(excerpt),
      __resource: { displayName: `"${declared.name}"`, urn: this.urnOf(declared) },
      ...(declared.kind === "group" && { __kept: { retained: [], protected: [] } }),
    };
    return wire({ ...declared.inputs, ...hidden }, declared.type);
  }

  private deleteAll(deployment: Deployment, resources: readonly Stored[]): Promise<void> {
    // The kinds are in the order of their dependencies.
    const reversed = [...resources].sort((a, b) => kinds.indexOf(b.kind) - kinds.indexOf(a.kind));
    return this.inOrder(
      reversed,
      (one, other) => other.dependencies.includes(one.name),
      (stored) => this.delete(deployment, stored),
    );
  }

  private async delete(deployment: Deployment, stored: Stored): Promise<void> {
    this.addressed.push(...stored.places);
    await this.handlers(deployment, stored).delete(idOf(stored), wire(stored.outputs));
    this.store(stored, undefined);
  }

  private async inOrder<Item>(
    items: readonly Item[],
    waitsFor: (item: Item, earlier: Item) => boolean,
    step: (item: Item) => Promise<void>,
  ): Promise<void> {
    const steps: Promise<void>[] = [];
    for (const item of items) {
      const earlier = steps.filter((_, index) => !this.options.isParallel || waitsFor(item, items[index]!));
      steps.push(
        Promise.all(earlier).then(() => (this.errors.length > 0 ? undefined : this.attempt(() => step(item)))),
      );
    }
    await Promise.all(steps);
  }

  private attempt(step: () => Promise<void>): Promise<void> {
    return step().catch((error: Error) => void this.errors.push(error.message));
  }

  /** Replaces, adds or removes a resource of the state. The dependents of a resource follow its alias. */
  private store(old: Stored | undefined, next: Stored | undefined): void {
    const { stack } = this;
    stack.state = [...stack.state.filter(({ name }) => name !== old?.name), ...(next ? [next] : [])];
    if (!old || !next || old.name === next.name) return;
    const renamed = (name: string): string => (name === old.name ? next.name : name);
    stack.state = stack.state.map((one) => ({ ...one, dependencies: one.dependencies.map(renamed) }));
  }

  private handlers(deployment: Deployment, resource: Named): Handlers {
    return createHandlers(deployment, resourceTypes.get(resource.type)!, this.urnOf(resource));
  }

  private urnOf({ type, name }: Named): string {
    const [project, stack] = this.stack.name.split("/");
    const token = `pulumi-nodejs:dynamic/pacemaker:${type[0]!.toUpperCase()}${type.slice(1)}`;
    return `urn:pulumi:${stack}::${project}::${token}::${name}`;
  }
}

type Named = Pick<Declared, "type" | "name">;

const idOf = ({ outputs }: Stored): string => String(outputs.resourceId);

/** Copies properties as gRPC would. With a type, it adds `__provider`, as Pulumi's dynamic provider does. */
const wire = (properties: Properties, type?: string): Properties =>
  JSON.parse(JSON.stringify({ ...properties, ...(type && { __provider: providerText(type) }) })) as Properties;

export function withDependents(state: readonly Stored[], isSelected: (resource: Stored) => boolean): Stored[] {
  const isIncluded = (resource: Stored): boolean =>
    isSelected(resource) || state.some((other) => resource.dependencies.includes(other.name) && isIncluded(other));
  return state.filter(isIncluded);
}
