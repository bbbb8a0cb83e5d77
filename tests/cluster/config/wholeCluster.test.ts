/** One program adopts a manually configured cluster that has objects of every type. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  cib,
  configuration,
  configuredConnection,
  epoch,
  makeProject,
  nothingChanged,
  onEveryNode,
  onFileCluster,
  succeeded,
  oneSuite,
} from "../../../harness/cluster";
import { all } from "../../../harness/cluster/xml";
import { makeYamlProject } from "../../../harness/cluster/yaml";
import { makeByHand, objects, type One } from "../kinds/byHand";

/** Returns a program in which the objects refer to each other by their resourceId outputs. */
const declared = (wanted: readonly One[]): string =>
  ["const made = {};"]
    .concat(
      wanted.map(({ kind, name, inputs }) => {
        const text = JSON.stringify(inputs, (key, value: unknown) =>
          key === "group" ? `=${String(value)}` : value,
        ).replace(/"(=?)([^"]+)"(?=[,\]}])/g, (all, plain: string, id: string) =>
          plain !== ""
            ? JSON.stringify(id)
            : wanted.some((other) => other.name === id)
              ? `made["${id}"].resourceId`
              : all,
        );
        return `made["${name}"] = new pacemaker.${kind}("${name}", { connection, ...${text} });`;
      }),
    )
    .join("\n");

/**
 * Returns inputs for YAML, with the same references as in `declared`. With literal ids, a second `up` can update the
 * state of a constraint: see docs/getting-started/languages.md.
 */
const withYamlReferences = (inputs: object): unknown =>
  JSON.parse(JSON.stringify(inputs), (key, value: unknown) =>
    key !== "group" && objects.some(({ name }) => name === value) ? `\${${String(value)}.resourceId}` : value,
  );

onFileCluster(oneSuite("trixie"), "a manually configured cluster", (lab) => {
  test("is adopted unchanged from JavaScript and YAML", async (t) => {
    assert.ok(objects.length >= 40, `${objects.length} objects`);
    t.after(() => onEveryNode(lab(), "systemctl enable --now cron"));
    await makeByHand(lab());
    const version = await epoch(lab());
    const made = await configuration(lab());
    const history = async () =>
      all(await cib(lab()), "lrm_rsc_op")
        .map(({ attributes: { id, "call-id": callId } }) => `${id} ${callId}`)
        .sort();
    const operations = await history();

    const project = await makeProject(t, lab(), { program: declared(objects) });
    const preview = succeeded(await project.preview());
    assert.doesNotMatch(preview.output, /warning:/);
    const up = succeeded(await project.up());
    assert.deepEqual(up.changes, { create: objects.length + 1 });
    nothingChanged(await project.up(["--refresh"]));
    assert.equal(await configuration(lab()), made);
    assert.equal(await epoch(lab()), version);
    assert.deepEqual(await history(), operations);

    // A YAML program adopts the same objects.
    const yaml = await makeYamlProject(t, lab(), "whole", {
      resources: Object.fromEntries(
        objects.map(({ kind, name, inputs }) => [
          name,
          { type: `pacemaker:${kind}`, properties: withYamlReferences(inputs) },
        ]),
      ),
    });
    const { plain, secret } = configuredConnection(lab());
    await yaml.configure(plain, secret);
    const inYaml = succeeded(await yaml.up());
    assert.deepEqual(inYaml.changes, { create: objects.length + 1 });
    nothingChanged(await yaml.up(["--expect-no-changes"]));
    assert.equal(await epoch(lab()), version);
  });
});
