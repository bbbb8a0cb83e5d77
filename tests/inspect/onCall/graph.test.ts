import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { parseXml } from "../../../provider/src/pacemaker/model/xml";
import { renderClusterGraph } from "../../../provider/src/cli/graph/svg";
import { computeLayout } from "../../../provider/src/cli/graph/layout";
import { nightOn, suites } from "./situations";

const container = `<node name="httpd-bundle-0" id="httpd-bundle-0" online="true" type="remote" id_as_resource="httpd-bundle-docker-0"/>`;
const running = (id: string, agent: string, node: string): string =>
  `<resource id="${id}" resource_agent="${agent}" role="Started" active="true" managed="true" failed="false"><node name="${node}"/></resource>`;
const bundle = `<bundle id="httpd-bundle" type="docker"><replica id="0">${[
  running("httpd", "ocf:heartbeat:apache", "httpd-bundle-0"),
  running("httpd-bundle-docker-0", "ocf:heartbeat:docker", "node-02"),
  running("httpd-bundle-0", "ocf:pacemaker:remote", "node-02"),
].join("")}</replica></bundle>`;

for (const suite of suites)
  describe(`the cluster graph (${suite})`, () => {
    const night = nightOn(suite);
    const layout = computeLayout(night);

    test("draws each resource in the column of its node, and stopped resources in a separate column", () => {
      const places = layout.boxes.map(({ id, column }) => `${id} ${layout.columns[column]!.label}`);
      assert.deepEqual(places, [
        "mail node-02",
        "web-clone node-01",
        "web-clone node-02",
        "db-clone node-01",
        "db-clone node-02",
        "web_ip node-01",
        "off not running",
        "banned not running",
        "broken node-02",
      ]);
    });

    test("boxes do not overlap, and stay inside the picture", () => {
      for (const [at, one] of layout.boxes.entries()) {
        assert.ok(one.x + one.width < layout.width, one.id);
        assert.ok(one.y + one.height < layout.height, one.id);
        for (const other of layout.boxes.slice(at + 1))
          assert.ok(
            one.column !== other.column || one.y + one.height <= other.y || other.y + other.height <= one.y,
            `${one.id} and ${other.id}`,
          );
      }
    });

    test("draws members in order, marks stopped ones, and draws constraints as arrows", () => {
      const svg = renderClusterGraph(night);
      parseXml(svg);
      const at = (words: string): number => {
        assert.ok(svg.includes(words), words);
        return svg.indexOf(words);
      };
      assert.ok(at(">mail_ip  192.0.2.25<") < at(">mail_service<"));
      at(">off  ✗<");
      at(">node-03 (runs nothing)<");
      at("<title>web-then-ip: web-clone starts first, then web_ip</title>");
      at("<title>ip-with-web: web_ip runs only where web-clone</title>");
      assert.doesNotMatch(svg, /NaN|undefined|Infinity/);
    });

    test("draws a resource in a container on the container's node", () => {
      const { columns, boxes: units } = computeLayout(
        nightOn(
          suite,
          (cib) =>
            cib.replace(
              "<resources>",
              `<resources><bundle id="httpd-bundle"><docker image="pcmk:http"/><network ip-range-start="192.0.2.131"/>
                <primitive id="httpd" class="ocf" provider="heartbeat" type="apache"/></bundle>`,
            ),
          (seen) => seen.replace("<nodes>", `<nodes>${container}`).replace("<resources>", `<resources>${bundle}`),
        ),
      );
      assert.deepEqual(
        columns.map(({ label }) => label),
        ["node-01", "node-02", "node-03 (runs nothing)", "not running"],
      );
      const { column, lines } = units.find(({ id }) => id === "httpd-bundle")!;
      assert.equal(columns[column]!.label, "node-02");
      assert.deepEqual(
        lines.map(({ id, runs }) => [id, runs]),
        [["httpd", true]],
      );
    });

    test("truncates long names to their box, and keeps the legend inside the picture", () => {
      const long = "SAP_".repeat(25);
      const svg = renderClusterGraph(
        nightOn(
          suite,
          (cib) =>
            cib
              .replaceAll("broken", `broken_${long}`)
              .replace(
                "</constraints>",
                `<rsc_colocation id="apart" rsc="off" with-rsc="banned" score="-INFINITY"/></constraints>`,
              ),
          (seen) =>
            seen.replaceAll("broken", `broken_${long}`).replace(/<node name="node-0[23]" id="\d" online[^>]*>/g, ""),
        ),
      );
      const width = Number(/width="(\d+)/.exec(svg)![1]);
      const drawn = [...svg.matchAll(/<text x="([\d.]+)" [^>]*"start"[^>]*>([^<]*)</g)];
      assert.ok(drawn.some(([, , words]) => words === "never runs where"));
      for (const [, x, words] of drawn) assert.ok(Number(x) + words!.length * 6 < width, words);
    });

    test("does not label a node in maintenance as running nothing", () => {
      const { columns } = computeLayout(
        nightOn(suite, undefined, (seen) =>
          seen.replace(/(<node name="node-02" id="2"[^>]* )maintenance="false"/g, `$1maintenance="true"`),
        ),
      );
      assert.equal(columns[1]!.label, "node-02 (not ready)");
    });
  });
