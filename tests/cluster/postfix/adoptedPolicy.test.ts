/**
 * The real Postfix of Debian 13 answers as the server did whose module it has. No cluster runs. PACEMAKER_TEST_SEED
 * draws other policies, and PACEMAKER_TEST_STORIES sets their number.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { newInstallation, type Installation } from "../../../harness/postfix/installation";
import { Random } from "../../../harness/random";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { readNodeReleases } from "../../../provider/src/cli/adopt/postfix/nodeReleases";
import { serverOverSsh } from "../../../provider/src/cli/adopt/postfix/server";
import { expandParameter } from "../../../provider/src/mail/configuration/model/expansion";
import { editMainCf, parseMainCf, type MainChanges } from "../../../provider/src/mail/configuration/model/mainCf";
import { editMasterCf } from "../../../provider/src/mail/configuration/model/masterCf";
import { isInternalParameter } from "../../../provider/src/mail/comparison/model/versionDefaults";
import { adoptFake, adoptServer } from "../../cli/adopt/postfixServer";
import {
  commonSettings,
  dialogues,
  drawPolicy,
  outsider,
  relayDialogue,
  tables,
  trustInSenders,
  type Dialogue,
} from "./drawnPolicies";

const seed = Number(process.env.PACEMAKER_TEST_SEED ?? 1);
const draws = Number(process.env.PACEMAKER_TEST_STORIES ?? 6);
const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };
const read = (path: string): string => readFileSync(join(__dirname, path), "utf8");

const adopt = ({ exec }: Installation) =>
  adoptServer(serverOverSsh({ address: "old", label: "old", exec: (argv, options) => exec(argv, options?.stdin) }));

/** Returns the shell commands that write files into /etc/postfix. */
const write = (files: Record<string, string>): string =>
  Object.entries(files)
    .map(([name, text]) => `cd /etc/postfix; echo '${Buffer.from(text).toString("base64")}' | base64 -d >${name}`)
    .join("\n");

/** Runs the shell commands, and then the dialogues. */
async function repliesOf({ sh }: Installation, commands: string, list: readonly Dialogue[]): Promise<string[][]> {
  const client = `${write({ "/run/client.py": read("adoptedPolicy.py") })}\npython3 /run/client.py`;
  const output = await sh(`${commands}\ntouch -d @1 /etc/postfix/*.cf\n${client}`, JSON.stringify(list));
  return JSON.parse(output) as string[][];
}

/** Returns a function that gives a module to the installation as it is now, and holds dialogues with it. */
async function asNode(node: Installation) {
  // This creates the folders of the queue.
  await node.sh("postfix check");
  const [main, master] = [await node.sh("cat /etc/postfix/main.cf"), await node.sh("cat /etc/postfix/master.cf")];
  return ({ input }: Awaited<ReturnType<typeof adopt>>, list: readonly Dialogue[]): Promise<string[][]> => {
    const files = Object.entries({ ...input.maps, ...input.files });
    const built = Object.entries(input.maps).filter(([name, { type }]) => type === "hash" && name in tables);
    const commands = [
      `cd /etc/postfix; rm -f ${Object.keys(tables).join("* ")}*`,
      write({
        ...Object.fromEntries(files.map(([name, { content }]) => [name, content])),
        "main.cf": editMainCf(main, input.main as MainChanges),
        "master.cf": editMasterCf(master, input.master),
      }),
      "touch -d @1 *.cf",
      ...built.map(([name]) => `postmap ${name}`),
      // The outsider is in the node's own subnet.
      "ip address add 10.9.0.1/16 dev lo",
    ];
    return repliesOf(node, commands.join("\n"), list);
  };
}

