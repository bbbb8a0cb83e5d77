/** `pulumi-pacemaker adopt --postfix HOST`: generates the input `postfix` from a server that needs no Pacemaker. */
import { adoptPostfix } from ".";
import { formatListing } from "./listing";
import { printPostfixModule } from "./module";
import { serverOverSsh } from "./server";
import type { Connection } from "../../../common/connection";
import type { Cli } from "../../command";
import { findConnection, type ConnectionValues } from "../../connection";
import { storeSecrets } from "../../stackSecrets";
import { UsageError } from "../../usage";

interface PostfixValues extends ConnectionValues {
  readonly postfix?: readonly string[] | undefined;
  readonly cluster?: boolean | undefined;
  readonly force?: boolean | undefined;
}

/** Reads the server and stores its secrets in the stack. Returns the module, and what the user must know about it. */
export async function adoptPostfixServer(
  cli: Cli,
  values: PostfixValues,
  ids: readonly string[],
): Promise<{ program: string; listing: string; isComplete: boolean }> {
  const [name = "", ...others] = values.postfix ?? [];
  if (name === "" || others.length > 0) throw new UsageError("--postfix needs the ssh address of exactly one server");
  const surplus = values.host ? "--host" : values.cluster ? "--cluster" : ids.map((id) => `"${id}"`)[0];
  if (surplus !== undefined)
    throw new UsageError(`--postfix HOST reads one server and no cluster, so it does not accept ${surplus}`);
  const { connection, address } = await findServerConnection(cli, values, name);
  const adopted = await adoptPostfix(serverOverSsh(await cli.pool.openHost(connection, address)));
  const { program, secrets } = printPostfixModule(name, adopted);
  await storeSecrets({ stack: values.stack, cwd: values.cwd }, secrets, values.force === true);
  return {
    program,
    listing: formatListing(name, adopted, [...secrets.keys()]),
    isComplete: adopted.notes.every(({ topic }) => topic !== "missing"),
  };
}

/** Uses the connection of `--connection`, or that of the stack if it has the server. Otherwise HOST is like `--host`. */
async function findServerConnection(
  cli: Cli,
  values: ConnectionValues,
  name: string,
): Promise<{ connection: Connection; address: string }> {
  if (values["ssh-config"] === undefined) {
    if (values.connection !== undefined) return { connection: await findConnection(cli, values), address: name };
    const stored = await findConnection(cli, values).catch((error: unknown) => {
      // A wrong option is reported below.
      if (!(error instanceof UsageError)) throw error;
    });
    if (stored?.hosts.includes(name)) return { connection: stored, address: name };
  }
  const connection = await findConnection(cli, { ...values, host: [name] });
  return { connection, address: connection.hosts[0]! };
}
