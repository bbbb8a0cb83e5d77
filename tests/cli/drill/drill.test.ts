import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCorosyncTimeouts } from "../../../provider/src/cli/drill/target";
import { findOutages, findServedIntervals, type ClientProbe } from "../../../provider/src/cli/drill/outage";
import { parseFailoverLog, computeFailoverPhases } from "../../../provider/src/cli/drill/phases";
import { drillReportToJson, formatDrillReport, type DrillReport } from "../../../provider/src/cli/drill/report";
import { formatDrillSvg } from "../../../provider/src/cli/drill/svg";
import { parseSimulatedOutcome } from "../../../provider/src/pacemaker/model/simulation";

/** As two nodes of Pacemaker 2.1.5 have logged a standby. */
const journal = `1795713115.361405 node-03 pacemaker-controld[65]:  notice: State transition S_IDLE -> S_POLICY_ENGINE
1795713115.385608 node-01 pacemaker-controld[65]:  notice: Requesting local execution of stop operation for smtp_service on node-01
1795713117.725480 node-01 pacemaker-controld[65]:  notice: Result of stop operation for smtp_service on node-01: ok
1795713117.735381 node-01 pacemaker-controld[65]:  notice: Requesting local execution of stop operation for smtp_ip on node-01
1795713117.873312 node-01 pacemaker-controld[65]:  notice: Result of stop operation for smtp_ip on node-01: ok
1795713117.921161 node-02 pacemaker-controld[66]:  notice: Requesting local execution of start operation for smtp_ip on node-02
1795713118.143335 node-02 pacemaker-controld[66]:  notice: Result of start operation for smtp_ip on node-02: ok
1795713118.248516 node-02 pacemaker-controld[66]:  notice: Requesting local execution of start operation for smtp_service on node-02
1795713120.702142 node-02 postfix/master[2648]: daemon started -- version 3.7.11, configuration /etc/postfix
1795713122.606459 node-02 pacemaker-controld[66]:  notice: Result of start operation for smtp_service on node-02: ok
1795713206.548923 node-01 postfix/master[2690]: daemon started -- version 3.7.11, configuration /run/pulumi-pacemaker-drain
`;

const failover = {
  fault: 1795713115.1,
  served: 1795713120.9,
  address: "smtp_ip",
  service: "smtp_service",
  history: parseFailoverLog(journal),
};

const rounded = (phases: ReturnType<typeof computeFailoverPhases>) =>
  phases.map(({ name, from, to }) => [name, Math.round((to - from) * 100) / 100] as const);

describe("the phases of a failover", () => {
  test("come from Pacemaker's log, and the last ones from Postfix and the client", () => {
    assert.deepEqual(rounded(computeFailoverPhases(failover)), [
      ["detect", 0.29],
      ["stop", 2.49],
      ["address", 0.27],
      ["start", 2.56],
      ["banner", 0.2],
    ]);
  });

  test("begin with the first member that stops, whichever it is", () => {
    const milter = `1795713115.200000 node-01 pacemaker-controld[65]:  notice: Requesting local execution of stop operation for milter on node-01
1795713115.380000 node-01 pacemaker-controld[65]:  notice: Result of stop operation for milter on node-01: ok
`;
    const found = computeFailoverPhases({
      ...failover,
      history: parseFailoverLog(milter + journal),
      members: ["smtp_ip", "smtp_service", "milter"],
    });
    assert.deepEqual(rounded(found)[0], ["detect", 0.1]);
  });

  test("omit actions that did not happen and those of other resources", () => {
    const operations = failover.history.operations.filter(({ resource }) => resource !== "smtp_ip");
    const daemons: never[] = [];
    const alone = computeFailoverPhases({ ...failover, history: { operations, daemons } });
    assert.deepEqual(
      alone.map(({ name }) => name),
      ["detect", "stop", "banner"],
    );
    const other = { ...failover, address: "web_ip", service: "web" };
    assert.deepEqual(
      computeFailoverPhases(other).map(({ name }) => name),
      ["start", "banner"],
    );
  });

  test("omit events from before the fault", () => {
    const later = { ...failover, fault: 1795713117.9, served: 1795713121 };
    assert.deepEqual(
      computeFailoverPhases(later).map(({ name }) => name),
      ["detect", "address", "start", "banner"],
    );
  });
});

