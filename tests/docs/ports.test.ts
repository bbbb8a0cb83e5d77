/** tests/cluster/production/ports.ts tries the ports on the guide's machines. */
import assert from "node:assert/strict";
import test from "node:test";
import { read } from "./pages";

const examples = ["examples/from-scratch/index.ts", "examples/replicated-mail/index.ts"];

test("the guide's programs let the monitoring host reach the port that Prometheus reads", () => {
  const [, port] = /"192\.0\.2\.11:(\d+)"/.exec(read("contrib/prometheus/prometheus.yml"))!;
  assert.match(read("examples/from-scratch/README.md"), /^ {4}pulumi config set monitoringHost /m);
  assert.ok(read("docs/relay/setup.md").includes(`{ address: "192.0.2.15", ports: [${port}] }`));
  for (const path of examples) assert.ok(read(path).includes(`{ address: monitoringHost, ports: [${port}] }`), path);
});

test("the programs that users copy verify host keys", () => {
  for (const path of ["README.md", "index.ts", "examples/mail-relay/index.ts", ...examples])
    assert.doesNotMatch(read(path), /trustOnFirstUse|insecureIgnoreHostKey/, path);
});
