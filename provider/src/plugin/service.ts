/** What Pulumi's server for plugins leaves out of the requests that it is given. */
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import type {
  ConfigureRequest,
  ConstructRequest,
  DiffResponse,
  ReadRequest,
} from "@pulumi/pulumi/proto/provider_pb";

/** The provider's configuration, from the program or the stack. It is empty until Pulumi calls `configure`. */
export class PluginConfig {
  /** By full key. A value that is not a string is JSON. */
  variables: ReadonlyMap<string, string> = new Map();
  /** The plugin version that the program has requested. YAML programs request none. */
  version?: string | undefined;

  readonly text = (name: string): string | undefined =>
    this.variables.get(`pacemaker:config:${name}`);
}

/** Stands before the name of an input that has changed, among those for which a resource is replaced. */
const changedMark = "~";

/** The inputs that have changed, for the answer of a diff: the server has no place of their own for them. */
export function noted(changed: readonly string[]): string[] {
  return changed.map((name) => changedMark + name);
}

/**
 * Has the server give the plugin its configuration, to check as well, read what is imported, of which there is an id alone, and
 * say which inputs have changed: Pulumi asks for that where a program has the option `replaceOnChanges`.
 */
export function completeService(config: PluginConfig): void {
  checkConfiguration();
  tellChanged();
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
  // The server stumbles over a null where something depends on another resource. What does has its dependencies with it.
  onRequest<ConstructRequest>("construct", (request) => {
    const inputs = request.getInputs()?.toJavaScript() ?? {};
    for (const [name, value] of Object.entries(inputs))
      if (holdsNull(value)) request.getInputdependenciesMap().del(name);
  });
  onRequest<ReadRequest>("read", (request) => {
    if (!request.hasProperties())
      Object.assign(request, {
        getProperties: () => ({ toJavaScript: () => ({}) }),
      });
  });
}

const holdsNull = (value: unknown): boolean =>
  value === null ||
  (typeof value === "object" && Object.values(value).some(holdsNull));

function tellChanged(): void {
  const definition = ResourceProviderService.diff as unknown as {
    responseSerialize: (response: DiffResponse) => Buffer;
  };
  const write = definition.responseSerialize;
  definition.responseSerialize = (response) => {
    const [changed, replaces] = [true, false].map((is) =>
      response
        .getReplacesList()
        .filter((name) => name.startsWith(changedMark) === is),
    );
    response.setReplacesList(replaces!);
    response.setDiffsList(changed!.map((name) => name.slice(1)));
    return write(response);
  };
}

function onRequest<Request>(
  call: "configure" | "construct" | "read",
  look: (request: Request) => void,
): void {
  const definition = ResourceProviderService[call] as unknown as {
    requestDeserialize: (bytes: Buffer) => Request;
  };
  const read = definition.requestDeserialize;
  definition.requestDeserialize = (bytes) => {
    const request = read(bytes);
    look(request);
    return request;
  };
}

/** The server has no answer to CheckConfig. Its messages are those of a resource's check, which answers in its place. */
function checkConfiguration(): void {
  const service = ResourceProviderService as unknown as Record<string, object>;
  const { checkConfig } = service;
  if (!checkConfig) return;
  delete service.checkConfig;
  // The server looks for a function of the definition's name, and then for one of this name.
  service.checkedAsResource = { ...checkConfig, originalName: "check" };
}
