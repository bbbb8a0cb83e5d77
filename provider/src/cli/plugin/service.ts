/**
 * Patches the gRPC service definition of Pulumi's Node.js provider server, which omits parts of the protocol that the
 * plugin needs.
 */
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import type { ConfigureRequest, ConstructRequest, DiffResponse, ReadRequest } from "@pulumi/pulumi/proto/provider_pb";

/** The provider's configuration, from the program or the stack. It is empty until Pulumi calls `configure`. */
export class PluginConfig {
  /** By full key. A value that is not a string is JSON. */
  variables: ReadonlyMap<string, string> = new Map();
  /** The plugin version that the program has requested. YAML programs request none. */
  version?: string | undefined;

  readonly text = (name: string): string | undefined => this.variables.get(`pacemaker:config:${name}`);
}

/** The prefix that marks an entry of a diff's `replaces` list as an input that has only changed. */
const changedPrefix = "~";

/**
 * Encodes the names of changed inputs for a diff's `replaces` list, because Pulumi's server has no field for them.
 * `patchDiffResponse` decodes them.
 */
export function encodeChangedInputs(changed: readonly string[]): string[] {
  return changed.map((name) => changedPrefix + name);
}

/**
 * Patches Pulumi's provider server so that it passes the configuration to the plugin, supports CheckConfig, accepts an
 * import that has only an id, and reports the changed inputs of a diff, which `replaceOnChanges` needs.
 */
export function patchProviderService(config: PluginConfig): void {
  routeCheckConfig();
  patchDiffResponse();
  onRequest<ConfigureRequest>("configure", (request) => {
    config.variables = new Map(
      request
        .getVariablesMap()
        .toArray()
        .map(([name, value]) => [name, value]),
    );
    const { version } = request.getArgs()?.toJavaScript() ?? {};
    config.version = version as string | undefined;
  });
  // The server fails on a null inside an input that has dependencies. Drop that list: the outputs in the input carry
  // their own dependencies.
  onRequest<ConstructRequest>("construct", (request) => {
    const inputs = request.getInputs()?.toJavaScript() ?? {};
    for (const [name, value] of Object.entries(inputs))
      if (containsNull(value)) request.getInputdependenciesMap().del(name);
  });
  onRequest<ReadRequest>("read", (request) => {
    if (!request.hasProperties()) Object.assign(request, { getProperties: () => ({ toJavaScript: () => ({}) }) });
  });
}

const containsNull = (value: unknown): boolean =>
  value === null || (typeof value === "object" && Object.values(value).some(containsNull));

/** Moves the entries that `encodeChangedInputs` added to a diff response from `replaces` to `diffs`. */
function patchDiffResponse(): void {
  const definition = ResourceProviderService.diff as unknown as {
    responseSerialize: (response: DiffResponse) => Buffer;
  };
  const serialize = definition.responseSerialize;
  definition.responseSerialize = (response) => {
    const [changed, replaces] = [true, false].map((isChanged) =>
      response.getReplacesList().filter((name) => name.startsWith(changedPrefix) === isChanged),
    );
    response.setReplacesList(replaces!);
    response.setDiffsList(changed!.map((name) => name.slice(1)));
    return serialize(response);
  };
}

/** Calls `intercept` with each request of an RPC method, before Pulumi's server handles the request. */
function onRequest<Request>(method: "configure" | "construct" | "read", intercept: (request: Request) => void): void {
  const definition = ResourceProviderService[method] as unknown as { requestDeserialize: (bytes: Buffer) => Request };
  const deserialize = definition.requestDeserialize;
  definition.requestDeserialize = (bytes) => {
    const request = deserialize(bytes);
    intercept(request);
    return request;
  };
}

/**
 * Routes CheckConfig, which Pulumi's server does not implement, to its Check handler. Both methods use the same message
 * types.
 */
function routeCheckConfig(): void {
  const service = ResourceProviderService as unknown as Record<string, object>;
  const { checkConfig } = service;
  if (!checkConfig) return;
  delete service.checkConfig;
  // gRPC looks for a handler under the definition's key first, and then under `originalName`.
  service.checkedAsResource = { ...checkConfig, originalName: "check" };
}
