/** Runs `pulumi-pacemaker adopt` in a project, and deploys the generated program as a user would. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import type { DryRunReport } from "../../provider/src/cli/preview/report";
import { configuration, epoch, makeProject, succeeded, type Project } from "../cluster";
import { runInLab } from "../cluster/pulumi";
import { oursIn } from "./command";

/** A project that already has an index.ts, as after `pulumi new`. */
export function newProject(test: TestContext, lab: Lab): Promise<Project> {
  return makeProject(test, lab, {
    program: "export {};\n",
    language: "typescript",
    env: { LAB: "" }, // it knows nothing but its configuration
  });
}

/** Runs `adopt --out index.ts --force` in the project, and names the nodes by aliases of an ssh configuration. */
export async function adoptInto(project: Project, ids: readonly string[] = []) {
  const { hosts, privateKeyPath, knownHostsPath } = project.lab;
  const aliases = hosts.map((_, index) => `alias-${index}`);
  writeFileSync(
    join(project.dir, "ssh_config"),
    [
      ...hosts.map((host, index) => `Host ${aliases[index]}\n  HostName ${host}`),
      "Host alias-*",
      "  User root",
      `  IdentityFile "${privateKeyPath}"`,
      `  UserKnownHostsFile "${knownHostsPath}"\n`,
    ].join("\n"),
  );
  const { code, stdout, stderr } = await oursIn(project, [
    "adopt",
    "--out",
    "index.ts",
    "--force",
    "--ssh-config",
    "ssh_config",
    ...aliases.flatMap((alias) => ["--host", alias]),
    ...ids,
  ]);
  assert.equal(stdout, "", stderr);
  const program = readFileSync(join(project.dir, "index.ts"), "utf8");
  return { code, stderr, program };
}

/** Runs the commands at the head of the program, as a person does. */
export async function configure(project: Project, program: string): Promise<void> {
  const commands = [...program.matchAll(/^\/\/ {5}(.+)$/gm)].map(([, command]) => command);
  succeeded(
    await runInLab(project.lab, ["/bin/sh", "-ec", commands.join("\n")], {
      cwd: project.dir,
      env: project.env,
      timeoutSeconds: 240,
    }),
  );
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
  const project = await newProject(test, lab);
  const { code, stderr, program } = await adoptInto(project);
  assert.equal(stderr, "");
  assert.equal(code, 0);
  assert.doesNotMatch(program, /PRIVATE KEY|Not declared|Left unchanged/);
  for (const [index, host] of lab.hosts.entries())
    assert.ok(program.includes(`connection.hosts[${index}]' ${host}\n`), program);
  await configure(project, program);
  const previewed = await oursIn(project, ["preview", "--json"]);
  assert.equal(previewed.code, 0, previewed.stdout + previewed.stderr);
  const { results, effects } = JSON.parse(previewed.stdout) as DryRunReport;
  assert.ok(results.length > 0);
  assert.deepEqual(
    // The preview does not look at files. adopt has compared those of a health check.
    results.filter(({ kind, outcome }) => outcome !== "taken over" && kind !== "synchronizedFiles"),
    [],
  );
  assert.deepEqual(effects, []);
  const up = succeeded(await project.up());
  assert.deepEqual(Object.keys(up.changes), ["create"]);
  assert.equal(await epoch(lab), version, "the CIB was changed");
  assert.equal(await configuration(lab), before);
  test.diagnostic(`taken over: ${up.changes.create} resources in ${up.seconds.toFixed(1)} s`);
  return { program, project, created: up.changes.create! };
}
