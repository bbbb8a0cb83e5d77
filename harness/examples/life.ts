/** What must be true of an example from its first `up` to its `destroy`: its own files, configured by the stack. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Lab } from "../../lab";
import { REPO } from "../places";
import {
  configuration,
  configuredConnection,
  makeProject,
  remembered,
  Sampler,
  succeeded,
  type Project,
  type Watched,
} from "../cluster";
import { remarksOn } from "../commands/command";

export interface ExampleSettings {
  /** Below examples/. */
  folder: string;
  config: Record<string, string>;
  secrets?: Record<string, string>;
}

export interface Example extends ExampleSettings {
  /** In the order of the start: what must never be there without what comes first (`holds`). */
  watched: Watched[];
  /** What lint remarks about it, and its object: "no-fencing cluster". Default: nothing. */
  remarks?: string[];
  /** What else is to be asserted while it is up; a failover, for instance. It returns the periods of deliberate failures. */
  whileUp: (project: Project, watch: Watch) => Promise<Broken[] | void>;
}

/** The samplers. That of a node which is to lose its power is ended first, and started when the node is back. */
export interface Watch {
  end: (node: string) => Promise<void>;
  begin: (node: string) => Promise<void>;
}

/** The period in which the service of an address was dead and Pacemaker had not noticed yet, in seconds since the epoch. */
export interface Broken {
  from: number;
  to: number;
}

/** Creates a project from the files of an example, and configures its stack. */
export async function exampleProject(
  test: TestContext,
  lab: Lab,
  { folder, config, secrets }: ExampleSettings,
): Promise<Project> {
  const project = await makeProject(test, lab, {
    program: { folder: join(REPO, "examples", folder) },
    env: { LAB: "" }, // it knows nothing but its configuration
  });
  const { plain, secret } = configuredConnection(lab);
  await project.configure({ ...config, ...plain }, { ...secrets, ...secret });
  return project;
}

/** Makes the project know a host by this key, as a login with ssh does. */
export function trustHostKey({ env }: Project, address: string, key: string): void {
  const file = join(env.HOME!, ".ssh/known_hosts");
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
  const others = lines.filter((line) => line !== "" && !line.startsWith(`${address} `));
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, [...others, `${address} ${key}`, ""].join("\n"));
}

/** Replaces the project's pinned keys by entries in known_hosts, which the guide uses, for all machines of the lab. */
export async function useKnownHosts(project: Project): Promise<void> {
  succeeded(await project.pulumi(["config", "rm", "--path", "pacemaker:connection.hostKeys"]));
  for (const [address, key] of Object.entries(project.lab.hostKeys)) trustHostKey(project, address, key);
}

/**
 * Deploys an example on a fresh lab, lints it, runs `whileUp`, and asserts that a destroy leaves nothing of it. Samplers
 * watch the order of starts and stops on every node meanwhile.
 */
export async function exampleLife(
  test: TestContext,
  lab: Lab,
  { watched, remarks = [], whileUp, ...settings }: Example,
): Promise<void> {
  const before = await configuration(lab);
  const project = await exampleProject(test, lab, settings);
  const watches = watched.map((one) => ({ what: one, samplers: [] as { node: string; sampler: Sampler }[] }));
  const begin = async (node: string) => {
    for (const { what, samplers } of watches) {
      const sampler = await Sampler.start(lab, [node], what);
      test.after(() => sampler.stop());
      samplers.push({ node, sampler });
    }
  };
  const end = async (node: string) => {
    for (const one of watches.flatMap(({ samplers }) => samplers)) if (one.node === node) await one.sampler.stop();
  };
  const nodes = lab.nodes.map(({ name }) => name);
  await Promise.all(nodes.map(begin));

  // mail-gateway starts four services on each node, while other files share the processors.
  const up = succeeded(await project.up([], { timeoutSeconds: 600 }));
  assert.deepEqual(await remarksOn(project), remarks);

  const broken = (await whileUp(project, { begin, end })) ?? [];

  const destroyed = succeeded(await project.destroy());
  await Promise.all(nodes.map(end));
  assert.equal(withoutEmpty(await configuration(lab)), before);
  assert.deepEqual(await remembered(lab), []);
  assert.deepEqual(await project.resources(), []);
  for (const { what, samplers } of watches)
    assertOrder(
      samplers.map(({ sampler }) => sampler),
      broken,
      JSON.stringify(what),
    );
  test.diagnostic(`up ${up.seconds.toFixed(1)} s, destroy ${destroyed.seconds.toFixed(1)} s`);
}

/** pcs leaves the sections of defaults and of the fencing topology, with nothing in them. */
function withoutEmpty(text: string): string {
  return text.replace(/\n {2}<(rsc_defaults|op_defaults|fencing-topology)>(?!\n {4})/g, "");
}

/** Asserts that the one was never there without the other, that both were there, and that it was seen which came and went first. */
function assertOrder(samplers: readonly Sampler[], broken: readonly Broken[], what: string): void {
  const unexpected = samplers
    .flatMap((sampler) => sampler.misplacements())
    .filter((one) => !broken.some((b) => b.from < one.from && one.to < b.to));
  assert.deepEqual(unexpected, [], what);
  const changes = samplers.flatMap((sampler) => sampler.changes());
  const is = (active: boolean, holds: boolean) => changes.some((one) => one.active === active && one.holds === holds);
  assert.ok(is(true, true), `never both active: ${what}`);
  assert.ok(is(false, false), `never both inactive: ${what}`);
  assert.deepEqual(
    changes.filter(({ both }) => both),
    [],
    `the order was not seen: ${what}`,
  );
}
