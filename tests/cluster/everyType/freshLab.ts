import type { TestContext } from "node:test";
import { labReset, type Lab, type Suite } from "../../../lab";
import { bringUp } from "../harness";

/**
 * A lab that is reset now and when the test ends. This is for tests whose subtests build on each other: `onLab` resets
 * in a `beforeEach` hook, which Node also runs before each subtest.
 */
export async function freshLab(t: TestContext, suite: Suite): Promise<Lab> {
  const lab = await bringUp(suite);
  t.after(() => labReset(lab));
  await labReset(lab);
  return lab;
}
