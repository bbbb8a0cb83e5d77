/** The summary of a rollout for Postfix, and its limit. tests/cluster/postfix/mailChanges.test.ts has real nodes. */
import assert from "node:assert/strict";
import test from "node:test";
import { SecretSet } from "../../../provider/src/common/secretSet";
import type { NodeRollout } from "../../../provider/src/engine/files/nodeRollout";
import type { Activation } from "../../../provider/src/engine/files/rollout";
import { contentDigest } from "../../../provider/src/pacemaker/model/files";
import { formatFileChanges, showEntriesVariable } from "../../../provider/src/engine/preview/fileChanges";
import { withMailChanges, type MailRollout } from "../../../provider/src/mail/configuration/mailChanges";
import type { DeclaredFiles } from "../../../provider/src/resources/files/rolloutPlan";

type Texts = Readonly<Record<string, string>>;

const folder = "/etc/postfix";
const permissions = { owner: "root", group: "postfix", mode: "0640" };

function nodeWith(node: string, old: Texts, next: Texts): NodeRollout {
  const filesOf = (texts: Texts) =>
    Object.entries(texts).map(([name, content]) => ({ path: `${folder}/${name}`, content, ...permissions }));
  const observed = filesOf(old).map(({ path, content }) => [path, { text: content, sha256: contentDigest(content) }]);
  return {
    at: { node, inspection: { files: Object.fromEntries(observed) as object } },
    files: filesOf({ ...old, ...next }),
    paths: filesOf(next).map(({ path }) => path),
    builds: [],
  } as unknown as NodeRollout;
}

interface Case extends Partial<MailRollout> {
  readonly activation?: Activation;
  readonly secrets?: readonly string[];
  readonly isUpdate?: boolean;
  /** What the program on the node prints, or "fails". */
  readonly answer?: object | "fails";
}

/** Takes the steps of the checks of a rollout. Returns the printed lines, and the requests to the nodes. */
function review(nodes: readonly NodeRollout[], given: Case = {}) {
  const { activation = { argv: [["reload"]] }, secrets = [], isUpdate = false, answer = {}, ...mail } = given;
  const session = { connection: {}, secrets: new SecretSet(), pulumi: { engine: { isUpdating: () => isUpdate } } };
  session.secrets.add(() => secrets);
  const declared = withMailChanges(
    { session, resource: "conf", activation: () => activation } as unknown as DeclaredFiles,
    {
      postfix: { folder, main: {}, master: {}, maps: {}, files: {} },
      previous: undefined,
      service: "mail",
      maxDisruption: undefined,
      secretPaths: [],
      isServing: ({ node }) => node === "one",
      hold: () => activation.hold,
      ...mail,
    },
  );
  const report =
    answer === "fails"
      ? { code: 1, words: "" }
      : { code: 0, words: JSON.stringify({ resetsSessions: false, tables: {}, ...answer }) };
  const requests = nodes.flatMap((node) => {
    const commands = declared.nodeReports!(node);
    declared.permit!(node.at, declared.activation(node, commands.length > 0 ? [report] : []));
    return commands.map((argv) => JSON.parse(argv.at(-1)!) as { tables: { listed: number }[] });
  });
  const names = nodes.map(({ at }) => at.node);
  const summary = declared.summarize!(names, names);
  return { lines: summary && formatFileChanges(summary), requests };
}

const withMain = (old: string, next: string, node = "one") => nodeWith(node, { "main.cf": old }, { "main.cf": next });

test("a change is printed once, and names nodes only where they differ", () => {
  const next = "biff = no\nrelayhost =\nmail_name = \x1b[2J\n";
  const nodes = [
    withMain("biff = yes\nrelayhost = a\nx = 1\n", next),
    withMain("biff = yes\nrelayhost = b\n", next, "two"),
  ];
  assert.deepEqual(review(nodes).lines, [
    "parameter biff: yes => no",
    "parameter mail_name: (not set) => \\x1b[2J",
    "parameter relayhost on one: a => (empty)",
    "parameter relayhost on two: b => (empty)",
    "parameter x on one: 1 => (not set)",
    "Postfix reloads on one.",
  ]);
});

