import assert from "node:assert/strict";
import { suite, test } from "node:test";
import type { DryRunResult, Operation, OperationResult } from "../../../provider/src/engine/preview/operation";
import type { ShadowCluster } from "../../../provider/src/engine/preview/shadow/cluster";
import { estimateTextWidth } from "../../../provider/src/cli/format/svg";
import type { ShadowState } from "../../../provider/src/engine/preview/shadow/state";
import { stoppedUnitEffects } from "../../../provider/src/engine/preview/shadow/systemd";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { formatPreviewMarkdown } from "../../../provider/src/cli/preview/markdown";
import { formatPreviewSvg } from "../../../provider/src/cli/preview/svg";
import { buildPreviewReport } from "../../../provider/src/cli/preview/report";
import { formatPreviewTable } from "../../../provider/src/cli/preview/table";
import { shadowEffects } from "../../../provider/src/engine/preview/dryRun";
import { resourceTypes } from "../../../provider/src/registry";
import { findHealthyHelpers } from "../../../provider/src/cli/preview/helpers";

const moment = (places: Record<string, string[]>): ShadowState => ({
  text: "<cib/>",
  crmMonXml: "",
  status: {
    quorate: true,
    maintenance: false,
    stopAll: false,
    fencing: false,
    nodes: ["one", "two"].map((name) => ({
      name,
      online: true,
      pending: false,
      standby: false,
      maintenance: false,
    })),
    resources: new Map(
      Object.entries(places).map(([id, nodes]) => [
        id,
        {
          id,
          agent: "",
          role: "Started",
          active: nodes.length > 0,
          orphaned: false,
          blocked: false,
          managed: true,
          failed: false,
          nodes,
        },
      ]),
    ),
    failures: [],
  } satisfies ClusterStatus,
});

const result = (resourceId: string, outcome: OperationResult["outcome"], why?: string): OperationResult => ({
  operation: {
    urn: `urn::${resourceId}`,
    name: resourceId,
    type: resourceTypes.get("primitive")!,
    verb: "create",
    inputs: { resourceId },
    isReplacement: false,
    after: [],
  } satisfies Operation,
  outcome,
  ...(why === undefined ? {} : { why }),
});

const shadow = {
  session: { connection: { hosts: ["192.0.2.11", "192.0.2.12"] } },
  initial: moment({ web: ["one"], theirs: ["two"], kept: ["two"] }),
  now: () => moment({ web: ["one"], theirs: ["one"], kept: ["two"], late: [] }),
  pending: [{ resource: "kept", action: "start", node: "two", blocked: false }],
  transitions: [
    [{ resource: "web", action: "stop", node: "one", blocked: false }],
    [],
    [
      { resource: "web", action: "start", node: "one", blocked: false },
      { resource: "theirs", action: "move", blocked: false, source: "two", target: "one" },
    ],
  ],
  foundRunning: new Map(),
  skippedCommands: [
    { node: "two", argv: ["/usr/bin/systemctl", "disable", "web.service"] },
    ...["two", "one"].map((node) => ({ node, argv: ["/usr/bin/systemctl", "stop", "late.service"] })),
  ],
} as unknown as ShadowCluster;

const report = buildPreviewReport(
  ["192.0.2.11", "192.0.2.12"],
  {
    shadow,
    stopped: new Map([["late", ["late is Stopped", "in standby: two"]]]),
    results: [
      result("web", "changed"),
      result("late", "created"),
      result("kept", "unchanged"),
      result("bad", "refused", "no\nnot | so, for a <group>"),
    ],
  },
  [...shadowEffects(shadow), ...stoppedUnitEffects(shadow.skippedCommands)],
);

