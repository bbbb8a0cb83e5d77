/** Refuses a program that has `waitForFencing: false` together with something that needs the wait. */
import { PacemakerError } from "../../common/errors";
import type { CheckedResource } from "../lifecycle/checkedResources";
import { describePolicy, describeStorage, isStorage } from "../../pacemaker/model/earlyTakeover";
import { followTies } from "../../mail/queues/model/drainTies";
import { declaredPrimitives, declaredTies } from "../../mail/agents/declaredTasks";

/** @param program the resources that the Pulumi program declares for one cluster */
export function findUnsafeTakeover(program: readonly CheckedResource[]): PacemakerError | undefined {
  for (const { inputs } of program.filter((one) => one.inputs.waitForFencing === false)) {
    const id = String(inputs.resourceId);
    const tied = followTies(id, declaredTies(program));
    const storage = declaredPrimitives(program).find((one) => tied.has(one.id) && isStorage(one));
    const reason = storage ? describeStorage(storage.id) : describePolicy(declaredPolicy(program));
    if (reason !== undefined)
      return new PacemakerError(
        "validation",
        `${id}: it must wait for the fencing, because ${reason}. Remove "waitForFencing: false".`,
      );
  }
  return undefined;
}

function declaredPolicy(program: readonly CheckedResource[]): string | undefined {
  return program
    .map(({ inputs }) => (inputs.properties as Record<string, string> | undefined)?.["no-quorum-policy"])
    .find((policy) => policy !== undefined);
}