const probe = (ended: number, ok = true): ClientProbe => ({ began: ended - 5, ended, ok });
const probes = [probe(100), probe(120), probe(140), probe(160, false), probe(180, false), probe(1200), probe(1220)];

test("an outage is the longest gap between two responses, regardless of when the attempts ended", () => {
  const times = { faultAt: 130, revertedAt: 1210 };
  assert.deepEqual(findOutages(probes, times).outage, { from: 140, to: 1200 });
  assert.deepEqual(findOutages([...probes].reverse(), times).gaps, [{ from: 140, to: 1200 }]);
  assert.deepEqual(findServedIntervals(probes, 250), [
    { from: 100, to: 140 },
    { from: 1200, to: 1220 },
  ]);
});

test("every gap from the fault on counts, also one that has not ended", () => {
  const answers = [0, 900, 1000, 1020, 3000, 3020, 3060, 3080, 5000, 5020].map((at) => probe(at));
  const [failover, dropped, onReturn, last] = [
    { from: 1020, to: 3000 },
    { from: 3020, to: 3060 },
    { from: 3080, to: 5000 },
    { from: 5020, to: 135_020 },
  ];
  const seen = [...answers, probe(3040, false)];
  assert.deepEqual(findOutages(seen, { faultAt: 1010, revertedAt: 3070 }), {
    gaps: [failover, dropped, onReturn],
    outage: failover,
    failoverOutage: failover,
    onReturn,
  });
  assert.deepEqual(findOutages(seen, { faultAt: 1010, revertedAt: 3070, unservedAt: last.to }), {
    gaps: [failover, dropped, onReturn, last],
    outage: last,
    failoverOutage: failover,
    onReturn: last,
  });
});

test("a short time without an answer is a gap if a request was dropped in it, and not if the server was busy", () => {
  const times = { faultAt: 0, revertedAt: 2000 };
  const seen = [100, 500, 900, 1200].map((at) => probe(at));
  assert.deepEqual(findOutages(seen, times).gaps, []);
  const repeated = { began: 180, ended: 1190, ok: true };
  assert.deepEqual(findOutages([...seen, repeated], times).gaps, [{ from: 100, to: 500 }]);
});

const outage = { from: 1795713115500, to: 1795713120900 };

const report: DrillReport = {
  kind: "standby",
  target: "smtp-stack",
  address: "192.0.2.25",
  port: 25,
  from: "node-01",
  to: "node-02",
  fault: 1795713115100,
  greets: true,
  gaps: [outage],
  outage,
  failoverOutage: outage,
  onReturn: { from: 1795713125000, to: 1795713125040 },
  phases: computeFailoverPhases(failover),
  probes: 400,
  failedProbes: 200,
  sessionsReset: 1,
  connectionsRefused: 140,
  longestWaitMs: 20,
  mail: {
    sent: 20,
    accepted: 9,
    refused: 1,
    unanswered: 10,
    delivered: 7,
    unread: [],
    queued: { "node-01": 2 },
  },
  bounds: { monitorIntervalMs: 30_000, tokenMs: 3650, consensusMs: 4380 },
};