suite("the preview report", () => {
  test("omits actions that were already blocked", () => {
    const stuck = { resource: "kept", action: "stop", node: "two", blocked: true };
    const effects = shadowEffects({
      ...shadow,
      pending: [stuck],
      transitions: [[stuck], ...shadow.transitions],
    } as ShadowCluster);
    assert.ok(effects.every(({ resource }) => resource !== "kept"));
    assert.ok(
      shadowEffects({ ...shadow, transitions: [[stuck]] } as unknown as ShadowCluster).some(
        ({ resource }) => resource === "kept",
      ),
    );
  });

  test("does not attribute effects to a resource with the same id in another cluster", () => {
    const theirs = result("web", "not looked at");
    const inputs = { resourceId: "web", connection: { hosts: ["b"] } };
    const here = { ...shadow, session: { connection: { hosts: ["a"] } } } as unknown as ShadowCluster;
    const text = formatPreviewTable(
      buildPreviewReport(
        ["a"],
        {
          shadow: here,
          stopped: new Map(),
          results: [
            result("web", "changed"),
            { ...theirs, operation: { ...theirs.operation, inputs, cluster: "different" } },
          ],
        },
        shadowEffects(here),
      ),
    );
    assert.match(text, /~ web {2}changed; restarts on one\n/);
    assert.match(text, /\? web {2}not simulated\n/);
  });

  test("has the effects and stopped resources as data", () => {
    assert.equal(report.transitions, 2);
    assert.deepEqual(report.stopped, { late: ["late is Stopped", "in standby: two"] });
    assert.deepEqual(
      report.effects.map(({ resource, disruption, declared }) => [resource, disruption, declared]),
      [
        ["web", "restart", true],
        ["theirs", "move", false],
        ["late.service", "stop", false],
      ],
    );
  });

  test("is formatted as a table", () => {
    assert.equal(
      formatPreviewTable(report),
      `Cluster of 192.0.2.11, 192.0.2.12:
  ~ web   changed; restarts on one
  + late  created
  ! bad   refused
      no
      not | so, for a <group>
    1 unchanged
Also affected, but not in this program:
    theirs moves from two to one
On the nodes:
    systemctl disable web.service on two
    systemctl stop late.service on one, two
Declared resources that would not run afterwards:
    late
      late is Stopped
      in standby: two
Regardless of this program, the cluster is about to start kept on two.
In total: 1 move, 1 restart; systemd stops late.service on one, two; 1 refused.
`,
    );
  });

  test("is formatted as Markdown, with cell contents escaped", () => {
    const text = formatPreviewMarkdown(report);
    assert.match(
      text,
      /^### What the cluster will do: 1 move, 1 restart; systemd stops late\.service on one, two; 1 refused$/m,
    );
    assert.match(text, /^\| `web` \| primitive \| changed \| restarts on one \|$/m);
    assert.match(text, /^\| `bad` \| primitive \| refused \| no<br>not \\\| so, for a &lt;group> \|$/m);
    assert.match(text, /^- `late`: late is Stopped; in standby: two$/m);
    assert.match(text, /^- `theirs` moves from two to one$/m);
    assert.doesNotMatch(text, /kept` \| primitive/);
  });

  test("is drawn with nodes as columns and resources as rows, before and after", () => {
    const svg = formatPreviewSvg(report);
    const count = (text: string) => svg.split(text).length - 1;
    assert.equal(count(">one</text>"), 2);
    assert.equal(count(">theirs</text>"), 1);
    // web and kept before and after; theirs goes and comes.
    assert.equal(count("<rect x="), 6);
    assert.match(svg, /<title>theirs: moves from two to one<\/title>/);
    assert.equal(count("#e9b4ab"), 1);
    assert.equal(count("#9cc48a"), 1);
  });

  test("is drawn without overlapping long names, which stay complete in their titles", () => {
    const nodes = ["mail-node-01.example.org", `${"m".repeat(60)}.example.org`];
    const ids = ["customer_portal_database_filesystem", "SAP_".repeat(25)];
    const places = Object.fromEntries(ids.map((id) => [id, nodes]));
    const long = { ...report, nodes, before: places, after: places };
    const svg = formatPreviewSvg(long);
    const drawn = [
      ...svg.matchAll(/<text x="([\d.]+)" y="([\d.]+)" text-anchor="(\w+)"><title>([^<]*)<\/title>([^<]*)</g),
    ].map(([, x, y, anchor, title, words = ""]) => {
      const width = estimateTextWidth(words);
      const left = Number(x) - (anchor === "end" ? width : width / 2);
      return { y, title, words, left, right: left + width };
    });
    assert.deepEqual(
      drawn.map(({ title }) => title),
      [...nodes, ...nodes, ...ids],
    );
    for (const whole of [nodes[0], ids[0]])
      assert.ok(
        drawn.some(({ words }) => words === whole),
        whole,
      );
    const ends = new Map<string | undefined, number>();
    for (const { y, words, left, right } of drawn) {
      assert.ok(left >= (ends.get(y) ?? 0) + 5, words);
      ends.set(y, right);
    }
    const width = Number(/width="(\d+)"/.exec(svg)![1]);
    assert.ok(Math.max(...ends.values()) < width);
  });

  test("shows what each node loss would stop, if requested", () => {
    const dryRun = { shadow, results: [], stopped: new Map() };
    const lost = (...stopped: string[]) =>
      buildPreviewReport(
        [],
        dryRun,
        [],
        [
          { lost: ["one"], stopped: new Map(stopped.map((id) => [id, ["so", "it | is"]])) },
          { lost: ["one", "two"], noQuorum: "2 are needed", stopped: new Map([["all", ["no quorum"]]]) },
        ],
      );
    assert.deepEqual(lost("web").losses?.[0], { lost: ["one"], stopped: { web: ["so", "it | is"] } });
    assert.match(
      formatPreviewTable(lost("web")),
      /\nAfter the loss of one, these resources would not run on any node:\n {4}web\n {6}so\n {6}it \| is\nAfter the loss of one and two \(no quorum: 2 are needed\), these resources would not run on any node:\n {4}all\n/,
    );
    assert.match(
      formatPreviewMarkdown(lost("web")),
      /^After the loss of one, these resources would not run on any node:\n\n- `web`: so; it \\\| is\n\nAfter/m,
    );
    // A loss that stops nothing is not listed.
    assert.doesNotMatch(formatPreviewTable(lost()), /After the loss of one, these/);
    assert.match(formatPreviewTable(lost()), /After the loss of one and two/);

    const kept = (...nodes: string[][]) =>
      buildPreviewReport(
        [],
        dryRun,
        [],
        nodes.map((one) => ({ lost: one, stopped: new Map() })),
      );
    for (const text of [formatPreviewTable, formatPreviewMarkdown]) {
      assert.match(text(kept(["one"], ["two"])), /^The declared resources survive the loss of any one node\.$/m);
      assert.match(
        text(kept(["one"], ["one", "two"])),
        /^The declared resources survive the loss of any 2 nodes at once\.$/m,
      );
      assert.doesNotMatch(text(lost()), /resources survive/);
      assert.doesNotMatch(text(report), /resources survive|loss of/);
    }
    assert.equal(report.losses, undefined);
  });
});

suite("the helpers of the package", () => {
  const declared = (
    kind: string,
    id: string,
    inputs = {},
    outcome: OperationResult["outcome"] = "created",
  ): OperationResult => ({
    outcome,
    operation: {
      ...result(id, outcome).operation,
      type: resourceTypes.get(kind)!,
      inputs: { resourceId: id, ...inputs },
    },
  });
  const files = (id: string, inputs: object): OperationResult =>
    declared("synchronizedFiles", id, inputs, "not looked at");
  const results = [
    files("agents", { files: "[secret]", folders: ["/usr/lib/ocf/lib/pulumi-pacemaker"] }),
    files("spool", { files: { "/etc/pulumi-pacemaker/spool": {} } }),
    files("mine", { files: { "/etc/mine": {} } }),
    declared("primitive", "smtp_noreset", {
      agent: "ocf:pulumi-pacemaker:smtp_noreset",
      options: { service: "smtp_service" },
    }),
    declared("clone", "smtp_noreset-clone"),
    declared("orderConstraint", "order-smtp_noreset"),
    declared("resourceGroup", "smtp"),
    declared("floatingIp", "ip"),
  ];
  const textOf = (change: Partial<DryRunResult>, format = formatPreviewTable): string => {
    const run = { shadow, results, stopped: new Map(), ...change };
    return format(buildPreviewReport(["a"], run, []), findHealthyHelpers(run));
  };

  test("share one line after the user's resources", () => {
    assert.deepEqual(textOf({}).split("\n").slice(1, 5), [
      "  + ip    created",
      "  + smtp  created",
      "  ? mine  not simulated",
      "    helpers of this package: 5 created",
    ]);
    assert.match(textOf({}, formatPreviewMarkdown), /`mine`.*\n\| helpers of this package \| \| 5 created/);
  });

  test("have their own line if they are refused or would not run", () => {
    assert.match(textOf({ stopped: new Map([["smtp_noreset", ["banned"]]]) }), /\+ smtp_noreset +created/);
    assert.match(textOf({ results: [{ ...results[0]!, outcome: "refused" }] }), /! agents +refused/);
  });
});
