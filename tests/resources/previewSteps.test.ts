import assert from "node:assert/strict";
import { suite, test } from "node:test";
import { parsePulumiPreview } from "../../provider/src/cli/preview/steps";
import { parseResourceStates } from "../../provider/src/cli/stackState";
import { resourceTypes } from "../../provider/src/registry";

const type = (kind: string) => `pulumi-nodejs:dynamic/pacemaker:${kind}`;
const urn = (kind: string, name: string) => `urn:pulumi:test::project::${type(kind)}::${name}`;

const state = (kind: string, name: string, more: Record<string, unknown> = {}) => ({
  urn: urn(kind, name),
  type: type(kind),
  custom: true,
  ...more,
});

const read = (steps: unknown[], diagnostics: unknown = []) =>
  parsePulumiPreview(JSON.stringify({ steps, diagnostics, changeSummary: {} }));

suite("parsing a Pulumi preview", () => {
  test("returns this package's resources, each with its dependencies", () => {
    const { operations } = read([
      { op: "create", urn: "urn:pulumi:test::project::pulumi:pulumi:Stack::s" },
      {
        op: "create",
        urn: urn("FloatingIp", "ip"),
        newState: state("FloatingIp", "ip", {
          inputs: { resourceId: "ip" },
          dependencies: ["other"],
          propertyDependencies: { group: [urn("ResourceGroup", "g")], ip: null },
        }),
      },
      {
        op: "same",
        urn: urn("ResourceGroup", "g"),
        oldState: state("ResourceGroup", "g", { inputs: { resourceId: "g" }, outputs: { activeNode: "node-01" } }),
        newState: state("ResourceGroup", "g", { inputs: { resourceId: "g" } }),
      },
      { op: "refresh", urn: urn("FloatingIp", "x"), newState: state("FloatingIp", "x") },
    ]);
    assert.deepEqual(operations, [
      {
        urn: urn("FloatingIp", "ip"),
        name: "ip",
        type: resourceTypes.get("floatingIp")!,
        verb: "create",
        inputs: { resourceId: "ip" },
        isReplacement: false,
        after: ["other", urn("ResourceGroup", "g")],
      },
      {
        urn: urn("ResourceGroup", "g"),
        name: "g",
        type: resourceTypes.get("resourceGroup")!,
        verb: "same",
        inputs: { resourceId: "g" },
        previous: { resourceId: "g", activeNode: "node-01" },
        isReplacement: false,
        after: [],
      },
    ]);
  });

  test("orders a deletion after those of its dependents, and links the steps of a replacement", () => {
    const { operations } = read([
      {
        op: "delete",
        urn: urn("ResourceGroup", "g"),
        oldState: state("ResourceGroup", "g", { inputs: { resourceId: "g" }, dependencies: [urn("FloatingIp", "ip")] }),
      },
      {
        op: "delete-replaced",
        urn: urn("FloatingIp", "ip"),
        oldState: state("FloatingIp", "ip", { inputs: { resourceId: "old" } }),
      },
      {
        op: "create-replacement",
        urn: urn("FloatingIp", "ip"),
        oldState: state("FloatingIp", "ip", { inputs: { resourceId: "old" } }),
        newState: state("FloatingIp", "ip", { inputs: { resourceId: "new" } }),
      },
    ]);
    assert.deepEqual(
      operations.map(({ verb, inputs, previous, isReplacement, after }) => [
        verb,
        inputs.resourceId,
        previous,
        isReplacement,
        after,
      ]),
      [
        ["delete", "g", undefined, false, []],
        ["delete", "old", undefined, true, [urn("ResourceGroup", "g")]],
        ["create", "new", undefined, true, []],
      ],
    );
  });

  test("recognizes the resource types of programs in other languages, and ignores their components", () => {
    const steps = ["FloatingIp", "SmtpStack"].map((name) => {
      const type = `pacemaker:index:${name}`;
      const urn = `urn:pulumi:test::project::${type}::a`;
      return { op: "delete", urn, oldState: { urn, type } };
    });
    assert.deepEqual(
      read(steps).operations.map(({ type, verb }) => [type?.name, verb]),
      [["floatingIp", "delete"]],
    );
  });

  test("does not delete a retained resource", () => {
    const of = (name: string, retainOnDelete: boolean) => ({
      op: "delete",
      urn: urn("FloatingIp", name),
      oldState: state("FloatingIp", name, { retainOnDelete }),
    });
    const { operations } = read([of("kept", true), of("gone", false)]);
    assert.deepEqual(
      operations.map(({ name }) => name),
      ["gone"],
    );
  });

  test("splits a single replace step into two operations", () => {
    const states = {
      oldState: state("Primitive", "a", { inputs: { agent: "old" } }),
      newState: state("Primitive", "a", { inputs: { agent: "new" } }),
    };
    const step = { op: "replace", urn: urn("Primitive", "a"), ...states };
    const summary = (steps: unknown[]) =>
      read(steps).operations.map(({ verb, inputs, previous, isReplacement }) => [
        verb,
        inputs.agent,
        previous,
        isReplacement,
      ]);
    const both = [
      ["delete", "old", undefined, true],
      ["create", "new", undefined, true],
    ];
    assert.deepEqual(summary([step]), both);
    assert.deepEqual(summary([{ ...step, op: "delete-replaced" }, step, { ...step, op: "create-replacement" }]), both);
  });

  test("takes unchanged resources from the stack's state if the preview omits them", () => {
    const root = "urn:pulumi:test::project::pulumi:pulumi:Stack::project-test";
    const old = (name: string, more: Record<string, unknown> = {}) =>
      state("Primitive", name, { inputs: { resourceId: name }, ...more });
    const step = (op: string, name: string) => ({
      op,
      urn: urn("Primitive", name),
      oldState: old(name),
      newState: old(name),
    });
    const text = JSON.stringify({
      steps: [{ op: "same", urn: root }, step("update", "changed"), step("refresh", "refreshed")],
      changeSummary: { same: 3, update: 1 },
    });
    const password = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "v1:abc" };
    const known = parseResourceStates(
      JSON.stringify({
        deployment: {
          resources: [
            { urn: root, type: "pulumi:pulumi:Stack" },
            old("changed"),
            old("refreshed"),
            old("kept", {
              inputs: { resourceId: "kept", options: { password } },
              outputs: { activeNode: "node-01" },
              dependencies: [urn("Primitive", "changed")],
            }),
            old("kept", { inputs: { resourceId: "old" }, delete: true }),
          ],
        },
      }),
    );
    assert.equal(parsePulumiPreview(text).lacksSames, true);
    const { operations, lacksSames } = parsePulumiPreview(text, known);
    assert.equal(lacksSames, false);
    assert.deepEqual(
      operations.map(({ name, verb }) => [name, verb]),
      [
        ["changed", "update"],
        ["refreshed", "same"],
        ["kept", "same"],
      ],
    );
    const inputs = { resourceId: "kept", options: { password: "[secret]" } };
    assert.deepEqual(operations.at(-1), {
      urn: urn("Primitive", "kept"),
      name: "kept",
      type: resourceTypes.get("primitive")!,
      verb: "same",
      inputs,
      isReplacement: false,
      previous: { ...inputs, activeNode: "node-01" },
      after: [urn("Primitive", "changed")],
    });
    const elsewhere = known.map((one) => ({ ...one, urn: one.urn.replace(":test::", ":other::") }));
    for (const useless of [[], elsewhere])
      assert.throws(
        () => parsePulumiPreview(text, useless),
        /it does not list the unchanged resources: run this command in the plan's Pulumi project/,
      );
  });

  test("returns the preview's errors, and rejects input in another format", () => {
    assert.deepEqual(
      read(
        [],
        [
          { severity: "warning", message: "take care\n" },
          { severity: "error", message: "no good\n" },
        ],
      ).errors,
      ["no good"],
    );
    assert.deepEqual(read([], null).errors, []);
    assert.throws(() => parsePulumiPreview("nothing"), SyntaxError);
    assert.throws(() => parsePulumiPreview(`{"steps": 3}`), /it is not in the format of "pulumi preview --json"/);
  });

  test("does not count a resource that an alias renames twice", () => {
    const root = "urn:pulumi:test::project::pulumi:pulumi:Stack::project-test";
    const [before, now] = ["old", "new"].map((name) => state("Primitive", name, { inputs: { resourceId: "a" } }));
    const steps = [
      { op: "same", urn: root },
      { op: "update", urn: urn("Primitive", "new"), oldState: before, newState: now },
    ];
    const known = parseResourceStates(
      JSON.stringify({ deployment: { resources: [{ urn: root, type: "pulumi:pulumi:Stack" }, before] } }),
    );
    const { operations } = parsePulumiPreview(JSON.stringify({ steps, changeSummary: { same: 2, update: 1 } }), known);
    assert.deepEqual(
      operations.map(({ name, verb }) => [name, verb]),
      [["new", "update"]],
    );
  });
});