test("formats the report as a table, and as JSON with milliseconds", () => {
  assert.equal(
    formatDrillReport(report),
    `standby: smtp-stack (192.0.2.25:25) from node-01 to node-02
outage seen by the client         5.40 s
  detect                          0.29 s
  stop                            2.49 s
  address                         0.27 s
  start                           2.56 s
  banner                          0.20 s
outage after reverting the fault  0.04 s
connections refused               140
sessions reset                    1
longest wait of a client          0.02 s
mail                              20 sent, 9 accepted, 1 refused, 10 without an answer
  delivered or in transit         7
  in the queue of node-01         2
detected                          at once: the cluster is notified directly
`,
  );
  const json = drillReportToJson(report) as Record<string, unknown>;
  assert.equal(json.outageMs, 5400);
  assert.equal(json.outageBeganMs, 400);
  assert.deepEqual(json.phases, { detect: 286, stop: 2488, address: 270, start: 2559, banner: 198 });
  assert.match(
    formatDrillReport({ ...report, kind: "cut" }),
    /detected within +8.03 s: corosync's token and consensus/,
  );
  assert.match(
    formatDrillReport({ ...report, kind: "kill" }),
    /detected within +30.00 s: the monitor's interval \(monitorInterval\)\n$/,
  );
  const bounds = { ...report.bounds, hasMainProcess: false };
  assert.match(
    formatDrillReport({ ...report, kind: "kill", bounds }),
    /detected within .*\n {2}once systemd sees it +when the last of its processes has exited: systemd does not know the unit's main process/,
  );
});

test("each format has every gap, and says first that mail is down", () => {
  const last = { from: report.fault + 10_000, to: report.fault + 140_000 };
  const down = { ...report, gaps: [outage, last], outage: last, onReturn: last, downAtEnd: "no answer" };
  assert.deepEqual(formatDrillReport(down).replace(/ +/g, " ").split("\n").slice(0, 7), [
    "MAIL IS DOWN: no answer",
    "standby: smtp-stack (192.0.2.25:25) from node-01 to node-02",
    "outage seen by the client 135.40 s in 2 gaps, the longest 130.00 s",
    " 0.40 s after the fault 5.40 s",
    " 10.00 s after the fault 130.00 s",
    "outage before reverting the fault 5.40 s",
    " detect 0.29 s",
  ]);
  const json = drillReportToJson(down) as Record<string, unknown>;
  assert.equal(Object.keys(json)[0], "downAtEnd");
  assert.deepEqual([json.outageMs, json.totalOutageMs, json.failoverOutageMs], [130_000, 135_400, 5400]);
  assert.deepEqual(json.gaps, [
    { beganMs: 400, durationMs: 5400 },
    { beganMs: 10_000, durationMs: 130_000 },
  ]);
  assert.match(
    formatDrillSvg(down, []),
    />MAIL IS DOWN\. standby: .*, 135.40 s without an answer in 2 gaps<[^]*no answer: 5.40 s[^]*no answer: 130.00 s/,
  );
  assert.match(formatDrillReport({ ...down, greets: false }), /^THE SERVICE IS DOWN: /);
});

test("the table adds up the gaps beyond the ten longest", () => {
  const gaps = Array.from({ length: 12 }, (_, index) => {
    const from = report.fault + 2000 * index;
    return { from, to: from + 100 * (index + 1) };
  });
  assert.match(formatDrillReport({ ...report, gaps }), /7.80 s in 12 gaps.*\n {2}4.00 s after[^]*in 2 more +0.30 s\n/);
});

test("a report names what limits the detection of a hang, and of a crash that systemd reports", () => {
  const lastLine = (kind: DrillReport["kind"], bounds: object) =>
    formatDrillReport({ ...report, kind, bounds: { ...report.bounds, ...bounds } })
      .trimEnd()
      .split("\n")
      .at(-1)!
      .replace(/ +/g, " ");
  const healthCheck = { intervalMs: 5000, timeoutMs: 3000, failures: 3 };
  assert.equal(
    lastLine("hang", { healthCheck }),
    "detected within 14.00 s: the health check (healthCheck: interval 5 s, timeout 3 s, failures 3)",
  );
  const longInterval = { ...healthCheck, intervalMs: 30_000 };
  assert.match(lastLine("hang", { healthCheck: longInterval }), /within 39.00 s/);
  assert.match(lastLine("hang", { healthCheck: { ...longInterval, isHot: true } }), /within 63.00 s/);
  assert.equal(
    lastLine("hang", {}),
    "detected not by Pacemaker: systemd counts a hung service as active, and no health check runs (healthCheck)",
  );
  assert.equal(
    lastLine("kill", { reportsCrashes: true, hasMainProcess: false }),
    "detected at once: systemd reports the crash to Pacemaker",
  );
});

