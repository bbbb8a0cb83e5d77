import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { agentPath, needsPython36 } from "./node";

const script = `
import select, socket
from pulumi_pacemaker.base.backlog import backlogs_on
server, other = socket.socket(), socket.socket()
for one in (server, other):
    one.bind(("127.0.0.1", 0))
other.listen()
def show():
    print(list(backlogs_on(server.getsockname()[1])), end=" ")
show()
server.listen()
show()
client = socket.create_connection(server.getsockname())
select.select([server], [], [])
show()
accepted = server.accept()
show()`;

test("the backlog of a port counts the connections that nobody has accepted", needsPython36, async () => {
  const options = { encoding: "utf8", env: { PYTHONPATH: agentPath } } as const;
  assert.equal(execFileSync(await ensurePython36(console.log), ["-Bc", script], options), "[] [0] [1] [0] ");
});
