import assert from "node:assert/strict";
import { test } from "node:test";
import { explainResources, requestedPrimitives } from "../../../provider/src/cli/explain/answer";
import { formatCheckResult, judge } from "../../../provider/src/cli/explain/check";
import { run } from "../../../provider/src/cli/run";
import type { Intake } from "../../../provider/src/mail/intake/model/intake";
import { nightOn } from "./situations";

async function check({
  ids = ["mail"],
  intake = { outcome: "answered", port: 25 } as Intake,
  missing = [] as string[],
  weaknesses = [] as string[],
  inspection = nightOn("bookworm"),
}) {
  const stack = { service: "mail_service", addressId: "mail_ip", address: "192.0.2.25", node: "node-02" };
  const explanation = explainResources(inspection, ids, [{ ...stack, from: "node-02", ...intake }]);
  const subject = { inspection, explanation, requested: requestedPrimitives(inspection, ids), missing, unread: [] };
  const result = await judge(subject, async () => weaknesses);
  return `${result.code} ${formatCheckResult(result)}`;
}

test("a stack that takes mail is OK with a standby, and a warning without one", async () => {
  const ok = "0 PACEMAKER OK - 192.0.2.25 takes mail on node-02, with a standby\n";
  assert.equal(await check({}), ok);
  assert.equal(await check({ weaknesses: [..."abcde"] }), "1 PACEMAKER WARNING - a; b; c; and 2 more\n");
});

test("the address or the service of a stack stands for its whole group", () => {
  const inspection = nightOn("bookworm");
  for (const id of ["mail_ip", "mail_service"])
    assert.deepEqual(requestedPrimitives(inspection, [id]), requestedPrimitives(inspection, ["mail"]));
});

test("clients that wait or are turned away are a warning, and a mere remark is none", async () => {
  assert.equal(
    await check({ intake: { outcome: "busy", port: 25, limit: 2 } }),
    "1 PACEMAKER WARNING - mail_service is busy on node-02: all 2 smtpd processes of 192.0.2.25:25 have a session, and new clients wait\n",
  );
  const text = "clients of port 25 are refused (451 4.3.5 Server configuration error)";
  const defect = { part: "Postfix", name: "log", problem: "clients", refuses: false, text, unit: null } as const;
  const checked = (warns: boolean) =>
    check({ intake: { outcome: "answered", port: 25, defects: [{ ...defect, warns }] } });
  assert.equal(
    await checked(true),
    `1 PACEMAKER WARNING - on node-02, ${text}, so mail_service turns some clients away\n`,
  );
  assert.match(await checked(false), /^0 /);
});

test("a resource that a failed stop has blocked comes first, with the command that frees it", async () => {
  const blocked = (id: string) =>
    nightOn("bookworm", undefined, (seen) =>
      seen
        .replace(
          new RegExp(`(<resource id="${id}" .*)blocked="false" managed="true" failed="false"`),
          '$1blocked="true" managed="false" failed="true"',
        )
        .replace("</failures>", `<failure op_key="${id}_stop_0" node="node-02" task="stop" exitcode="1"/>$&`),
    );
  assert.match(
    await check({ inspection: blocked("mail_service") }),
    /^2 PACEMAKER CRITICAL - mail_service is blocked .*systemctl kill .*pcs resource cleanup mail_service node=node-02/,
  );
  assert.match(
    await check({ inspection: blocked("mail_ip") }),
    /^2 PACEMAKER CRITICAL - mail_ip is blocked on node-02/,
  );
});

test("a busy milter is a warning", async () => {
  const text = "the milter inet:127.0.0.1:8891 is busy: all its workers have a session";
  const defect = { part: "milter", name: "", problem: "busy", refuses: false, warns: true, text, unit: null } as const;
  assert.equal(
    await check({ intake: { outcome: "answered", port: 25, defects: [defect] } }),
    `1 PACEMAKER WARNING - on node-02, ${text}, and new clients of mail_service wait\n`,
  );
});

test("what is not served or is missing is critical", async () => {
  for (const [given, expected] of [
    [
      { intake: { outcome: "closed", port: 25 } },
      "Postfix does not answer at 192.0.2.25:25: it closes the connection without a greeting",
    ],
    [{ missing: ["mail_opendkim"] }, "mail_opendkim is missing from the cluster"],
    [{ ids: ["mail", "off"] }, "off does not run: off is disabled by an operator (target-role=Stopped)"],
    [{ ids: ["db-clone"] }, "db-clone is not promoted"],
  ] as [Parameters<typeof check>[0], string][])
    assert.equal(await check({ ...given, weaknesses: ["a"] }), `2 PACEMAKER CRITICAL - ${expected}\n`);
});

test("a test that could not run is unknown, and its text stays one line without performance data", async () => {
  assert.equal(
    await check({ intake: { outcome: "unknown", error: "a|b\nc" } }),
    "3 PACEMAKER UNKNOWN - whether mail_service answers at 192.0.2.25 could not be checked from node-02: a b c\n",
  );
});

async function command(...argv: string[]) {
  const printed = { out: "", err: "" };
  const code = await run(argv, { out: (text) => (printed.out += text), err: (text) => (printed.err += text) });
  return { code, ...printed };
}

const conflicting = ["--host", "127.0.0.1", "--connection", "file"];
const conflict = "--host and --connection are two ways to name the nodes: give one of them";

test("with --check, an error is unknown and not critical", async () => {
  const expected = { code: 3, out: `PACEMAKER UNKNOWN - ${conflict}\n`, err: "" };
  assert.deepEqual(await command("explain", "--check", ...conflicting), expected);
  const { out } = await command("explain", "--check", "--json", ...conflicting);
  assert.deepEqual(JSON.parse(out), { check: { code: 3, state: "UNKNOWN", summary: conflict }, errors: [conflict] });
});

for (const name of ["status", "explain", "preview", "lint", "queues", "drill"])
  test(`${name} --json prints JSON when it fails`, async () => {
    const { code, out } = await command(name, "--json", ...conflicting);
    assert.deepEqual([code, JSON.parse(out)], [2, { errors: [conflict] }]);
    assert.match(JSON.parse((await command(name, "--json", "--nothing")).out).errors[0], /--nothing/);
  });
