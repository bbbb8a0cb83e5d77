/** The context that the CLI's functions take, for tests that call them directly. */
import type { Cli } from "../../provider/src/cli/command";
import { resourceTypes, service } from "../../provider/src/registry";
import { Deployment } from "../../provider/src/engine/lifecycle/deployment";
import { createPool, type Pool } from "../../provider/src/ssh/pool";

/** Creates the context of one command. A test that connects must close the pool. */
export function createCli(pool: Pool = createPool()): Cli {
  return { pool, deployment: new Deployment({ transport: pool, resourceTypes, service }) };
}