test("reports a hang without recovery as no failover in each format", () => {
  const hung: DrillReport = { ...report, kind: "hang", to: "node-01", phases: [], noFailoverWithinMs: 40_000 };
  assert.equal(
    formatDrillReport(hung).split("\n")[0],
    "hang: smtp-stack (192.0.2.25:25) on node-01: no failover within 40 s",
  );
  assert.match(formatDrillSvg(hung, []), /on node-01: no failover within 40 s/);
  const json = drillReportToJson(hung) as Record<string, unknown>;
  assert.equal(json.noFailoverWithinMs, 40_000);
});

test("the SVG shows a bar for each phase and the client's view on one timeline", () => {
  const seen = [...[115_000, 115_200, 115_500].map((one) => probe(1795713e6 + one)), probe(1795713120900)];
  const svg = formatDrillSvg({ ...report, target: 'a<b&"c' }, seen);
  for (const name of ["detect", "stop", "address", "start", "banner"])
    assert.match(svg, new RegExp(`<title>${name}: \\d\\.\\d\\d s</title>`));
  assert.match(svg, /a&lt;b&amp;&quot;c from node-01/);
  assert.doesNotMatch(svg, /NaN|undefined|Infinity/);
  const bars = [...svg.matchAll(/<rect x="([\d.]+)" y="92" width="([\d.]+)"/g)];
  bars.slice(1).forEach(([, x], index) => {
    const [, before, width] = bars[index]!;
    assert.ok(Math.abs(Number(before) + Number(width) - Number(x)) < 0.2);
  });
});

test("the SVG labels a long outage, keeps a short one visible, and truncates long names", () => {
  const { fault } = report;
  const ending = (ms: number) =>
    formatDrillSvg(
      {
        ...report,
        gaps: [{ from: fault, to: fault + ms }],
        outage: { from: fault, to: fault + ms },
        phases: [],
        from: "node-01.mail.a-department.example.org",
        to: "node-02.mail.a-department.example.org",
        target: "the-relay-of-all-that-leaves-the-company",
      },
      [fault - 100, fault, fault + ms, fault + ms + 100].map((at) => probe(at)),
    );
  assert.match(ending(1_500_000), />600 s</);
  assert.equal(ending(160).match(/<title>served</g)?.length, 2);
  const [, x, title] = /<text x="(\d+)" y="16"[^>]*>([^<]*)</.exec(ending(160))!;
  assert.match(title!, /…, 0.16 s without an answer$/);
  assert.ok(Number(x) + title!.length * 7 < 900);
});

test("reads corosync's timeouts if it reports them", () => {
  assert.deepEqual(
    parseCorosyncTimeouts(
      "runtime.config.totem.token (u32) = 3650\nruntime.config.totem.token_warning (u32) = 75\nruntime.config.totem.consensus (u32) = 4380\n",
    ),
    { tokenMs: 3650, consensusMs: 4380 },
  );
  assert.deepEqual(parseCorosyncTimeouts(""), {});
});

test("reads only the final placement from a simulation", () => {
  const resource = (node: string) =>
    `<resources><group id="g"><resource id="smtp_ip" role="Started"><node name="${node}"/></resource></group></resources>`;
  const text = `<pacemaker-result><cluster_status>${resource("node-01")}</cluster_status><actions/><revised_cluster_status>${resource("node-02")}</revised_cluster_status></pacemaker-result>`;
  assert.deepEqual(parseSimulatedOutcome(text).get("smtp_ip"), [{ role: "Started", nodes: ["node-02"] }]);
  assert.throws(() => parseSimulatedOutcome("<pacemaker-result/>"), /outcome/);
});
