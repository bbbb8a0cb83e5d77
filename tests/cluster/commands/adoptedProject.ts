/** What `pulumi-pacemaker adopt` writes, as a person uses it. */
import assert from "node:assert/strict";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { TestContext } from "node:test";
import type { Lab } from "../../../lab";
import type { Report } from "../../../provider/src/rehearsal/report";
import {
  configuration,
  epoch,
  makeProject,
  succeeded,
  type Project,
} from "../harness";
import { runInLab } from "../harness/pulumi";
import { ours, oursIn } from "../postfix/command";

/** Runs the commands at the head of the program, as a person does, in a new project of it. */
export async function projectOf(
  test: TestContext,
  lab: Lab,
  program: string,
): Promise<Project> {
  const project = await makeProject(test, lab, {
    program,
    language: "typescript",
    env: { LAB: "" }, // it knows nothing but its configuration
  });
  const commands = [...program.matchAll(/^\/\/ {5}(.+)$/gm)].map(
    ([, command]) => command,
  );
  // The ssh of a person who reaches the nodes.
  const bin = join(project.dir, "bin");
  mkdirSync(bin);
  const ssh = `exec /usr/bin/ssh -F /dev/null -i '${lab.privateKeyPath}' -o UserKnownHostsFile='${lab.knownHostsPath}' "$@"`;
  writeFileSync(join(bin, "ssh"), `#!/bin/sh\n${ssh}\n`);
  chmodSync(join(bin, "ssh"), 0o755);
  succeeded(
    await runInLab(lab, ["/bin/sh", "-ec", commands.join("\n")], {
      cwd: project.dir,
      env: { ...project.env, PATH: bin + delimiter + project.env.PATH },
      timeoutSeconds: 240,
    }),
  );
  return project;
}

/**
 * Writes the program of all that the cluster has, and takes it over with that: nothing may change by it.
 *
 * @returns the program, with its project, and how many resources it has, the stack included
 */
export async function takenOverWhole(
  test: TestContext,
  lab: Lab,
): Promise<{ program: string; project: Project; created: number }> {
  const version = await epoch(lab);
  const before = await configuration(lab);
  const { code, stdout, stderr } = await ours(lab, ["adopt"]);
  assert.equal(stderr, "");
  assert.equal(code, 0);
  assert.doesNotMatch(stdout, /PRIVATE KEY|Not declared|Left as it is/);
  const project = await projectOf(test, lab, stdout);
  const previewed = await oursIn(project, ["preview", "--json"]);
  assert.equal(previewed.code, 0, previewed.stdout + previewed.stderr);
  const { results, effects } = JSON.parse(previewed.stdout) as Report;
  assert.ok(results.length > 0);
  assert.deepEqual(
    results.filter(({ outcome }) => outcome !== "taken over"),
    [],
  );
  assert.deepEqual(effects, []);
  const up = succeeded(await project.up());
  assert.deepEqual(Object.keys(up.changes), ["create"]);
  assert.equal(await epoch(lab), version, "the CIB was changed");
  assert.equal(await configuration(lab), before);
  test.diagnostic(
    `taken over: ${up.changes.create} resources in ${up.seconds.toFixed(1)} s`,
  );
  return { program: stdout, project, created: up.changes.create! };
}
