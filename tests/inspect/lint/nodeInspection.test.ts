import assert from "node:assert/strict";
import test, { describe } from "node:test";
import {
  parseNodeSnapshot,
  parseSystemdTimeSpan,
  findInspectionTargets,
  type JobResults,
} from "../../../provider/src/inspect/lint/collect/probe";
import { fixture, unitFixture } from "../../pacemaker/model/fixtures";
import { address, device, evidence, primitive } from "./given";

const commandResult = (stdout: string, code = 0, stderr = "") => ({ code, stdout, stderr });

const subjects = findInspectionTargets(
  evidence({
    resources:
      device() +
      address("ip", "192.0.2.25") +
      address("ip6", "2001:db8::25") +
      primitive("mail", "systemd:postfix@mx") +
      primitive("other", "ocf:heartbeat:postfix") +
      primitive("db", "ocf:heartbeat:mysql"),
    active: { ip: ["node-01"], ip6: [] },
  }),
);

const look = (answers: JobResults) => parseNodeSnapshot(subjects, answers);

describe("lint's inspection of the nodes", () => {
  test("covers the units, addresses, agents and Postfix instances of the cluster's resources", () => {
    assert.deepEqual(subjects, {
      units: ["postfix.service", "postfix@-.service", "postfix@mx.service"],
      addresses: ["192.0.2.25", "2001:db8::25"],
      stoppedAddresses: ["2001:db8::25"],
      agents: new Map([
        ...["IPaddr2", "postfix", "mysql"].map(
          (name) => [`ocf:heartbeat:${name}`, `/usr/lib/ocf/resource.d/heartbeat/${name}`] as const,
        ),
        ["stonith:fence_lab", "/usr/sbin/fence_lab"],
      ]),
      postfix: ["mx"],
    });
  });

  test("records no facts for a missing or failed query", () => {
    assert.deepEqual(look({}), {
      units: [],
      addresses: [],
      routed: new Set(),
      answering: new Set(),
      versions: new Map(),
      postfix: new Map(),
    });
    const refused = commandResult("", 1, "Failed to connect to bus");
    assert.deepEqual(look({ "unit postfix.service": refused, agents: refused }).versions, new Map());
  });

  test("reads units and their stop timeouts", () => {
    const [unit] = look({
      units: commandResult(`${unitFixture("bookworm", "postfix").trim()}\nTimeoutStopUSec=1min 30s\n`),
    }).units;
    assert.equal(unit?.name, "postfix");
    assert.equal(unit?.stopTimeoutMs, 90_000);
    assert.equal(parseSystemdTimeSpan("infinity"), Infinity);
    assert.equal(parseSystemdTimeSpan("2h 500ms"), 7_200_500);
    assert.ok(Number.isNaN(parseSystemdTimeSpan("")));
  });

  test("reads addresses and direct routes, and ignores the kernel's routes for the node's own addresses", () => {
    const { addresses, routed, answering } = look({
      addresses: commandResult(fixture("bookworm", "ip-address.txt")),
      "route 192.0.2.25": commandResult(
        `[{"dst":"default","gateway":"192.0.2.1","dev":"eth0"},{"dst":"192.0.2.0/24","dev":"eth0","protocol":"kernel"}]`,
      ),
      "route 2001:db8::25": commandResult(`[{"dst":"2001:db8::/64","dev":"eth1"}]`),
      "ping 2001:db8::25": commandResult("", 1),
    });
    assert.ok(addresses.length > 0);
    assert.deepEqual([...routed], ["2001:db8::25"]);
    assert.deepEqual([...answering], []);
  });

  test("counts a route from a router advertisement as a direct route", () => {
    const { routed } = look({
      "route 192.0.2.25": commandResult("[]"),
      "route 2001:db8::25": commandResult(`[{"dst":"2001:db8::/64","dev":"eth0","protocol":"kernel","expires":86000}]`),
    });
    assert.deepEqual([...routed], ["2001:db8::25"]);
  });

  test("does not count a multipath route, or one with a gateway of the other address family, as a direct route", () => {
    const { routed } = look({
      "route 192.0.2.25": commandResult(
        `[{"dst":"default","protocol":"static","nexthops":[{"gateway":"192.0.2.1","dev":"eth0"},{"gateway":"192.0.2.2","dev":"eth0"}]}]`,
      ),
      "route 2001:db8::25": commandResult(
        `[{"dst":"default","via":{"family":"inet","host":"192.0.2.1"},"dev":"eth0"}]`,
      ),
    });
    assert.deepEqual([...routed], []);
  });

  test("distinguishes a missing file from an unreadable one", () => {
    const { versions } = look({
      pacemaker: commandResult("Pacemaker 2.1.5-7\nWritten by others\n"),
      agents: commandResult(
        "0123456789abcdef  /usr/lib/ocf/resource.d/heartbeat/IPaddr2\n",
        1,
        "sha256sum: /usr/sbin/fence_lab: No such file or directory\nsha256sum: /usr/lib/ocf/resource.d/heartbeat/mysql: Permission denied",
      ),
      "unit postfix@mx.service": commandResult("", 1, "No files found for it."),
    });
    assert.deepEqual(
      [...versions],
      [
        ["pacemaker", "2.1.5-7"],
        ["ocf:heartbeat:IPaddr2", "0123456789ab"],
        ["stonith:fence_lab", undefined],
        ["postfix@mx.service", undefined],
      ],
    );
  });

  test("hashes a unit's files without their paths and without Pacemaker's runtime drop-in", () => {
    const file = "[Service]\nExecStart=/bin/true\n";
    const [one, other] = [
      `# /lib/systemd/system/postfix.service\n${file}`,
      `# /usr/lib/systemd/system/postfix.service\n${file}\n# /run/systemd/system/postfix.service.d/50-pacemaker.conf\n[Unit]\n`,
    ].map((text) => look({ "unit postfix.service": commandResult(text) }).versions);
    assert.deepEqual(one, other);
    assert.match(one?.get("postfix.service") ?? "", /^[0-9a-f]{12}$/);
  });
});
