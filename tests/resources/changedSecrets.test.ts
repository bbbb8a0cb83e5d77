import assert from "node:assert/strict";
import { test } from "node:test";
import { parsePulumiPreview } from "../../provider/src/cli/preview/steps";
import { reportChangedInputs } from "../../provider/src/engine/preview/secrets";
import { unknownValue } from "../../provider/src/engine/lifecycle/schema";
import { MessageLog } from "../../provider/src/common/reporter";

type Inputs = Record<string, unknown>;

const type = "pulumi-nodejs:dynamic/pacemaker:Primitive";
const urn = `urn:pulumi:test::project::${type}::db`;

/** The inputs as Pulumi's preview shows them. Every string that begins with "hush" is a secret. */
const shown = (inputs: Inputs): unknown => JSON.parse(JSON.stringify(inputs).replace(/"hush[^"]*"/g, '"[secret]"'));

/** @param changed the inputs that the provider reports as changed, or undefined if it sends no report */
function read(olds: Inputs, news: Inputs, changed?: string[]) {
  const diagnostics: object[] = [];
  const log = new MessageLog((message) => {
    assert.doesNotMatch(atob(message.text.split(" ").at(-1)!), /hush/);
    diagnostics.push({ urn: message.urn, message: `${message.text}\n` });
    return Promise.resolve();
  });
  if (changed) reportChangedInputs(log, urn, changed, olds, news);
  diagnostics.push({ urn, message: "db: something else" });
  const [oldState, newState] = [olds, news].map((inputs) => ({ urn, type, inputs: shown(inputs) }));
  const steps = [{ op: "update", urn, oldState, newState }];
  const { operations, hiding } = parsePulumiPreview(JSON.stringify({ steps, diagnostics }));
  return { inputs: operations[0]!.inputs, hiding };
}

const db = { connection: { privateKey: "hush" }, options: { password: "hush", token: "hush", port: "1" } };

test("a changed secret option gets a different placeholder, and unchanged secrets keep theirs", () => {
  const options = { ...db.options, password: "hush 2", port: "2" };
  assert.deepEqual(read(db, { ...db, options }, ["options"]), {
    inputs: {
      connection: { privateKey: "[secret]" },
      options: { password: "[another secret]", token: "[secret]", port: "2" },
    },
    hiding: [],
  });
});

test("a changed secret outside of options becomes an unknown value", () => {
  const files = (content: string) => ({ files: { key: { content } } });
  assert.deepEqual(
    read({ ip: "hush", ...files("hush") }, { ip: "hush 2", ...files("hush 2") }, ["ip", "files"]).inputs,
    { ip: unknownValue, files: { key: unknownValue } },
  );
});

test("a changed SSH key leaves the previewed inputs unchanged", () => {
  const news = { ...db, connection: { privateKey: "hush 2" } };
  assert.deepEqual(read(db, news, ["connection"]), { inputs: shown(db), hiding: [] });
});

test("without the provider's report, an update with no visible difference makes secret options unknown", () => {
  assert.equal(read(db, db).inputs.options, unknownValue);
});

test("without the provider's report, an update with a visible difference assumes unchanged secrets and is listed in hiding", () => {
  const news = { ...db, meta: { priority: 1 } };
  assert.deepEqual(read(db, news), { inputs: shown(news), hiding: ["db"] });
});

test("a resource with secrets that is adopted with an update is listed in hiding", () => {
  const newState = { urn, type, inputs: shown({ ...db, adopt: "update" }) };
  const steps = [{ op: "create", urn, newState }];
  assert.deepEqual(parsePulumiPreview(JSON.stringify({ steps })).hiding, ["db"]);
});

test("a secret that the state has in plain text counts as unchanged", () => {
  const inputs = { main: { srs_secret: "hush", relayhost: "a" } };
  const diagnostics: object[] = [];
  const log = new MessageLog(({ text }) => Promise.resolve(void diagnostics.push({ urn, message: text })));
  reportChangedInputs(log, urn, [], inputs, inputs);
  const [oldState, newState] = [inputs, shown(inputs)].map((one) => ({ urn, type, inputs: one }));
  const steps = [{ op: "update", urn, oldState, newState }];
  assert.deepEqual(parsePulumiPreview(JSON.stringify({ steps, diagnostics })).operations[0]!.inputs, inputs);
});

test("an output that is encrypted as a whole is compared by its input", () => {
  const state = { urn, type, inputs: shown(db), outputs: { options: "[secret]" } };
  const steps = [{ op: "same", urn, oldState: state, newState: state }];
  assert.deepEqual(parsePulumiPreview(JSON.stringify({ steps })).operations[0]!.previous, shown(db));
});
