/** Runs the handlers of tests/support/provider.ts against a cluster in memory. */
import { PacemakerError } from "../../provider/src/common/errors";
import { startRun } from "../support/deployment";
import { FakeCluster } from "../pacemaker/transaction/fakeCluster";

let count = 0;

startRun(() => {
  throw new PacemakerError("connect", "the test has no cluster");
});

/** Creates a cluster, and starts a new run against it. */
export function newCluster(names?: readonly string[]) {
  const cluster = new FakeCluster(names);
  startRun((connection, address) => cluster.open(connection, address));
  count += 1;
  const connection = { ...cluster.connection, user: `test-${count}`, privateKey: "SECRET private key" };
  return { cluster, connection };
}
