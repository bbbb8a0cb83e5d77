/** Adds resources to the program of the current run without calling their handlers. */
import type { Connection } from "../../provider/src/common/connection";
import { asInputs } from "../../provider/src/engine/lifecycle/context";
import { resourceTypes } from "../../provider/src/registry";
import { sessionFor } from "../support/deployment";

/** Records a resource as if Pulumi had checked it. */
export function declareResource(connection: Connection, typeName: string, inputs: Record<string, unknown>): void {
  sessionFor(connection).program.add(resourceTypes.get(typeName)!, asInputs({ connection, ...inputs }));
}