test("an adopted Postfix answers as the server", needsRoot, async (t) => {
  const server = await newInstallation(t, "bookworm", "old");
  const node = await newInstallation(t, "trixie", "node-01");
  const repliesOfNode = await asNode(node);
  const services = await server.sh(`${write(tables)}\npostmap senders domains; cat master.cf`);

  const outcomes = new Set<string>();
  for (let draw = 1; draw <= draws; draw++)
    await t.test(`policy ${draw} of seed ${seed}, from Debian 12`, async () => {
      const { main, service } = drawPolicy(new Random(seed, draw));
      // The module has the defences of the newer Postfix, unless the server sets these parameters itself.
      const defences = Object.entries({ smtpd_forbid_bare_newline: "normalize", smtpd_forbid_unauth_pipelining: "yes" })
        .filter(([name]) => !parseMainCf(main).has(name))
        .map(([name, value]) => `${name} = ${value}\n`);
      const defended = main + defences.join("");
      const expected = await repliesOf(
        server,
        write({ "main.cf": defended, "master.cf": services + service }),
        dialogues,
      );
      for (const [greeting] of expected) assert.match(greeting!, /^220 /, main + service);
      for (const replies of expected.slice(0, -2)) outcomes.add(replies[3]![0]!);
      await server.sh(write({ "main.cf": main }));
      const adopted = await adopt(server);
      const actual = await repliesOfNode(adopted, dialogues);
      // The list names no other difference that these dialogues could meet.
      for (const [at, dialogue] of dialogues.entries())
        assert.deepEqual({ main, ...dialogue, replies: actual[at] }, { main, ...dialogue, replies: expected[at] });
      assert.deepEqual(adopted.subjects("missing"), [], adopted.listing);
    });
  assert.ok(outcomes.has("2") && outcomes.size > 1, "the policies must both permit and refuse relaying");

  const restrictions = {
    "trusts a sender": `smtpd_recipient_restrictions = ${trustInSenders}`,
    "has no restrictions": "",
  };
  for (const [title, restriction] of Object.entries(restrictions))
    await t.test(`Postfix 2.10 that ${title}`, async () => {
      const adopted = await adoptFake({
        defaults: read("../../cli/adopt/fixtures/postfix-2.10.1.cf"),
        main: `${commonSettings}\n${restriction}`,
        master: services,
        files: { "/etc/postfix/senders": tables.senders },
      });
      const list = [outsider, "127.0.0.1"].map((client) => relayDialogue(client, "friend@partner.example"));
      const replies = await repliesOfNode(adopted, list);
      assert.deepEqual(
        replies.map((one) => one[3]),
        ["454 4.7.1 <root@far.example>: Relay access denied", "250 2.1.5 Ok"],
      );
    });

  await t.test("a server whose mynetworks cannot be derived is not complete", async () => {
    await server.sh(write({ "main.cf": `${commonSettings}\ninet_interfaces = 10.7.0.1\n`, "master.cf": services }));
    assert.match((await adopt(server)).listing, /^Not carried over:\n- mynetworks: A node may relay /m);
  });
});

for (const [at, suite] of (["bookworm", "trixie"] as const).entries())
  test(`the recorded defaults and their expansion are those of postconf (${suite})`, needsRoot, async (t) => {
    const { sh } = await newInstallation(t, suite, "node-01");
    const comparable = (values: ReadonlyMap<string, string>) =>
      Object.fromEntries([...values].filter(([name]) => !isInternalParameter(name)));
    const defaults = parseMainCf(await sh(`${write({ "main.cf": "", "master.cf": "" })}\npostconf -d`));
    assert.deepEqual(comparable(readNodeReleases()[at]!.defaults), comparable(defaults), "npm run generate:defaults");
    const expressions =
      "$$a $(b) ${b?x} ${b:x} ${c?x} ${c:x$b} ${d?x} ${b? {x} : {y} } ${c?{x}:y} ${c:{ z }} ${{9} < {10}?{x}:{y}} " +
      "${{a9} <= {a10} ? {x} : {y}} ${{$b} != {1}?{x}} ${{$b} == {2}:{x}} ${{3.10} >=level {3.9} ? {x} : {y}}";
    for (const level of ["0", "2", "3.6"]) {
      const main = `compatibility_level = ${level}\nmynetworks = 10.0.0.0/8\nb = 1\nc =\nd = $c\nalways_bcc = ${expressions}\n`;
      const expanded = parseMainCf(await sh(`${write({ "main.cf": main })}\ntouch -d @1 main.cf; postconf -x`));
      const values = new Map([...defaults, ...parseMainCf(main)]);
      // postconf leaves the templates as they are, which a daemon expands for each message.
      const isTemplate = (name: string): boolean => /_(filter|footer)$|^(default_rbl_reply|forward_path)$/.test(name);
      const computed = [...expanded].map(
        ([name, value]) => `${name} = ${isTemplate(name) ? value : expandParameter(name, values)}`,
      );
      assert.deepEqual(comparable(parseMainCf(computed.join("\n"))), comparable(expanded));
    }
  });
