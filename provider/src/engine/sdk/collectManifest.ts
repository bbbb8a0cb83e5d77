/** Collects the resources that a program declares, and computes the hidden inputs that describe them to the provider. */
import * as pulumi from "@pulumi/pulumi";
import { haveCommonHost, type Connection } from "../../common/connection";
import { encodeManifest, excerptFor, needsExclusiveValues, type ResourceInfo } from "../manifest/codec";
import { buildManifest, type Declaration, type Manifest } from "../manifest/manifest";
import { outlineProgram, type ProgramOutline } from "../../pacemaker/model/outline";
import { connectionSource, type ConnectionArgs } from "./connection";
import { lintSettings } from "./lintSettings";
import { findSecretPaths } from "./secrets";
import { withTimeoutFallback } from "../../common/promises";

/** The ids of a group's or a clone's resources that a destroy leaves in place, by the option that keeps them. */
export interface Kept {
  readonly retained: readonly string[];
  readonly protected: readonly string[];
}

/** The cluster of a resource. Its hosts may be Outputs, and are then known only later. */
interface ClusterRef {
  /** Resolves with the hosts. In a preview it is unknown if they are. */
  readonly known: pulumi.Output<void>;
  /** The same as a promise, which never resolves if the hosts are unknown. */
  readonly resolved: Promise<void>;
  hosts?: Connection;
}

interface Entry {
  readonly declaration: Declaration;
  readonly cluster: ClusterRef;
  /** The value that the program has passed as the connection. */
  readonly source: object;
}

/** How long a resource waits for the hosts of the others. They never arrive if they depend on this resource. */
const hostsTimeoutMs = 1000;

/** The declarations of one run of a program. */
class ProgramRun {
  private readonly entries: Entry[] = [];
  /** By type and Pulumi name: how many resources have them. */
  private readonly nameCounts = new Map<string, number>();
  /** By hosts. It is cleared when a resource is added, and when the hosts of one become known. */
  private readonly manifests = new Map<string, Manifest>();
  /** The number of resources that Pulumi will check. */
  private resourceCount = 0;

  /** Adds a resource, and returns its hidden inputs. */
  declare(
    declaration: Declaration,
    { name, token, connection, inputs, isMember, outputConnection, options = {} }: Registration,
  ): Record<string, unknown> {
    const entry = { declaration, cluster: this.clusterRef(connection), source: connectionSource(connection) };
    this.entries.push(entry);
    this.manifests.clear();
    // Pulumi does not check a resource that is only looked up.
    const isChecked = !(options.id ?? options.urn);
    if (isChecked) this.resourceCount += 1;
    const withAllIds = !pulumi.CustomResource.isInstance(options.parent);
    const settings = lintSettings((key) => new pulumi.Config("pacemaker").get(key));
    return {
      __manifest: entry.cluster.known.apply(async () => {
        await afterDeclarations();
        await this.waitForHosts(declaration);
        const manifest = this.manifestFor(entry.cluster.hosts);
        const excerpt = excerptFor(manifest, declaration, { isMember, withAllIds });
        const outline = declaration.traits.isUnlisted && this.outlineOfCluster(entry, outputConnection());
        return encodeManifest({ ...excerpt, ...(outline && { outline }), ...settings });
      }),
      __resource: this.resourceInfo(name, token, inputs, options, isChecked),
      ...(declaration.traits.container && { __kept: this.keptContents(declaration, options) }),
    };
  }

  /** The hosts of the resources that use a Cluster's output are known only after that Cluster has been changed. */
  private outlineOfCluster({ cluster: { hosts } }: Entry, output: unknown): ProgramOutline {
    const local = this.entries.filter(
      ({ cluster, source }) => source === output || (hosts && cluster.hosts && haveCommonHost(cluster.hosts, hosts)),
    );
    return outlineProgram(
      local.map(({ declaration }) => declaration),
      this.entries.map(({ declaration }) => declaration),
    );
  }

  /** Returns a promise, because an Output would make the resource depend on its parent. */
  private async resourceInfo(
    name: string,
    token: string,
    inputs: object,
    { parent, replaceOnChanges }: pulumi.CustomResourceOptions,
    isChecked: boolean,
  ): Promise<ResourceInfo> {
    const key = `${token} ${name}`;
    const number = (this.nameCounts.get(key) ?? 0) + 1;
    this.nameCounts.set(key, number);
    const urn = new Promise<string>((resolve) => pulumi.createUrn(name, token, parent).apply(resolve));
    await afterDeclarations();
    const { resourceCount } = this;
    // The provider knows the secrets of a connection by their names.
    const secretPaths = await findSecretPaths({ ...inputs, connection: undefined });
    return {
      ...(secretPaths.length > 0 && { secretPaths }),
      displayName: displayName(name, number),
      ...(replaceOnChanges?.length ? { replaceOnChanges } : {}),
      ...(isChecked && pulumi.runtime.isDryRun() && { resourceCount }),
      urn: await urn,
    };
  }

