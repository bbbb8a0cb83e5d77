import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { findFailovers } from "../../../provider/src/cli/explain/failovers";
import { buildStatusReport } from "../../../provider/src/cli/status/status";
import { formatStatusReport } from "../../../provider/src/cli/status/text";
import { night, nightOn, suites } from "./situations";

test("prints the whole status within 80 columns", () => {
  const text = formatStatusReport(
    buildStatusReport(nightOn("bookworm"), {
      drift: [
        {
          name: "mail_ip",
          resourceId: "mail_ip",
          inputs: [{ input: "monitorInterval", declared: "30s", found: "10s" }, { input: "options" }],
        },
        { name: "gone", resourceId: "gone", isGone: true, inputs: [] },
        { name: "mail_service", resourceId: "mail_service", unfinishedOn: ["node-03"], inputs: [] },
      ],
    }),
  );
  assert.equal(text, whole);
});

const whole = `2 of 3 nodes ready, quorate, controller node-03                         03:21:40

   node-01  online
   node-02  online
!  node-03  in standby

   mail            node-02
     mail_ip       node-02          192.0.2.25
     mail_service  node-02          systemd:postfix@-
   web-clone       all ready nodes
     web           all ready nodes  Dummy
!  db-clone        all ready nodes  not promoted: db has no promotion score abo…
     db            all ready nodes  Stateful
   web_ip          node-01          192.0.2.26
!  off             -                stopped: disabled by an operator (target-ro…
!  banned          -                stopped: banned from node-01 by the constra…
!  broken          node-02          failed: broken failed to start on node-02: …

Last failovers
   03:21:34  mail    node-01 > node-02  5 s  mail_service: not running
   02:21:34  web_ip  node-02 > node-01  0 s

Notes
  - at 03:21:34 mail_service failed to monitor on node-01: not running, exit co…

Differs from the stack
  - mail_ip: monitorInterval is "10s", but the program declares "30s"
  - mail_ip: options differs from the declared value (a secret)
  - gone is not in the cluster
  - mail_service: changes are still pending on node-03: run "pulumi up"

For the cause and the fix: npx pulumi-pacemaker explain
`;

