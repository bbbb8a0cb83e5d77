import assert from "node:assert/strict";
import { test } from "node:test";
import {
  failedWith,
  freshLab,
  linesInLogs,
  makeProject,
  nothingChanged,
  onEveryNode,
  onNode,
  succeeded,
  suitesOr,
} from "../harness";

type Maps = Record<string, { content: string; type?: string }>;

const main = {
  alias_maps: "hash:/etc/aliases, hash:$config_directory/lists",
  alias_database: "$alias_maps",
  header_checks: "regexp:/etc/postfix/headers",
};

const good: Maps = {
  "/etc/aliases": { content: "root: admin@example.org\n" },
  lists: { content: "staff one@example.org,\n  two@example.org\n" },
  transport: {
    content: `
      a.example smtp:[relay-a.example]
      b.example
        smtp:[relay-b.example]
    `,
  },
  marked: { content: "\uFEFFfirst.example OK\n" },
  clients: { content: "2001:db8:: REJECT\n" },
  headers: {
    content: `
      if /^Subject:/
      /offer/ REJECT
      endif
    `,
  },
  networks: { type: "cidr", content: "\uFEFF2001:db8::/32 OK\n" },
};

const program = (maps: Maps, parameters = {}) =>
  `new pacemaker.PostfixConfiguration("p", { connection, ...${JSON.stringify({
    main: { ...main, ...parameters },
    maps: { ...good, ...maps },
  })} });`;

const lookups = `cd /etc/postfix
postalias -q root hash:/etc/aliases
postalias -q staff hash:lists
postmap -q a.example hash:transport
postmap -q b.example hash:transport
postmap -q first.example hash:marked
postmap -q 2001:db8:: hash:clients
postmap -q 'Subject: an offer' regexp:headers
postmap -q 2001:db8::1 cidr:networks`;

const answers = `admin@example.org
one@example.org, two@example.org
smtp:[relay-a.example]
smtp:[relay-b.example]
OK
REJECT
REJECT
OK
`;

for (const suite of suitesOr("bookworm"))
  test(`lookup tables work as people write them, and a bad line is refused by its number (${suite})`, async (t) => {
    const lab = await freshLab(t, suite);
    await onEveryNode(lab, "cp -a /etc/aliases /run/aliases.before");
    t.after(() => onEveryNode(lab, "mv /run/aliases.before /etc/aliases; rm /etc/aliases.db; postalias /etc/aliases"));
    const project = await makeProject(t, lab, { program: program({}) });
    const assertAnswers = async () => {
      for (const [node, text] of Object.entries(await onEveryNode(lab, lookups))) assert.equal(text, answers, node);
    };

    await t.test("each entry is found, also after newaliases", async () => {
      succeeded(await project.up());
      await assertAnswers();
      await onEveryNode(lab, "newaliases");
      await assertAnswers();
      const again = await project.up(["--refresh", "--expect-no-changes"]);
      assert.doesNotMatch(nothingChanged(again).output, /not as declared/);
    });

    await t.test("changed aliases are noticed and restored", async () => {
      const byHand = (node: string, command: string) => onNode(lab, node, "/bin/sh", "-ec", command);
      await byHand("node-01", "echo 'x: y' | postalias -i /etc/aliases");
      await byHand("node-02", "postmap /etc/aliases");
      const { output } = succeeded(await project.up(["--refresh"]));
      const drift = /not as declared on (\S+): \/etc\/aliases\.db holds other entries/g;
      assert.deepEqual(new Set([...output.matchAll(drift)].map(([, node]) => node)), new Set(["node-01", "node-02"]));
      await assertAnswers();
    });

    await t.test("a line that would be dropped is refused", async () => {
      project.writeProgram(
        program({
          lists: { content: "a: b\nc@canary: d\nA canary\n" },
          transport: { content: "\n    canary-first x\n  a b\n  canary\n  A pw1\n" },
          // These are words of our own message too.
          clients: { content: "root: remove colon lookup clients\n" },
        }),
      );
      const { output } = failedWith(
        await project.preview(),
        "Nothing was changed on any node.",
        "/etc/postfix/lists, line 2: name must be local",
        "/etc/postfix/lists, line 3: duplicate entry: line 1 has the same key",
        "/etc/postfix/transport, line 2: the first entry is indented more than a later one",
        "/etc/postfix/transport, line 4: expected format: key whitespace value",
        "/etc/postfix/transport, line 5: duplicate entry: line 3 has the same key",
        "/etc/postfix/clients, line 1: the key ends with a colon, so no lookup finds it: remove the colon",
      );
      assert.doesNotMatch(output, /canary|pw1|\[secret\]/);
      assert.ok(!output.includes("\x1e"));
    });

    await t.test("a bad pattern is refused", async () => {
      const words = { content: "parameter spelling\n" };
      project.writeProgram(
        program(
          {
            headers: { content: "/a/ OK\n/canary(/ REJECT\n" },
            networks: { type: "cidr", content: "# ours\n10.9.8.7/8 OK\n" },
            text: { type: "texthash", content: 'a b\n"canary c\n' },
            words,
          },
          { relayhots: "x" },
        ),
      );
      const { output } = failedWith(
        await project.up(),
        "/etc/postfix/headers, line 2: Unmatched (",
        "/etc/postfix/networks, line 2: non-null host address bits",
        "/etc/postfix/text, line 2: unbalanced double quote",
        "relayhots is no parameter of this Postfix, and nothing refers to it: check the spelling",
      );
      assert.doesNotMatch(output, /canary|10\.9\.8\.7/);
      await assertAnswers();
      const logged = await linesInLogs(lab, ["canary-first", '"canary c']);
      assert.deepEqual(Object.values(logged).flat(), []);
    });
  });
