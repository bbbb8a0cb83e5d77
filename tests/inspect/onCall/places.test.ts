import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { explainResources, type Answer } from "../../../provider/src/cli/explain/answer";
import { formatExplanation } from "../../../provider/src/cli/explain/text";
import { computeLayout } from "../../../provider/src/cli/graph/layout";
import type { ClusterInspection } from "../../../provider/src/inspect/diagnosis/inspectCluster";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { resolveMeta, commandToRemoveMeta } from "../../../provider/src/pacemaker/model/inherited";
import { parsePlacement } from "../../../provider/src/pacemaker/model/placement";
import { explainAsJson, nightOn, suites, type Suite } from "./situations";
import type { DiagnosticJson } from "../../../provider/src/inspect/diagnosis/diagnostic";

const answer = (situation: ClusterInspection, id: string): Answer<DiagnosticJson> =>
  explainAsJson(situation, [id]).answers[0]!;

/** The night on which node-02 has died, and could not be fenced: Pacemaker counts as active what it ran. */
const deadNode = (suite: Suite): ClusterInspection =>
  nightOn(
    suite,
    (cib) => cib.replace(/(name="stonith-enabled" value=)"false"/, `$1"true"`),
    (seen) =>
      seen.replace(
        /(<node name="node-02" id="2" )online="true"([^>]*) unclean="false"/g,
        `$1online="false"$2 unclean="true"`,
      ),
  );

const resource = (id: string, agent: string, node?: string): string =>
  `<resource id="${id}" resource_agent="${agent}" role="${node ? "Started" : "Stopped"}" active="${node !== undefined}" managed="true" ` +
  `failed="false">${node ? `<node name="${node}"/>` : ""}</resource>`;

const withBundle = (suite: Suite, primitive: string, replicas: string[][], failures = "") =>
  nightOn(
    suite,
    (cib) =>
      cib.replace(
        /<resources>/,
        `$&<bundle id="httpd-bundle"><podman image="httpd" replicas="2"/>${primitive}</bundle>`,
      ),
    (seen) =>
      seen
        .replace("<failures>", `$&${failures}`)
        .replace(
          "<nodes>",
          `$&<node name="httpd-bundle-0" id="httpd-bundle-0" online="true" type="remote" id_as_resource="httpd-bundle-podman-0"/>`,
        )
        .replace(
          "<resources>",
          `$&<bundle id="httpd-bundle" type="podman">${replicas
            .map((all, at) => `<replica id="${at}">${all.join("")}</replica>`)
            .join("")}</bundle>`,
        ),
  );

