import { createRequire } from "node:module";

const fromPulumi = createRequire(require.resolve("@pulumi/pulumi/package.json"));
const { ResourceProviderService } = fromPulumi("./proto/provider_grpc_pb") as {
  ResourceProviderService: { configure: { requestDeserialize(bytes: Buffer): unknown } };
};
const { ConfigureRequest } = fromPulumi("./proto/provider_pb") as {
  ConfigureRequest: new () => {
    getVariablesMap(): Map<string, string>;
    setArgs(values: unknown): void;
    serializeBinary(): Uint8Array;
  };
};
const { Struct } = fromPulumi("google-protobuf/google/protobuf/struct_pb") as {
  Struct: { fromJavaScript(values: object): unknown };
};

/**
 * Configures the plugin in this process as Pulumi does.
 *
 * @param version the one that the program has asked for
 */
export function configure(connection: object, version?: string): void {
  const request = new ConfigureRequest();
  const text = JSON.stringify(connection);
  request.getVariablesMap().set("pacemaker:config:connection", text);
  request.setArgs(Struct.fromJavaScript({ connection: text, ...(version === undefined ? {} : { version }) }));
  ResourceProviderService.configure.requestDeserialize(Buffer.from(request.serializeBinary()));
}