  /** Returns the contents of a container that Pulumi does not delete with it. They may be declared after the container. */
  private async keptContents(container: Declaration, options: pulumi.CustomResourceOptions): Promise<Kept> {
    await afterDeclarations();
    const { inventory, contents } = this.manifestFor(undefined);
    // A cloned group is kept if one of its members is.
    const among = (kept: readonly string[]): string[] =>
      container.contents.filter((id) => [id, ...(contents.get(id) ?? [])].some((part) => kept.includes(part)));
    return {
      retained: options.retainOnDelete ? [] : among(inventory.retained),
      protected: options.protect ? [] : among(inventory.protected),
    };
  }

  private clusterRef(connection: pulumi.Input<ConnectionArgs>): ClusterRef {
    const isEventual = pulumi.Output.isInstance(connection) || connection instanceof Promise;
    // Property access on an Output does not fail if the Output resolves to undefined.
    const { hosts, proxy } = isEventual ? pulumi.output(connection) : connection;
    let resolve = (): void => undefined;
    const cluster: ClusterRef = {
      resolved: new Promise((done) => (resolve = done)),
      known: pulumi.unsecret(pulumi.output({ hosts, proxy })).apply((route) => {
        // The provider's `check` reports hosts that are not a list.
        if (Array.isArray(route.hosts))
          cluster.hosts = {
            hosts: route.hosts,
            ...(Array.isArray(route.proxy?.hosts) && { proxy: { hosts: route.proxy.hosts } }),
          };
        this.manifests.clear();
        resolve();
      }),
    };
    return cluster;
  }

  /** Waits for the hosts of the resources that contribute to this resource's excerpt of the manifest. */
  private async waitForHosts({ traits }: Declaration): Promise<void> {
    const contributes = (other: Declaration): boolean =>
      other.maxDisruption !== undefined ||
      (needsExclusiveValues(traits) && other.exclusiveValue !== undefined) ||
      (traits.waitsForConstraints === true && other.constrains.length + other.tags.length > 0);
    const pending = this.entries
      .filter(({ cluster, declaration }) => !cluster.hosts && declaration.id !== undefined && contributes(declaration))
      .map(({ cluster }) => cluster.resolved);
    if (pending.length === 0) return;
    await withTimeoutFallback(hostsTimeoutMs, Promise.all(pending), () => undefined);
  }

  /** Without hosts, every resource counts as being in the cluster. With hosts, one whose hosts are not known does not. */
  private manifestFor(hosts: Connection | undefined): Manifest {
    const key = JSON.stringify(hosts ?? null);
    const cached = this.manifests.get(key);
    if (cached) return cached;
    const local = this.entries.filter(
      ({ cluster }) => !hosts || (cluster.hosts && haveCommonHost(cluster.hosts, hosts)),
    );
    const manifest = buildManifest(
      local.map(({ declaration }) => declaration),
      this.entries.map(({ declaration }) => declaration),
    );
    this.manifests.set(key, manifest);
    return manifest;
  }
}

interface Registration {
  /** The Pulumi name. */
  readonly name: string;
  /** The type token. */
  readonly token: string;
  readonly connection: pulumi.Input<ConnectionArgs>;
  readonly inputs: object;
  /** Whether the resource has the `group` input. */
  readonly isMember: boolean;
  /** Returns the resource's output `connection`, once its constructor has ended. */
  readonly outputConnection: () => unknown;
  readonly options: pulumi.CustomResourceOptions | undefined;
}

/** Returns the name of a resource in messages. `number` counts resources that have the same name and different parents. */
export const displayName = (name: string, number: number): string =>
  number === 1 ? `"${name}"` : `"${name}" (${number})`;

/** Resolves in the next turn of the event loop, when the program's synchronous code has declared all its resources. */
const afterDeclarations = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** By stack resource. With the Automation API, one process runs several programs. */
const runs = new WeakMap<object, ProgramRun>();

/** Adds a resource to the running program, and returns its hidden inputs. Call it from the resource's constructor. */
export function declareResource(declaration: Declaration, registration: Registration): Record<string, unknown> {
  // Unit tests with mocks have no stack resource.
  const root = pulumi.runtime.getStackResource() ?? ProgramRun;
  const run = runs.get(root) ?? new ProgramRun();
  runs.set(root, run);
  return run.declare(declaration, registration);
}
