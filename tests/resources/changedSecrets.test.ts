import assert from "node:assert/strict";
import { test } from "node:test";
import { parsePulumiPreview } from "../../provider/src/commands/preview/steps";
import { reportChangedInputs } from "../../provider/src/preview/secrets";
import { unknownValue } from "../../provider/src/lifecycle/schema";
import { MessageLog } from "../../provider/src/common/reporter";

type Inputs = Record<string, unknown>;

const type = "pulumi-nodejs:dynamic/pacemaker:Primitive";
const urn = `urn:pulumi:test::project::${type}::db`;

/** As Pulumi's preview shows them: all that begins with "hush" is a secret. */
const shown = (inputs: Inputs): unknown =>
  JSON.parse(JSON.stringify(inputs).replace(/"hush[^"]*"/g, '"[secret]"'));

/** @param changed the inputs of which the provider says that they differ; undefined where it says nothing */
function read(olds: Inputs, news: Inputs, changed?: string[]) {
  const diagnostics: object[] = [];
  const log = new MessageLog((message) => {
    assert.doesNotMatch(atob(message.text.split(" ").at(-1)!), /hush/);
    diagnostics.push({ urn: message.urn, message: `${message.text}\n` });
    return Promise.resolve();
  });
  if (changed) reportChangedInputs(log, urn, changed, olds, news);
  diagnostics.push({ urn, message: "db: something else" });
  const [oldState, newState] = [olds, news].map((inputs) => ({
    ...{ urn, type, inputs: shown(inputs) },
  }));
  const steps = [{ op: "update", urn, oldState, newState }];
  const { operations, hiding } = parsePulumiPreview(
    JSON.stringify({ steps, diagnostics }),
  );
  return { inputs: operations[0]!.inputs, hiding };
}

const db = {
  connection: { privateKey: "hush" },
  options: { password: "hush", token: "hush", port: "1" },
};

test("a secret option that changes is another one, and those beside it are not", () => {
  const options = { ...db.options, password: "hush 2", port: "2" };
  assert.deepEqual(read(db, { ...db, options }, ["options"]), {
    inputs: {
      connection: { privateKey: "[secret]" },
      options: { password: "[another secret]", token: "[secret]", port: "2" },
    },
    hiding: [],
  });
});

test("any other secret that changes is not known", () => {
  const files = (content: string) => ({ files: { key: { content } } });
  assert.deepEqual(
    read(
      { ip: "hush", ...files("hush") },
      { ip: "hush 2", ...files("hush 2") },
      ["ip", "files"],
    ).inputs,
    { ip: unknownValue, files: { key: unknownValue } },
  );
});

test("another ssh key changes nothing of the cluster", () => {
  const news = { ...db, connection: { privateKey: "hush 2" } };
  assert.deepEqual(read(db, news, ["connection"]), {
    inputs: shown(db),
    hiding: [],
  });
});

test("in a plan that others have made, an update that shows no difference may be of any secret", () => {
  assert.equal(read(db, db).inputs.options, unknownValue);
});

test("beside a difference that it shows, the secrets count as the same, and that is said", () => {
  const news = { ...db, meta: { priority: 1 } };
  assert.deepEqual(read(db, news), { inputs: shown(news), hiding: ["db"] });
});

test("the same is said of what is taken over to be updated", () => {
  const newState = { urn, type, inputs: shown({ ...db, adopt: "update" }) };
  const steps = [{ op: "create", urn, newState }];
  assert.deepEqual(parsePulumiPreview(JSON.stringify({ steps })).hiding, [
    "db",
  ]);
});
