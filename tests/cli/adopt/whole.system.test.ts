/** adopt on fixtures/whole/cib.xml, which pcs created on Debian 12. The expected program is fixtures/whole/index.ts. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import ts from "typescript";
import { adoptCib, type AdoptedProgram } from "../../../provider/src/cli/adopt";
import { programHeader } from "../../../provider/src/cli/adopt/header";
import { printProgram } from "../../../provider/src/cli/adopt/program";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { parseAgentActions } from "../../../provider/src/pacemaker/model/metadata";
import { parseXml, renderXml } from "../../../provider/src/pacemaker/model/xml";
import { ownInputs, runExample } from "../../examples/mocked";
import { cibWith } from "../../pacemaker/model/fixtures";
import { dummy, primitive } from "./primitives";
import { resourceTypes } from "../../../provider/src/registry";

const folder = join(__dirname, "fixtures/whole");
const read = (name: string) => readFileSync(join(folder, name), "utf8");

const connection = {
  hosts: ["192.0.2.11", "192.0.2.12"],
  port: 2222,
  privateKey: "canary-of-a-key",
  password: "canary-of-a-login",
  proxy: { hosts: ["jump.example.org"], user: "jump" },
};

describe("the program that adopt generates for a whole cluster", () => {
  let all: AdoptedProgram;
  before(() => {
    const agents = parseXml(read("agents.xml")).children.map(
      (one) => [one.attributes.name!, parseAgentActions(renderXml(one))] as const,
    );
    all = adoptCib(parseCib(read("cib.xml")), new Map(agents));
  });

  test("matches the fixture and contains no secret", () => {
    const text = printProgram(all.sections, all.undeclared, (secrets) =>
      programHeader(connection, secrets, ({ hosts }) =>
        Object.fromEntries(hosts.map((host) => [host, `SHA256:${host}`])),
      ),
    );
    // If the output has changed on purpose, update fixtures/whole/index.ts.
    assert.equal(text, read("index.ts"));
    assert.match(read("cib.xml"), /canary-of-a-device/);
    assert.doesNotMatch(text, /canary/);
  });

  test("compiles, as does a program with agent options that have no TypeScript type", () => {
    const options = {
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      noUnusedLocals: true,
      target: ts.ScriptTarget.ES2021,
      module: ts.ModuleKind.Node16,
      moduleResolution: ts.ModuleResolutionKind.Node16,
    };
    const unknown = { later: "1" };
    const { sections, undeclared } = adoptCib(
      parseCib(
        cibWith(
          dummy("all", { options: unknown }) +
            dummy("some", { options: { fake: "x", ...unknown } }) +
            primitive("other", "ocf:local:other", { options: unknown }),
        ),
      ),
      new Map(),
    );
    const untyped = join(folder, "untyped.ts");
    const host = ts.createCompilerHost(options);
    const readFile = host.readFile.bind(host);
    host.readFile = (name) => (name === untyped ? printProgram(sections, undeclared, () => "") : readFile(name));
    const program = ts.createProgram([join(folder, "index.ts"), untyped], options, host);
    assert.ok(program.getSourceFile(untyped));
    const mistakes = ts
      .getPreEmitDiagnostics(program)
      .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"));
    assert.deepEqual(mistakes, []);
  });

  test("registers exactly the adopted resources, with their inputs, when it runs", async () => {
    const { registered } = await runExample("../tests/cli/adopt/fixtures/whole", "whole", {
      "whole:powerPassword": "canary-of-a-device",
    });
    const found = [...registered.values()].map((one) => [one.type.split(":").at(-1), plain(ownInputs(one))]);
    const wanted = all.sections
      .flatMap(({ declarations }) => declarations)
      .map(({ kind, id, inputs }) => [
        kind.charAt(0).toUpperCase() + kind.slice(1),
        plain(resourceTypes.get(kind)!.normalize({ ...inputs, resourceId: id })),
      ]);
    assert.ok(found.length >= 40);
    assert.deepEqual(sorted(found), sorted(wanted));
  });
});

/** Drops the properties whose value is undefined. */
const plain = (value: object) => JSON.parse(JSON.stringify(value)) as object;

const sorted = (all: unknown[][]) =>
  all.sort(([, one], [, other]) => (idOf(one) < idOf(other) ? -1 : idOf(one) > idOf(other) ? 1 : 0));

const idOf = (inputs: unknown): string => (inputs as { resourceId: string }).resourceId;
