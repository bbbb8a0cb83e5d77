import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { explainResources, listExplainableIds, type Answer } from "../../../provider/src/cli/explain/answer";
import { formatExplanation } from "../../../provider/src/cli/explain/text";
import { explainAsJson, nightOn, suites } from "./situations";
import type { DiagnosticJson } from "../../../provider/src/inspect/diagnosis/diagnostic";

for (const suite of suites)
  describe(`explain (${suite})`, () => {
    const night = nightOn(suite);
    const unit = suite === "bookworm" ? "postfix@-" : "postfix";
    const notRunning = suite === "bookworm" ? "not running" : "Not running";

    test("lists every cause with the command that fixes it, and the notes", () => {
      const { answers, remarks } = explainAsJson(night);
      assert.deepEqual(
        answers.map(({ id, state, nodes }) => [id, state, ...nodes]),
        [
          ["mail", "runs", "node-02"],
          ["web-clone", "runs", "node-01", "node-02"],
          ["db-clone", "not promoted", "node-01", "node-02"],
          ["web_ip", "runs", "node-01"],
          ["off", "stopped"],
          ["banned", "stopped"],
          ["broken", "failed", "node-02"],
        ],
      );
      const commandsFor = (asked: string) =>
        answers.find(({ id }) => id === asked)!.causes.flatMap(({ commands }) => commands);
      assert.deepEqual(commandsFor("off"), ["pcs resource enable off"]);
      assert.deepEqual(
        commandsFor("banned"),
        ["1", "2", "3"].map((n) => `pcs constraint delete ban-${n}`),
      );
      assert.equal(commandsFor("broken").at(-1), "pcs resource cleanup broken");
      assert.deepEqual(remarks, [
        { why: "node-03 is in standby", commands: ["pcs node unstandby node-03"] },
        {
          why:
            `at 03:21:34 mail_service failed to monitor on node-01: ${notRunning}, exit code 7; ` +
            `see "journalctl -u ${unit}" on node-01; it is running again, and may move back to node-01 immediately when ` +
            `the failure is cleaned up (like prefers it)`,
          commands: ["pcs resource cleanup mail_service"],
        },
      ]);
    });

    test("reports standby as the cause instead of an old failure if every node is in standby", () => {
      const idle = nightOn(suite, undefined, (seen) =>
        seen
          .replaceAll('standby="false"', 'standby="true"')
          .replaceAll(
            /(<resource id="mail_\w+"[^>]*) role="Started" active="true"([^>]*)>\s*<node [^>]*>\s*<\/resource>/g,
            '$1 role="Stopped" active="false"$2/>',
          ),
      );
      assert.deepEqual(explainAsJson(idle, ["mail"]).answers[0]!.causes, [
        { why: "in standby: node-01, node-02, node-03", commands: ["pcs node unstandby node-01 node-02 node-03"] },
      ]);
    });

    test("suggests crm_attribute for a transient standby", () => {
      const drilled = nightOn(suite, (cib) =>
        cib
          .replace(/<instance_attributes id="nodes-3">[^]*?<\/instance_attributes>/, "")
          .replace('<instance_attributes id="status-3">', '$&<nvpair id="s3" name="standby" value="on"/>'),
      );
      assert.deepEqual(explainAsJson(drilled).remarks.find(({ why }) => why === "node-03 is in standby")?.commands, [
        "crm_attribute --node node-03 --name standby --lifetime reboot --delete",
      ]);
    });

    test("notes a leftover ban even if the resource is running", () => {
      const banned = nightOn(suite, (cib) =>
        cib.replace(
          "</constraints>",
          `<rsc_location id="cli-ban-web_ip-on-node-02" rsc="web_ip" role="Started" node="node-02" score="-INFINITY"/>$&`,
        ),
      );
      assert.ok(
        explainAsJson(banned).remarks.some(({ commands }) =>
          commands.includes("pcs constraint delete cli-ban-web_ip-on-node-02"),
        ),
      );
    });

    test("explains why a running resource is not on the other nodes", () => {
      assert.equal(
        formatExplanation(explainResources(night, ["mail"]), true).split("\n\n")[0],
        `mail runs on node-02.
  Not on node-01: mail_service is excluded from node-01 because it failed there
    (fail-count 1, migration-threshold 1)
        pcs resource cleanup mail_service
  Not on node-03: node-03 is in standby
        pcs node unstandby node-03`,
      );
    });

    test("accepts any object that contains resources, including a tag", () => {
      const tagged = nightOn(suite, (cib) =>
        cib.replace(
          "</configuration>",
          `<tags><tag id="ours"><obj_ref id="off"/><obj_ref id="mail"/></tag></tags></configuration>`,
        ),
      );
      assert.ok(listExplainableIds(tagged).includes("ours"));
      assert.deepEqual(
        explainAsJson(tagged, ["ours", "off", "db"]).answers.map(({ id }) => id),
        ["off", "mail", "db"],
      );
    });

    test("suggests fixing the required resource instead of deleting the dependency", () => {
      const bound = nightOn(suite, (cib) =>
        cib.replace("</constraints>", `<rsc_order id="off-first" first="off" then="banned"/></constraints>`),
      );
      const [{ causes }] = explainAsJson(bound, ["banned"]).answers as [Answer<DiagnosticJson>];
      const bond = causes.find(({ why }) => why.includes("off-first"));
      assert.equal(bond?.why, "banned starts only after off, which is Stopped (constraint off-first)");
      assert.deepEqual(bond.commands, []);
      assert.ok(causes.some(({ commands }) => commands.includes("pcs resource enable off")));
    });

    test("reports clone-max as a cause only if it is 0", () => {
      const limitedTo = (most: number): string[] => {
        const limited = nightOn(suite, (cib) =>
          cib.replace(
            /<primitive id="banned"[^>]*>/,
            `<clone id="few"><meta_attributes id="few-meta"><nvpair id="few-max" name="clone-max" value="${most}"/></meta_attributes>$&</clone>`,
          ),
        );
        const { causes } = explainAsJson(limited, ["few"]).answers[0]!;
        return causes.flatMap(({ commands }) => commands);
      };
      const bans = [1, 2, 3].map((n) => `pcs constraint delete ban-${n}`);
      assert.deepEqual(limitedTo(1), bans);
      assert.deepEqual(limitedTo(0), ["pcs resource meta few clone-max=", ...bans]);
    });

    test("does not report a failed instance as running again because other instances run", () => {
      const cloned = nightOn(suite, (cib) =>
        cib.replace(/<group id="mail">[^]*?<\/group>/, `<clone id="mail-clone">$&</clone>`),
      );
      assert.match(
        explainAsJson(cloned).remarks.at(-1)!.why,
        /mail_service failed to monitor on node-01: .*; it is not running there now$/,
      );
    });

    /** The commands of `explain mail` that clean up, after the last operation of Postfix on a node has been changed. */
    const cleanupsAfter = (node: string, task: string, exitCode: number): string[] => {
      const last = new RegExp(`(<node_state [^>]*uname="${node}"[^]*?<lrm_rsc_op id="mail_service_last_0")[^>]*>`);
      const changed = nightOn(suite, (cib) =>
        cib.replace(last, `$1 operation="${task}" rc-code="${exitCode}" interval="0" last-rc-change="1797564097"/>`),
      );
      const { answers, remarks } = explainAsJson(changed, ["mail"]);
      const all = [...remarks, ...answers[0]!.elsewhere.flatMap(({ why }) => why)];
      return [...new Set(all.flatMap(({ commands }) => commands).filter((one) => one.includes("cleanup")))];
    };

    test("offers no cleanup while Pacemaker starts or stops the unit on the node where it has failed", () => {
      assert.deepEqual(cleanupsAfter("node-01", "stop", 193), []);
      assert.deepEqual(cleanupsAfter("node-01", "start", 193), []);
      assert.deepEqual(cleanupsAfter("node-02", "start", 193), ["pcs resource cleanup mail_service"]);
    });

    test("ends the unit before the cleanup of a failed stop, also if the resource runs elsewhere", () => {
      assert.deepEqual(cleanupsAfter("node-01", "stop", 1), [
        `systemctl kill --signal=KILL ${unit}.service; systemctl stop ${unit}.service; pcs resource cleanup mail_service node=node-01`,
      ]);
    });

    test("suggests a cleanup for a node that a failure put in standby", () => {
      const failed = nightOn(suite, undefined, (seen) =>
        seen.replaceAll(`standby="true" standby_onfail="false"`, `standby="true" standby_onfail="true"`),
      );
      const [{ elsewhere }] = explainAsJson(failed, ["web_ip"]).answers as [Answer<DiagnosticJson>];
      assert.deepEqual(elsewhere.at(-1), {
        node: "node-03",
        why: [{ why: "node-03 is in standby after a failure (on-fail=standby)", commands: ["pcs resource cleanup"] }],
      });
      const [{ evidence }] = explainAsJson(failed, ["broken"]).answers as [Answer<DiagnosticJson>];
      assert.ok(
        evidence.includes(
          `node-03 is in standby after a failure (on-fail=standby): run "pcs resource cleanup" to undo this`,
        ),
        evidence.join("\n"),
      );
    });

    /** Why `banned` does not run where these constraints are all that it has. */
    const causesUnder = (constraints: string, look?: (seen: string) => string) => {
      const change = (cib: string): string =>
        cib.replaceAll(/<rsc_location id="ban-[^>]*>/g, "").replace("</constraints>", `${constraints}</constraints>`);
      const { answers } = explainAsJson(nightOn(suite, change, look), ["banned"]);
      return answers[0]!.causes;
    };

    test("reports the unavailable node if it is the only one that the resource may run on", () => {
      const elsewhere = ["node-01", "node-02"]
        .map((node) => `<rsc_location id="not-${node}" rsc="banned" node="${node}" score="-INFINITY"/>`)
        .join("");
      const bans = ["node-01", "node-02"].map((node) => ({
        why: `banned is banned from ${node} by the constraint not-${node}`,
        commands: [],
      }));
      assert.deepEqual(causesUnder(elsewhere), [
        { why: "in standby: node-03", commands: ["pcs node unstandby node-03"] },
        ...bans,
      ]);
      const isOff = (seen: string): string =>
        seen.replace(/(name="node-03" id="3") online="true" standby="true"/, `$1 online="false" standby="false"`);
      assert.deepEqual(causesUnder(elsewhere, isOff), [{ why: "offline: node-03", commands: [] }, ...bans]);
    });

    test("suggests booth for a missing ticket, and --force only after the other site revokes it", () => {
      assert.deepEqual(causesUnder(`<rsc_ticket id="at-home" rsc="banned" ticket="home"/>`), [
        {
          why:
            `banned needs the ticket home (constraint at-home), which this cluster has not been granted: run "booth grant home" to grant it ` +
            `to this site; without booth, revoke it at the site that has it, and only then run "crm_ticket --ticket home --grant --force"`,
          commands: ["booth grant home", "crm_ticket --ticket home --grant --force"],
        },
      ]);
    });

    /** As DRBD's fence handler writes it: only the data on this node are up to date. */
    const fenced = (node: string): string =>
      `<rsc_location rsc="db-clone" id="drbd-fence-by-handler-r0-db-clone"><rule role="Master" score="-INFINITY" id="r0">
        <expression attribute="#uname" operation="ne" value="${node}" id="r0-node"/></rule></rsc_location>`;

    test("does not suggest deleting DRBD's constraint for outdated data", () => {
      const causes = causesUnder(
        `${fenced("node-03")}<rsc_colocation id="with-db" rsc="banned" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>`,
      );
      assert.deepEqual(causes.slice(0, 2), [
        {
          why: "banned runs only on the same node as db-clone, which is not promoted on any node (constraint with-db)",
          commands: [],
        },
        {
          why:
            "db-clone is not promoted on node-01 and node-02, because the data there is outdated (DRBD's constraint " +
            "drbd-fence-by-handler-r0-db-clone): DRBD removes the constraint itself once the data is synchronized",
          commands: [],
        },
      ]);
      assert.deepEqual(
        causes.flatMap(({ commands }) => commands),
        [],
      );
    });

    test("does not treat a promotion rule as a reason for a stopped instance", () => {
      const onOne = nightOn(
        suite,
        (cib) => cib.replace("</constraints>", `${fenced("node-02")}</constraints>`),
        (seen) =>
          seen
            .replaceAll(/<resource id="db"[^>]*>\s*<node name="node-01"[^]*?<\/resource>/g, "")
            .replaceAll(`role="Unpromoted"`, `role="Promoted"`),
      );
      const [db] = explainAsJson(onOne, ["db-clone"]).answers;
      assert.deepEqual(db!.elsewhere[0], {
        node: "node-01",
        why: [{ why: "node-01 may run an instance of db-clone, but currently runs none", commands: [] }],
      });
    });
  });

test("the text begins with the resources that are not running, and fits in 80 columns", () => {
  const text = formatExplanation(explainResources(nightOn("bookworm")), false);
  assert.ok(text.startsWith("db-clone runs on node-01 and node-02, but is not promoted on any node:\n"));
  assert.ok(
    text.includes(`
off does not run:
  - off is disabled by an operator (target-role=Stopped)
        pcs resource enable off
`),
  );
  assert.ok(
    text.includes(`
All other resources run: mail on node-02; web-clone on node-01 and node-02;
  web_ip on node-01.
`),
  );
  assert.equal(Math.max(...text.split("\n").map((line) => line.length)) <= 80, true);
});

test("prints one line if all resources run", () => {
  const { answers } = explainResources(nightOn("bookworm"), ["mail"]);
  assert.equal(formatExplanation({ answers, remarks: [] }, false), "All is well: mail on node-02.\n");
});

test("prints shared causes once, and keeps the command of each resource separate", () => {
  const twice = nightOn(
    "trixie",
    (cib) => cib.replace(/<primitive id="broken"[^>]*>/, (one) => one + one.replaceAll("broken", "second")),
    (seen) =>
      seen
        .replace(/<resource id="broken"[^]*?<\/resource>/g, (one) => one + one.replaceAll("broken", "second"))
        .replace(/<failure op_key="broken[^>]*>/g, (one) => one + one.replaceAll("broken", "second")),
  );
  const text = formatExplanation(explainResources(twice), false);
  for (const id of ["broken", "second"])
    assert.match(text, new RegExp(`\n${id} does not run as it should:\n[^]*?\n {8}pcs resource cleanup ${id}\n`));
  const stopped = (id: string): Answer => ({
    id,
    kind: "primitive",
    state: "stopped",
    isUnderWay: false,
    nodes: [],
    wrong: [id],
    evidence: [],
    elsewhere: [],
    causes: [
      { code: "no-quorum", subject: "", text: "no quorum" },
      { code: "no-fencing-device", subject: "", text: "no fencing" },
    ],
  });
  assert.equal(
    formatExplanation({ answers: [stopped("a"), stopped("b")], remarks: [] }, false),
    "a and b do not run:\n  - no quorum\n  - no fencing\n",
  );
});

test("does not report maintenance of another node as the cause of a failure", () => {
  const kept = nightOn("trixie", undefined, (seen) =>
    seen.replace(
      /(<node name="node-03"[^>]*) standby="true"([^>]*) maintenance="false"/g,
      `$1 standby="false"$2 maintenance="true"`,
    ),
  );
  const { answers, remarks } = explainAsJson(kept);
  const broken = answers.find(({ id }) => id === "broken")!;
  assert.match(broken.causes[0]!.why, /^broken failed to start on/);
  assert.ok(broken.causes.every(({ commands }) => commands.every((command) => !command.includes("unmaintenance"))));
  const off = answers.find(({ id }) => id === "off")!;
  assert.deepEqual(
    off.causes.map(({ commands }) => commands),
    [["pcs resource enable off"]],
  );
  assert.deepEqual(
    remarks.filter(({ why }) => why.includes("maintenance")),
    [{ why: "node-03 is in maintenance", commands: ["pcs node unmaintenance node-03"] }],
  );
});

test("reports an address that is active on two nodes", () => {
  const doubled = nightOn("trixie", undefined, (seen) =>
    seen.replace(/(<resource id="web_ip"[^>]*>)/g, `$1<node name="node-02" id="2"/>`),
  );
  const [ip] = explainAsJson(doubled, ["web_ip"]).answers;
  assert.equal(ip!.state, "failed");
  assert.equal(
    ip!.causes[0]!.why,
    "web_ip is active on node-01 and node-02 at the same time, but should run on only one node",
  );
});

test("reports an orphaned resource that is still active", () => {
  const left = nightOn("trixie", undefined, (seen) =>
    seen.replace(
      "<resources>",
      `$&<resource id="old_ip" resource_agent="ocf:heartbeat:IPaddr2" role="Started" active="true" orphaned="true" blocked="true" managed="true" failed="true"><node name="node-01" id="1"/></resource>`,
    ),
  );
  assert.deepEqual(
    explainAsJson(left).remarks.filter(({ why }) => why.startsWith("old_ip")),
    [
      {
        why: "old_ip is no longer in the configuration, and still active on node-01: stop it there manually, and then clear its history in Pacemaker",
        commands: ["pcs resource refresh old_ip"],
      },
    ],
  );
});

test("reports a resource that is not installed on any node, although Pacemaker lists no failure", () => {
  const probe = (at: number): string =>
    `<lrm_resource id="absent" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="absent_last_0" operation="monitor" ` +
    `interval="0" rc-code="5" last-rc-change="${at}"/></lrm_resource>`;
  const night = (look: (seen: string) => string) =>
    nightOn(
      "trixie",
      (cib) =>
        cib
          .replace("<resources>", `$&<primitive id="absent" class="ocf" provider="pacemaker" type="Dummy"/>`)
          .replaceAll("<lrm_resources>", `$&${probe(1797564090)}`),
      (seen) => look(seen),
    );
  const one = (role: string, nodes = "") =>
    `<resource id="absent" resource_agent="ocf:pacemaker:Dummy" role="${role}" active="${role !== "Stopped"}" managed="true" failed="false">${nodes}</resource>`;
  const [absent] = explainAsJson(
    night((seen) => seen.replace("<resources>", `$&${one("Stopped")}`)),
    ["absent"],
  ).answers;
  assert.deepEqual(
    absent!.causes.map(({ why }) => why),
    [
      "absent needs something that is missing on node-01, node-02 and node-03 (not installed, exit code 5); install it, " +
        "then have Pacemaker probe the resource again",
    ],
  );
  assert.deepEqual(absent!.causes[0]!.commands, ["pcs resource refresh absent"]);
});

test("does not report missing software on a quorum-only node as a cause", () => {
  const lacking = (look?: (seen: string) => string) =>
    nightOn(
      "trixie",
      (cib) =>
        cib.replace(
          /(<node_state[^>]* uname="node-03"[^]*?<lrm_resources>)/,
          `$1<lrm_resource id="off" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="off_last_0" operation="monitor" ` +
            `interval="0" rc-code="5" last-rc-change="1797564090"/></lrm_resource>`,
        ),
      look,
    );
  const causes = (...given: Parameters<typeof lacking>) => explainAsJson(lacking(...given), ["off"]).answers[0]!.causes;
  assert.deepEqual(causes(), [
    { why: "off is disabled by an operator (target-role=Stopped)", commands: ["pcs resource enable off"] },
  ]);
});

test("reports the unavailable node first if it has the capacity that the resource needs", () => {
  const capacity = (node: string, memory: number) => (cib: string) =>
    cib.replace(
      new RegExp(`(<node id="\\d" uname="${node}")(/>|>)`),
      (_, start: string, end: string) =>
        `${start}><utilization id="u-${node}"><nvpair id="um-${node}" name="memory" value="${memory}"/></utilization>` +
        (end === "/>" ? "</node>" : ""),
    );
  const short = nightOn("trixie", (cib) =>
    [capacity("node-01", 2048), capacity("node-02", 2048), capacity("node-03", 8192)]
      .reduce((text, change) => change(text), cib)
      .replace(/<rsc_location id="ban-\d"[^>]*\/>/g, "")
      .replace(
        "</crm_config>",
        `<cluster_property_set id="p"><nvpair id="ps" name="placement-strategy" value="balanced"/></cluster_property_set>$&`,
      )
      .replace(
        /(<primitive id="banned"[^>]*?)(\/>|>)/,
        (_, start: string, end: string) =>
          `${start}><utilization id="ub"><nvpair id="ubm" name="memory" value="4096"/></utilization>${end === "/>" ? "</primitive>" : ""}`,
      ),
  );
  const [first, second] = explainAsJson(short, ["banned"]).answers[0]!.causes;
  assert.deepEqual(first, { why: "in standby: node-03", commands: ["pcs node unstandby node-03"] });
  assert.match(second!.why, /^banned needs memory=4096, and 2048 of 2048/);
  assert.deepEqual(second!.commands, []);
});

test("does not report a probe that found the resource stopped as a failure", () => {
  const looked = nightOn("trixie", (cib) =>
    cib.replace(
      "<lrm_resources>",
      `$&<lrm_resource id="off" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="off_last_failure_0" operation="monitor" interval="0" rc-code="7" last-rc-change="1797564090"/></lrm_resource>`,
    ),
  );
  const [off] = explainAsJson(looked, ["off"]).answers;
  assert.ok(off!.evidence.every((line) => !line.includes("failed")));
});

test("reports stopped resources even if no cause is found", () => {
  const { answers } = explainResources(nightOn("trixie"), ["off", "banned"]);
  const bare = answers.map((one) => ({ ...one, causes: [], evidence: [] }));
  assert.match(
    formatExplanation({ answers: bare, remarks: [] }, false),
    /^off and banned do not run as they should, and no cause was found:/,
  );
});

/** The node that runs what is promoted has lost its power, and nobody has fenced it. */
const dead = nightOn(
  "trixie",
  (cib) => cib.replace(/(name="stonith-enabled" value=")false/, "$1true"),
  (seen) =>
    seen
      .replace(/(name="node-01" id="1") online="true"([^>]*)unclean="false"/g, '$1 online="false"$2unclean="true"')
      .replace(/(<resource id="db"[^>]*) role="\w+"([^>]*>\s*<node name="node-01")/g, '$1 role="Promoted"$2'),
);

test("reports a clone whose promoted instance was on a lost node as not promoted", () => {
  const [db] = explainAsJson(dead, ["db-clone"]).answers;
  assert.equal(db!.state, "not promoted");
  assert.match(db!.causes[0]!.why, /^node-01 has to be fenced first/);
});

test("reports failures on other nodes while a node waits to be fenced", () => {
  const { answers } = explainAsJson(dead);
  const { causes } = answers.find(({ id }) => id === "broken")!;
  const failed = causes.some(({ why }) => /^broken failed to start on node-02/.test(why));
  assert.ok(failed, JSON.stringify(causes));
  const commands = causes.flatMap((one) => one.commands);
  assert.ok(commands.includes("pcs resource cleanup broken"));
});

test("reports a failed promotion as the reason why no instance is promoted", () => {
  const failed = nightOn(
    "trixie",
    (cib) =>
      cib.replace(
        /(<node id="1" uname="node-01")\s*\/>/,
        `$1><instance_attributes id="na"><nvpair id="nb" name="master-db" value="10"/></instance_attributes></node>`,
      ),
    (seen) =>
      seen.replace(
        "<failures>",
        `<failures><failure op_key="db_promote_0" node="node-01" exitstatus="error" exitreason="cannot promote" exitcode="1" ` +
          `status="complete" task="promote"/>`,
      ),
  );
  const [db] = explainAsJson(failed, ["db-clone"]).answers;
  assert.match(db!.causes[0]!.why, /^db failed to promote on node-01/);
  assert.deepEqual(db!.causes.at(-1)!.commands, ["pcs resource cleanup db"]);
});

test("reports an unmanaged resource while another node is in maintenance", () => {
  const kept = nightOn("trixie", undefined, (seen) =>
    seen
      .replace(/(name="node-01" id="1"[^>]*) maintenance="false"/g, '$1 maintenance="true"')
      .replace(/(<resource id="(?:web_ip|web|db|mail_ip|mail_service)"[^>]*) managed="true"/g, '$1 managed="false"'),
  );
  const reasons = explainAsJson(kept).remarks.map(({ why }) => why);
  assert.ok(
    reasons.some((why) => /mail_service.* is unmanaged/.test(why)),
    reasons.join("\n"),
  );
});

test("notes a leftover ban that keeps a clone instance from running", () => {
  const banned = nightOn(
    "trixie",
    (cib) =>
      cib.replace(
        "</constraints>",
        `<rsc_location id="cli-ban-web-clone-on-node-02" rsc="web-clone" role="Started" node="node-02" score="-INFINITY"/>$&`,
      ),
    (seen) => seen.replace(/<resource id="web"[^>]*>\s*<node name="node-02"[^>]*\/>\s*<\/resource>/g, ""),
  );
  const { answers, remarks } = explainAsJson(banned);
  const clone = answers.find(({ id }) => id === "web-clone")!;
  assert.deepEqual([clone.state, clone.nodes], ["runs", ["node-01"]]);
  const remedies = remarks.flatMap(({ commands }) => commands);
  assert.ok(remedies.includes("pcs constraint delete cli-ban-web-clone-on-node-02"), JSON.stringify(remarks));
});