for (const suite of suites)
  describe(`resource locations (${suite})`, () => {
    test("treats the resources of a lost node as down until the node is fenced", () => {
      const situation = deadNode(suite);
      const mail = answer(situation, "mail");
      assert.equal(mail.state, "stopped");
      assert.deepEqual(mail.nodes, []);
      assert.match(mail.causes[0]!.why, /^node-02 has to be fenced first/);
      assert.ok(mail.evidence.includes("mail_ip is still considered active on node-02, which is offline"));
      assert.deepEqual(answer(situation, "web-clone").nodes, ["node-01"]);
      const { boxes: units, columns } = computeLayout(situation);
      const drawn = units.find(({ id }) => id === "mail")!;
      assert.equal(columns[drawn.column]!.label, "not running");
      assert.ok(drawn.lines.every(({ runs }) => !runs));
    });

    test("a bundle runs on the nodes of its containers", () => {
      const situation = withBundle(suite, `<primitive id="httpd" class="ocf" provider="heartbeat" type="apache"/>`, [
        [
          resource("httpd", "ocf:heartbeat:apache", "httpd-bundle-0"),
          resource("httpd-bundle-podman-0", "ocf:heartbeat:podman", "node-02"),
          resource("httpd-bundle-0", "ocf:pacemaker:remote", "node-02"),
        ],
      ]);
      const bundle = answer(situation, "httpd-bundle");
      assert.deepEqual(bundle.nodes, ["node-02"]);
      assert.deepEqual(
        bundle.elsewhere.map(({ node }) => node),
        ["node-01", "node-03"],
      );
    });

    test("a bundle without a primitive runs on the nodes of its containers", () => {
      const containers = (second?: string) =>
        withBundle(suite, "", [
          [resource("httpd-bundle-podman-0", "ocf:heartbeat:podman", "node-01")],
          [resource("httpd-bundle-podman-1", "ocf:heartbeat:podman", second)],
        ]);
      const whole = answer(containers("node-02"), "httpd-bundle");
      assert.deepEqual([whole.state, ...whole.nodes], ["runs", "node-01", "node-02"]);
      const half = answer(containers(), "httpd-bundle");
      assert.equal(half.state, "partly stopped");
      assert.deepEqual(half.wrong, ["httpd-bundle-podman-1"]);
      const { boxes: units } = computeLayout(containers());
      assert.deepEqual(
        units.find(({ id }) => id === "httpd-bundle")!.lines.map((l) => l.id),
        ["httpd-bundle-podman-0", "httpd-bundle-podman-1"],
      );
    });

    test("suggests managing a bundle without a primitive by the bundle's id", () => {
      const unmanaged = (id: string, node: string) =>
        resource(id, "ocf:heartbeat:podman", node).replace('managed="true"', 'managed="false"');
      const { remarks } = explainAsJson(
        withBundle(suite, "", [
          [unmanaged("httpd-bundle-podman-0", "node-01")],
          [unmanaged("httpd-bundle-podman-1", "node-02")],
        ]),
        ["httpd-bundle"],
      );
      assert.deepEqual(
        remarks.find(({ why }) => why.includes("unmanaged")),
        { why: "httpd-bundle is unmanaged", commands: ["pcs resource manage httpd-bundle"] },
      );
    });

    test("suggests the bundle command to remove a meta attribute of a bundle", () => {
      const { cib } = withBundle(suite, "", []);
      const placement = parsePlacement(
        cib.text.replace(
          /<bundle id="httpd-bundle">/,
          `$&<meta_attributes id="hm"><nvpair id="hr" name="maintenance" value="true"/></meta_attributes>`,
        ),
      );
      assert.equal(
        commandToRemoveMeta(resolveMeta(placement, "httpd-bundle", "maintenance", 0)!, "maintenance"),
        "pcs resource bundle update httpd-bundle meta maintenance=",
      );
    });

    test("explains a stopped bundle without a primitive, and the resources that depend on it", () => {
      const disabled = withBundle(suite, "", [
        [resource("httpd-bundle-podman-0", "ocf:heartbeat:podman")],
        [resource("httpd-bundle-podman-1", "ocf:heartbeat:podman")],
      ]);
      const { cib, status, from } = disabled;
      const text = cib.text
        .replace(
          /(<bundle id="httpd-bundle">)(<podman [^>]*>)/,
          `$1<meta_attributes id="hm"><nvpair id="hr" name="target-role" value="Stopped"/></meta_attributes>$2`,
        )
        .replaceAll(/<rsc_location id="ban-[^>]*>/g, "")
        .replace("</constraints>", `<rsc_order id="o" first="httpd-bundle" then="banned"/>$&`);
      const situation: ClusterInspection = {
        from,
        status,
        history: [],
        cib: parseCib(text),
        evidence: { ...disabled.evidence, placement: parsePlacement(text) },
      };
      const why = {
        why: "httpd-bundle is disabled by an operator (target-role=Stopped)",
        commands: ["pcs resource enable httpd-bundle"],
      };
      assert.deepEqual(answer(situation, "httpd-bundle").causes, [why]);
      assert.deepEqual(answer(situation, "banned").causes, [
        { why: "banned starts only after httpd-bundle, which is Stopped (constraint o)", commands: [] },
        why,
      ]);
    });

    test("each container is drawn where it runs", () => {
      const { boxes: units } = computeLayout(
        withBundle(
          suite,
          "",
          ["node-01", "node-02", undefined].map((node, at) => [
            resource(`httpd-bundle-podman-${at}`, "ocf:heartbeat:podman", node),
          ]),
        ),
      );
      assert.deepEqual(
        units.filter(({ id }) => id === "httpd-bundle").map(({ lines }) => lines.map(({ id }) => id.slice(-1))),
        [["0", "2"], ["1"]],
      );
    });

    test("reports the container failure of a stopped bundle", () => {
      const stopped = withBundle(
        suite,
        `<primitive id="httpd" class="ocf" provider="heartbeat" type="apache"/>`,
        [
          [
            resource("httpd", "ocf:heartbeat:apache"),
            resource("httpd-bundle-podman-0", "ocf:heartbeat:podman"),
            resource("httpd-bundle-0", "ocf:pacemaker:remote"),
          ],
        ],
        `<failure op_key="httpd-bundle-podman-0_start_0" node="node-01" exitstatus="error" exitreason="no such image" exitcode="1" ` +
          `status="complete" task="start"/>`,
      );
      assert.deepEqual(answer(stopped, "httpd-bundle").causes, [
        {
          why:
            'httpd-bundle-podman-0 failed to start on node-01: error ("no such image"), exit code 1; ' +
            "see the cluster's log on node-01",
          commands: [],
        },
        {
          why: "once that is fixed, Pacemaker tries again after the failures are cleared",
          commands: ["pcs resource cleanup httpd-bundle"],
        },
      ]);
    });

    test("does not attribute to a bundle the failures of another bundle whose id has the same prefix", () => {
      const situation = withBundle(
        suite,
        `<primitive id="httpd" class="ocf" provider="heartbeat" type="apache"/>`,
        [
          [
            resource("httpd", "ocf:heartbeat:apache"),
            resource("httpd-bundle-podman-0", "ocf:heartbeat:podman"),
            resource("httpd-bundle-api-podman-0", "ocf:heartbeat:podman"),
          ],
        ],
        `<failure op_key="httpd-bundle-api-podman-0_start_0" node="node-01" exitstatus="error" exitreason="" exitcode="1" ` +
          `status="complete" task="start"/>`,
      );
      const { causes, evidence } = answer(situation, "httpd-bundle");
      assert.doesNotMatch(JSON.stringify([causes, evidence]), /bundle-api/);
    });

    test("explains the location of a member by the location of its group", () => {
      const text = formatExplanation(explainResources(nightOn(suite), ["mail_service"]), true);
      assert.doesNotMatch(text, /for an unknown reason/);
      const moved = nightOn(suite, (cib) =>
        cib.replace(/<transient_attributes id="1">[^]*?<\/transient_attributes>/, ""),
      );
      assert.equal(
        answer(moved, "mail_service").elsewhere[0]!.why[0]!.why,
        answer(moved, "mail").elsewhere[0]!.why[0]!.why,
      );
    });
  });
