/** What `SynchronizedFiles` does to a file that a node has already. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import test, { type TestContext } from "node:test";
import type { Inputs } from "../../../provider/src/engine/manifest/inputs";
import { resourceTypes } from "../../../provider/src/registry";
import { startRun } from "../../support/deployment";
import { localNode } from "./localNodes";

const type = resourceTypes.get("synchronizedFiles")!;
const path = "/srv/app/table";
const store = "/var/backups/pulumi-pacemaker";
const account = { owner: String(userInfo().uid), group: String(userInfo().gid) };

function twoNodes(t: TestContext) {
  const nodes = { one: localNode("one"), two: localNode("two") };
  t.after(() => Object.values(nodes).forEach(({ remove }) => remove()));
  const connection = { hosts: Object.keys(nodes), user: "root" };
  let previous: Inputs | undefined;
  const run = async (step: (request: Parameters<typeof type.apply>[0]) => Promise<unknown>, declared: object) => {
    const output: string[] = [];
    const deployment = startRun(
      (_, address) => Promise.resolve({ address, label: address, exec: nodes[address as "one"].exec }),
      ({ text }) => Promise.resolve(void output.push(text)),
    );
    const inputs = type.normalize({ connection, resourceId: "app", ...declared }) as Inputs;
    await step({ session: deployment.session(connection), inputs, previous });
    return { inputs, output: output.join("\n") };
  };
  const up = async (files: object, more: object = {}): Promise<string> => {
    const { inputs, output } = await run((request) => type.apply(request), { files, ...more });
    previous = inputs;
    return output;
  };
  const preview = async (files: object) => (await run((request) => type.preflight(request), { files })).output;
  const copiesOn = ({ local }: typeof nodes.one): string[] =>
    (existsSync(local(store)) ? readdirSync(local(store)) : [])
      .map((name) => readFileSync(local(`${store}/${name}${local(path)}`), "utf8"))
      .sort();
  return { ...nodes, up, preview, copiesOn };
}

const table = (content: string) => ({ [path]: { content, ...account } });
const modeOf = (file: string): number => statSync(file).mode & 0o777;

test("the first update and one after an edit each keep a copy that only root can read, and name it", async (t) => {
  const { one, two, up, preview, copiesOn } = twoNodes(t);
  writeFileSync(two.local(path), "by hand");
  assert.match(await preview(table("first")), /will first copy \/srv\/app\/table on two to \/var\/backups\//);
  assert.deepEqual(copiesOn(two), []);
  const copy = /table on two has content that this package did not write\. A copy is in (\S+)\.$/m.exec(
    await up(table("first")),
  )?.[1];
  const kept = two.local(String(copy).replace(path, two.local(path)));
  assert.equal(readFileSync(kept, "utf8"), "by hand");
  assert.deepEqual([modeOf(two.local(store)), modeOf(kept)], [0o700, 0o600]);

  assert.equal(await up(table("second")), "");
  writeFileSync(two.local(path), "edited");
  await up(table("third"));
  assert.deepEqual([copiesOn(one), copiesOn(two)], [[], ["by hand", "edited"]]);
});

test("the same content gets one copy, however often an update fails or a job writes it", async (t) => {
  const { one, up, copiesOn } = twoNodes(t);
  writeFileSync(one.local(path), "by hand");
  await assert.rejects(up(table("first"), { activate: ["/bin/false"] }), /could not be activated/);
  assert.match(await up(table("first")), /A copy is in/);
  assert.deepEqual(copiesOn(one), ["by hand"]);
});

test("the package knows its own content by the state, as after an upgrade", async (t) => {
  const { one, up, copiesOn } = twoNodes(t);
  await up(table("first"));
  rmSync(one.local(path));
  writeFileSync(one.local(path), "first");
  await up(table("second"));
  assert.deepEqual(copiesOn(one), []);
});

test("nothing is replaced on any node if a copy cannot be made", async (t) => {
  const { one, two, up } = twoNodes(t);
  writeFileSync(two.local(path), "by hand");
  writeFileSync(two.local(store), "");
  await assert.rejects(
    up(table("first")),
    /Nothing was changed\.\n- \/srv\/app\/table on two: .*no copy could be kept/,
  );
  assert.deepEqual([readdirSync(one.local("/srv/app")), readdirSync(two.local("/srv/app"))], [[], ["table"]]);
  assert.equal(readFileSync(two.local(path), "utf8"), "by hand");
});

test("a file that is deleted with its declaration gets a copy if somebody has edited it", async (t) => {
  const { one, two, up, copiesOn } = twoNodes(t);
  const other = { "/srv/app/other": { content: "", ...account } };
  await up({ ...table("first"), ...other }, { removeOnDelete: true });
  writeFileSync(two.local(path), "edited");
  assert.match(await up(other, { removeOnDelete: true }), /table on two .* A copy is in/);
  assert.deepEqual([copiesOn(one), copiesOn(two), existsSync(two.local(path))], [[], ["edited"], false]);
});

test("without a mode, a closed file stays closed, also on a node that gets it for the first time", async (t) => {
  const { one, two, up } = twoNodes(t);
  writeFileSync(two.local(path), "old", { mode: 0o600 });
  await up(table("new"));
  assert.deepEqual([modeOf(one.local(path)), modeOf(two.local(path))], [0o600, 0o600]);
});

test("a key is closed to other users, and the update says who can still read it", async (t) => {
  const { one, two, up } = twoNodes(t);
  const key = "/srv/app/keys/mail.pem";
  for (const { local } of [one, two]) mkdirSync(local("/srv/app/keys"));
  writeFileSync(two.local(key), "old", { mode: 0o644 });
  const output = await up({ [key]: { content: "-----BEGIN PRIVATE KEY-----\n", ...account } });
  assert.deepEqual([modeOf(one.local(key)) & 0o007, modeOf(two.local(key)) & 0o007], [0, 0]);
  assert.match(
    output,
    /on two, \S+mail\.pem holds a key .* Until now, every user could read it\. If a service reads it/,
  );
});