for (const suite of suites)
  describe(`the last failovers (${suite})`, () => {
    const moves = (situation = nightOn(suite)) => findFailovers(situation).filter(({ id }) => id === "mail");

    test("measures a failover from the detected failure to the start of the last member", () => {
      assert.deepEqual(moves(), [
        {
          id: "mail",
          from: "node-01",
          to: "node-02",
          at: night - 6000,
          took: 5000,
          cause: "mail_service: not running",
        },
      ]);
    });

    /** The move of web_ip, with its start on node-01 that much later, in seconds. */
    const tookWith = (later: number): number | undefined => {
      const change = (cib: string): string =>
        cib.replace(
          /(<lrm_rsc_op id="web_ip_last_0" operation_key="web_ip_start_0"[^>]* last-rc-change=")(\d+)/,
          (_, before: string, at: string) => `${before}${Number(at) + later}`,
        );
      return findFailovers(nightOn(suite, change)).find(({ id }) => id === "web_ip")!.took;
    };

    test("gives no duration for a resource that was restarted since, and never a negative one", () => {
      assert.equal(tookWith(0), 0);
      assert.equal(tookWith(20), 20_000);
      assert.equal(tookWith(3000), undefined);
      assert.equal(tookWith(-20), undefined);
    });

    test("does not count a failed start as a previous location", () => {
      assert.ok(findFailovers(nightOn(suite)).every(({ id }) => id !== "broken"));
    });

    /** The history of node-01 as another text, or none. */
    const historyOfFirst =
      (change: (history: string) => string) =>
      (cib: string): string =>
        cib.replace(
          /(<node_state id="1"[^]*?)(<lrm [^]*?<\/lrm>)/,
          (_, before: string, history: string) => before + change(history),
        );

    test("reports a failover from a fenced node, whose history is lost", () => {
      const fenced = (action: string, status = "success") =>
        nightOn(
          suite,
          // Two days before, it ran on node-03.
          (cib) =>
            historyOfFirst(() => "")(cib).replace(
              /<lrm_rsc_op id="mail_ip_last_0"[^>]* operation="monitor"[^>]*>/,
              (operation) =>
                operation
                  .replace('operation="monitor"', 'operation="stop"')
                  .replace('rc-code="7"', 'rc-code="0"')
                  .replace("1797560494", String(1797560494 - 172_800)),
            ),
          (seen) =>
            seen.replace(
              "</pacemaker-result>",
              `<fence_history status="0"><fence_event action="${action}" target="node-01" client="pacemaker-controld.7" ` +
                `origin="node-03" status="${status}" delegate="node-02" completed="${completed}"/></fence_history></pacemaker-result>`,
            ),
        );
      const completed = suite === "bookworm" ? "2026-12-18 03:21:35Z" : "2026-12-18 04:21:35.120045 +01:00";
      const at = night - 3000;
      const before = night - 3_606_000 - 172_800_000;
      assert.deepEqual(moves(fenced("reboot")), [
        { id: "mail", from: "node-01", to: "node-02", at, cause: "node-01 was fenced" },
        { id: "mail", from: "node-03", to: "node-01", at: before },
      ]);
      // After a start of the whole cluster, with a fencing in it, nobody knows where anything ran.
      const situation = fenced("reboot");
      const started = situation.history.filter(({ ended }) => ended > night - 60_000);
      assert.deepEqual(moves({ ...situation, history: started }), []);
      for (const other of [fenced("on"), fenced("off", "failed")])
        assert.deepEqual(
          moves(other).map(({ from }) => from),
          ["node-03"],
        );
    });

    test("reports a failover from a node that is offline and was not fenced", () => {
      const situation = nightOn(
        suite,
        historyOfFirst((history) =>
          history
            .replace(/<lrm_rsc_op id="mail_service_last_failure_0"[^>]*>/, "")
            .replaceAll(
              /(<lrm_rsc_op id="mail_[^>]* operation=")stop("[^>]* last-rc-change=")\d+/g,
              "$1start$21797560494",
            ),
        ),
        (seen) => seen.replaceAll(/(<node name="node-01" id="1" online=")true/g, "$1false"),
      );
      assert.deepEqual(moves(situation), [
        { id: "mail", from: "node-01", to: "node-02", at: night - 3000, cause: "node-01 is offline" },
      ]);
    });

    test("reports the current reason against the old node as the cause if nothing failed", () => {
      const situation = nightOn(suite, (cib) =>
        cib.replaceAll(/<lrm_rsc_op id="mail_service_last_failure_0"[^>]*>/g, ""),
      );
      assert.equal(moves(situation)[0]!.cause, undefined);
      const withPreference = nightOn(suite, (cib) =>
        cib
          .replaceAll(/<lrm_rsc_op id="mail_service_last_failure_0"[^>]*>/g, "")
          .replace(
            "</constraints>",
            `<rsc_location id="cli-prefer-mail" rsc="mail" node="node-02" score="INFINITY"/></constraints>`,
          ),
      );
      assert.equal(moves(withPreference)[0]!.cause, "cli-prefer-mail prefers node-02");
    });
  });

const controller = "node-01.a-department.with-a-long-name.example.org";

test("keeps the time visible if the controller has a long name", () => {
  const [first = "", second = ""] = formatStatusReport({ ...buildStatusReport(nightOn("trixie")), controller }).split(
    "\n",
  );
  assert.equal(first, "2 of 3 nodes ready, quorate, controller");
  assert.ok(second.includes(controller));
  const report = { ...buildStatusReport(nightOn("trixie")), controller };
  for (const line of formatStatusReport(report).split("\n")) assert.ok(line.length <= 80, line);
});

test("does not count an unhealthy online node as ready", () => {
  const red = nightOn("trixie", (cib) =>
    cib
      .replace(
        "</crm_config>",
        `<cluster_property_set id="p"><nvpair id="ps" name="node-health-strategy" value="migrate-on-red"/></cluster_property_set>$&`,
      )
      .replace(
        /(<node id="1" uname="node-01")\s*(\/>|>)/,
        (_, start: string, end: string) =>
          `${start}><instance_attributes id="h"><nvpair id="hd" name="#health_disk" value="red"/></instance_attributes>` +
          (end === "/>" ? "</node>" : ""),
      ),
  );
  assert.match(buildStatusReport(red).nodes[0]!.idle[0]!.text, /unhealthy: #health_disk/);
});

test("lists the nodes of a clone by name if no node is ready", () => {
  const report = buildStatusReport(nightOn("trixie"));
  const idle = [{ code: "node-offline", subject: "", text: "away" }] as const;
  const nodes = report.nodes.map((node) => ({ ...node, idle }));
  assert.match(formatStatusReport({ ...report, nodes }), /\n {3}web-clone +node-01, node-02\n/);
});

test("leaves room for the reasons despite a long name or a clone on many nodes", () => {
  const report = buildStatusReport(nightOn("trixie"));
  const nodes = Array.from({ length: 15 }, (_, at) => `node-${at + 1}`);
  const [first, ...others] = report.resources;
  const resources = [{ ...first!, id: "an-address-for-the-customers-of-a-large-company-01", nodes }, ...others];
  const text = formatStatusReport({ ...report, resources });
  assert.match(text, /\n {3}an-address-for-t…arge-company-01 +15 nodes/);
  assert.match(text, /\n! {2}off .* stopped: disabled by an o/);
});

test("shows the time and cause of a failover despite long node names", () => {
  const report = buildStatusReport(nightOn("bookworm"));
  const [from, to] = ["01", "02"].map((one) => `mail-${one}.dc1.example.org`);
  const failovers = [{ ...report.failovers[0]!, from: from!, to: to! }];
  assert.match(
    formatStatusReport({ ...report, failovers }),
    /\n {3}03:21:34 {2}mail {2}5 s {2}mail_service: not running\n {5}mail-01\.dc1\.example\.org > mail-02\.dc1\.example\.org\n/,
  );
});

test("the package's agents share a line while they are healthy, and otherwise follow the other resources", () => {
  const report = buildStatusReport(nightOn("trixie"));
  const textWith = (nodes: string[], state: "runs" | "stopped"): string =>
    formatStatusReport({
      ...report,
      helpers: state === "runs" ? ["smtp_check", "smtp_grace"] : [],
      failovers: [{ ...report.failovers[0]!, id: "smtp_grace" }],
      resources: [
        { ...report.resources.find(({ id }) => id === "web-clone")!, id: "smtp_check-clone", nodes },
        {
          id: "smtp_check",
          depth: 1,
          kind: "primitive",
          state: "runs",
          nodes,
          agent: "ocf:pulumi-pacemaker:smtp_check",
        },
        { id: "smtp_grace", depth: 0, kind: "primitive", state, nodes: [], agent: "ocf:pulumi-pacemaker:smtp_grace" },
        ...report.resources,
      ],
    });
  assert.deepEqual(textWith(["node-01", "node-02"], "runs").match(/.*smtp_.*/g), [
    "   helpers running: smtp_check, smtp_grace",
  ]);
  assert.match(
    textWith(["node-01"], "stopped"),
    /broken .*\n +smtp_check-clone .*\n +smtp_check .*\n! +smtp_grace .*\n\n/,
  );
});