test("both values of a setting are hidden if one is a secret by its form, its use or its declaration", () => {
  const old = {
    "main.cf": "smtp_sasl_password_maps = static:$login\nlogin = Walrus\na = Tiger x\nb = 1\n",
    "master.cf": "out unix - - y - - smtp -o smtp_sasl_password_maps=static:u:Otter\n",
  };
  const next = {
    "main.cf": "smtp_sasl_password_maps = hash:/x\nlogin = Badger\na = plain\nb = 2\n",
    "master.cf": "out unix - - y - - smtp\n",
  };
  const { lines } = review([nodeWith("one", old, next)], { secrets: ["Tiger  x"], secretPaths: [["main", "b"]] });
  const hidden = [
    "parameter a",
    "parameter b",
    "parameter login",
    "parameter smtp_sasl_password_maps",
    "service out/unix",
  ];
  assert.deepEqual(
    lines!.slice(0, -1),
    hidden.map((name) => `${name}: [secret] => [secret]`),
  );
});

test("entries are listed only on request, and never those of a secret table", (t) => {
  const main = "smtp_sasl_password_maps = hash:/etc/postfix/hops\nrelay_recipient_maps = hash:/etc/postfix/users\n";
  const node = nodeWith("one", { "main.cf": main }, { hops: "new", marked: "new", users: "new" });
  const entries = [
    { key: "a@x", old: null, new: "OK" },
    { key: "b@x", old: "OK", new: "smtp:https://u:Walrus@hop" },
  ];
  const counts = { before: 9, gained: 4, lost: 0, changed: 1, entries };
  const given: Case = {
    answer: { tables: Object.fromEntries(node.paths.map((path) => [path, counts])) },
    postfix: { folder, main: {}, master: {}, maps: { marked: { content: "new", ...permissions } }, files: {} },
    previous: { maps: { marked: { content: "former", ...permissions } } },
    secrets: ["former"],
  };
  const table = (name: string) => `table ${folder}/${name}: gains 4, loses 0 and changes 1 of 9 entries`;
  const plain = review([node], given);
  assert.deepEqual(plain.lines!.slice(0, -1), ["hops", "marked", "users"].map(table));
  assert.ok(plain.requests[0]!.tables.every(({ listed }) => listed === 0));

  process.env[showEntriesVariable] = "1";
  t.after(() => delete process.env[showEntriesVariable]);
  assert.deepEqual(review([node], given).lines!.slice(0, -1), [
    ...["hops", "marked"].flatMap((name) => [table(name), "    its entries are secret"]),
    table("users"),
    "    + a@x OK",
    "    ~ [secret] [secret] => [secret]",
    "    and 3 more",
  ]);
});

const held = { argv: [["reload"]], hold: ["hold"] };
const nodes = [withMain("a = 1\n", "a = 2\n")];

for (const [words, allowing, refusing, given] of [
  ["is neither reloaded nor restarted", "none", undefined, { activation: { argv: [] } }],
  ["is neither reloaded nor restarted", "none", undefined, { isServing: () => false }],
  ["reloads on one", "reload", "none", { activation: held }],
  [
    "reloads and resets open sessions on one",
    "restart",
    "reload",
    { activation: held, answer: { resetsSessions: true } },
  ],
  ["reloads and resets open sessions on one", "restart", "reload", { activation: held, answer: "fails" }],
  ["restarts on one", "restart", "reload", { activation: { argv: [], byCluster: () => Promise.resolve() } }],
] as const)
  test(`Postfix ${words}, which needs the limit "${allowing}" (${Object.keys(given).join(", ")})`, () => {
    assert.equal(review(nodes, { ...given, maxDisruption: allowing }).lines!.at(-1), `Postfix ${words}.`);
    for (const isUpdate of refusing ? [false, true] : [])
      assert.throws(
        () => review(nodes, { ...given, isUpdate, maxDisruption: refusing }),
        new RegExp(`mail ${words}\n`),
      );
  });

test("an update asks the nodes only if its limit forbids a reset that is possible", () => {
  const node = nodeWith("one", { "main.cf": "a = hash:/etc/postfix/users\n" }, { users: "new" });
  const requestsWith = (maxDisruption: unknown, activation: Activation) =>
    review([node], { isUpdate: true, maxDisruption, activation }).requests;
  assert.deepEqual(requestsWith(undefined, held), []);
  assert.deepEqual(requestsWith("restart", held), []);
  assert.deepEqual(requestsWith("none", { argv: [] }), []);
  assert.deepEqual(requestsWith("reload", held), [{ tables: [], replaced: [`${folder}/users`] }]);
});
