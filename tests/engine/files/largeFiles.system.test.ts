/** Large files and concurrent runs, on nodes that the local Python simulates. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import test, { type TestContext } from "node:test";
import { deferred } from "../../../provider/src/common/promises";
import { contentDigest, type DesiredFile } from "../../../provider/src/pacemaker/model/files";
import { filesLifecycle, type DeclaredFiles } from "../../../provider/src/resources/files/lifecycle";
import { startRun } from "../../support/deployment";
import { localNode } from "./localNodes";

const access = { owner: String(userInfo().uid), group: String(userInfo().gid), mode: "0600" };
const [table, small] = ["/srv/app/table", "/srv/app/small"];

function twoNodes(t: TestContext) {
  const nodes = { "192.0.2.11": localNode("node-01"), "192.0.2.12": localNode("node-02") };
  t.after(() => Object.values(nodes).forEach(({ remove }) => remove()));
  const requests: { do: string; node: string; length: number }[] = [];
  const messages: string[] = [];

  /** Each call is a run of its own. */
  function roll(files: DesiredFile[], more: Partial<DeclaredFiles> = {}, onMessage = () => {}) {
    const session = startRun(
      (_, address) =>
        Promise.resolve({
          address,
          label: address,
          exec(argv, options) {
            const request = Buffer.from(/b64decode\("([^"]*)/.exec(options?.stdin ?? "")?.[1] ?? "", "base64");
            if (request.length > 0)
              requests.push({
                ...(JSON.parse(String(request)) as { do: string }),
                node: address,
                length: request.length,
              });
            return nodes[address as keyof typeof nodes].exec(argv, options);
          },
        }),
      ({ text }) => Promise.resolve(void [messages.push(text), onMessage()]),
    ).session({ hosts: Object.keys(nodes), user: "root" });
    const declared: DeclaredFiles = {
      session,
      resource: "web",
      fileSet: { key: "synchronizedFiles-web", readers: [] },
      isFromUser: false,
      active: undefined,
      checks: [],
      look: { paths: files.map(({ path }) => path), texts: [], owners: [], reports: [] },
      wanted: () => ({ files, builds: [] }),
      activation: () => ({ argv: [] }),
      ...more,
    };
    const inputs = { connection: session.connection, resourceId: "web" };
    return filesLifecycle(() => declared).apply({ session, inputs, previous: undefined });
  }
  const read = (path: string) => Object.values(nodes).map(({ local }) => readFileSync(local(path), "utf8"));
  return { nodes: Object.values(nodes), roll, read, requests, messages };
}

const pieces = Array.from(
  { length: 12 },
  () => `canary${randomBytes(200_000).toString("hex").replace(/.{40}/g, "\n$&")}\n`,
);
const text = pieces.join("");
const large: DesiredFile = { path: table, content: "", digest: contentDigest(text), pieces: () => pieces, ...access };
const withText = (content: string): DesiredFile => ({ path: small, content, ...access });

test("a large file arrives in pieces, and is neither sent nor copied again while it stays", async (t) => {
  const { nodes, roll, read, requests } = twoNodes(t);
  await roll([large, withText("one")]);
  assert.deepEqual(read(table), [text, text]);
  assert.ok(requests.filter((one) => one.do === "upload").length > 2);

  requests.length = 0;
  const unread = { ...large, pieces: () => assert.fail("the file was read") };
  await roll([unread, withText("two")], { checks: [["/bin/sh", "-c", 'test ! -e "$0/table"', "{/srv/app}"]] });
  assert.deepEqual(read(small), ["two", "two"]);
  assert.ok(requests.every(({ length }) => length < 20_000));

  await roll([{ ...unread, mode: "0640" }]);
  assert.deepEqual(read(table), [text, text]);

  writeFileSync(nodes[0]!.local(table), text.toUpperCase());
  await roll([large]);
  assert.deepEqual(read(table), [text, text]);
  assert.deepEqual(readdirSync(nodes[0]!.local("/srv/app")).sort(), ["small", "table"]);
});

test("the words of a large file are masked, whether it is new or on the node", async (t) => {
  const { roll } = twoNodes(t);
  const word = text.split("\n")[50_000]!;
  const checks = [["/bin/sh", "-c", `echo bad ${word}; exit 1`, "the check"]];
  await assert.rejects(roll([large], { checks }), /bad \[secret\]/);
  await roll([large]);
  await assert.rejects(roll([large, withText("")], { checks }), /bad \[secret\]/);
});

test("an upload with another digest than the declared one changes nothing", async (t) => {
  const { nodes, roll } = twoNodes(t);
  await assert.rejects(roll([{ ...large, pieces: () => ["other"] }]), { kind: "conflict" });
  assert.deepEqual(readdirSync(nodes[0]!.local("/srv/app")), []);
});

test("a second run waits for the first, and then replaces its files", async (t) => {
  const { nodes, roll, read, messages } = twoNodes(t);
  const [staged, waiting] = [deferred(), deferred()];
  const first = roll([withText("first")], {
    accept: () => staged.resolve(),
    activation: () => ({ argv: [], byCluster: () => waiting.promise }),
  });
  await staged.promise;
  const second = roll([withText("second")], {}, waiting.resolve);
  await Promise.all([first, second]);
  assert.match(messages.join("\n"), /web: this update waits for another one, by process \d+ on /);
  assert.deepEqual(read(small), ["second", "second"]);
  for (const { local } of nodes) assert.deepEqual(readdirSync(local("/srv/app")), ["small"]);
});

test("two runs that begin at once both succeed, and leave the nodes alike", async (t) => {
  const { roll, read } = twoNodes(t);
  await Promise.all([roll([withText("one")]), roll([withText("other")])]);
  assert.equal(new Set(read(small)).size, 1);
});
