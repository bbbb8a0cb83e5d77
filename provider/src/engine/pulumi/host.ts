/** Answers the handlers' questions about the Pulumi run that they are part of. */
import { deferred } from "../../common/promises";
import {
  projectOptionsOf,
  stackOptionsOf,
  targetsIncludeGroup,
  isDestroyCommand,
  isPreviewCommand,
  isUpdateWithPreview,
  isPulumiEnvTrue,
  mayExcludeResource,
  hasTargetingOptions,
  requestsReplacement,
  targetsOnlyClones,
  targetsOnlyConstraints,
} from "./cliArgs";
import type { Engine } from "./engine";
import { parseStoredResources, type StoredResource } from "./storedResources";

/** `pulumi-pacemaker preview` sets this environment variable to "1" for the `pulumi preview` that it runs. */
export const cliPreviewVariable = "PACEMAKER_PREVIEW_FOR_COMMAND";

/** The environment variable with the routes, separated by spaces, whose resources leave the state without a login. */
export const forgetVariable = "PACEMAKER_FORGET_HOSTS";

/**
 * The Pulumi run, as far as a provider can see it. If the CLI's command line cannot be read, each method returns the
 * answer that deletes and stops the least.
 */
export class PulumiHost {
  private readonly changesInFlight = new Set<Promise<void>>();

  /** @param engine undefined in a process that Pulumi did not start, such as this package's CLI */
  constructor(readonly engine?: Engine) {}

  /** Whether the command is `pulumi destroy`. */
  isDestroy(): boolean {
    return this.askCli(isDestroyCommand) ?? false;
  }

  /** Whether the command is `pulumi preview`, as opposed to the preview at the start of `pulumi up`. */
  isPreviewCommand(): boolean {
    return this.askCli(isPreviewCommand) ?? false;
  }

  /** Whether this is the update phase of a `pulumi up` that has shown its preview. Preview messages are not repeated then. */
  previewWasShown(): boolean {
    return (
      this.engine?.isUpdating() === true &&
      this.askCli(isUpdateWithPreview) === true &&
      !Object.keys(process.env).some((name) => /SKIP_PREVIEW$/.test(name))
    );
  }

  /** Whether `pulumi-pacemaker preview` started this run. That command does its own dry run, and hides the provider's output. */
  isForCliPreview(): boolean {
    return process.env[cliPreviewVariable] === "1";
  }

  /** See `forgetVariable` and `routeName`. */
  forgottenRoutes(): string[] {
    return (process.env[forgetVariable] ?? "").split(" ").filter(Boolean);
  }

  /** Returns the options that another command needs to work on the same stack. */
  stackOptions(): string[] {
    return this.askCli((args) => [...projectOptionsOf(args), ...stackOptionsOf(args)]) ?? [];
  }

  /** Returns the stack's present `pacemaker:connection`, not validated, or undefined if it cannot be read. */
  async configuredConnection(): Promise<unknown> {
    return this.engine?.configuredConnection?.();
  }

  /** Returns this package's resources in the stack's state, or undefined if that cannot be read. It runs the Pulumi CLI. */
  async storedResources(): Promise<StoredResource[] | undefined> {
    return parseStoredResources((await this.engine?.exportState?.()) ?? "");
  }

  /** Whether `--target` or `--exclude` may limit the run to some of the resources. */
  isTargeted(): boolean {
    return this.askCli(hasTargetingOptions) ?? true;
  }

  /** Whether Pulumi checks every resource of the program in this run, and diffs every one that is in the state. */
  checksAllResources(): boolean {
    return !this.isTargeted() && !isPulumiEnvTrue(process.env.PULUMI_ENABLE_LEGACY_DIFF);
  }

  /**
   * Whether the command line asks to replace a resource, as `--replace` does. Pulumi then skips the diff, and checks the
   * resource as if it were new.
   *
   * @param type the resource type's name, such as "floatingIp"
   * @param urn if it is undefined, any resource of the type counts
   */
  replaces(type: string, urn: string | undefined): boolean {
    return this.askCli((args) => requestsReplacement(args, type, urn)) ?? false;
  }

  /** Whether the run's targets include a member's group. Undefined if that is not known. */
  includesGroup(group: string, memberUrn: string | undefined): boolean | undefined {
    return this.askCli((args) => targetsIncludeGroup(args, group, memberUrn));
  }

  /** Whether the run's targets may leave out the resource with this id. */
  mayExclude(id: string): boolean {
    return this.askCli((args) => mayExcludeResource(args, id)) ?? true;
  }

  /** Whether the run's targets are known to leave out the resource inside a clone. */
  excludesCloneContent(clone: string): boolean {
    return this.askCli((args) => targetsOnlyClones(args, clone)) ?? false;
  }

  /** Whether the run's targets are known to leave out the resources that a constraint names. */
  excludesConstrainedResources(constraint: string): boolean {
    return this.askCli((args) => targetsOnlyConstraints(args, constraint)) ?? false;
  }

  /** Runs a change of the cluster. If the engine is killed meanwhile, the process waits for the change before it exits. */
  async keepAliveDuring<Result>(change: () => Promise<Result>): Promise<Result> {
    const { promise, resolve } = deferred();
    this.changesInFlight.add(promise);
    try {
      return await change();
    } finally {
      this.changesInFlight.delete(promise);
      resolve();
    }
  }

  /** Waits until no `keepAliveDuring` call is running. */
  async waitForChanges(): Promise<void> {
    while (this.changesInFlight.size > 0) await Promise.all(this.changesInFlight);
  }

  /** Returns undefined if the command line cannot be read. Without an engine, the command line counts as empty. */
  private askCli<Answer>(question: (args: readonly string[]) => Answer): Answer | undefined {
    const args = this.engine ? this.engine.cliArguments() : [];
    return args && question(args);
  }
}
