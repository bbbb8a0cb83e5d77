/** What the installed agents answer and publish when they are broken, on Python 3.6. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { healthCheckAgentFiles } from "../../provider/src/postfix/healthCheck/agentFiles";
import { graceFiles } from "../../provider/src/postfix/stackAgents/files";
import { needsPython36, rhel8Node } from "./node";

/** `source` is a module that runs a statement in the place of the agent's work. */
const agents = {
  smtp_check: {
    installed: healthCheckAgentFiles("smtp_check"),
    options: [],
    module: "monitor.py",
    source: (statement: string) => `class HealthCheck:\n  def __init__(*_): pass\n  def monitor(*_): ${statement}\n`,
  },
  smtp_grace: {
    installed: graceFiles("smtp_service"),
    options: ["OCF_RESKEY_task=grace"],
    module: "grace.py",
    source: (statement: string) => `def monitor(_): ${statement}\nstart = stop = monitor\n`,
  },
};

async function install(t: TestContext, id: keyof typeof agents) {
  const node = await rhel8Node(t);
  const { root, write, stub } = node;
  const { installed, options, module, source } = agents[id];
  const library = `usr/lib/ocf/lib/pulumi-pacemaker/${id}`;
  const local = (text: string) =>
    text.replaceAll("/usr/sbin:/usr/bin:/sbin:/bin", node.path).replace(/\/usr\/lib(\/ocf|exec)/g, `${root}$&`);
  const setWork = (statement: string) => write(`${library}/${module}`, source(statement));
  const repair = () => {
    for (const [path, { content }] of Object.entries(installed.files)) write(path, local(content));
    write("sbin/pcs", `#!${node.python}\n`);
    setWork("pass");
  };
  repair();
  const folder = join(root, "attributes");
  mkdirSync(folder);
  stub("logger", "");
  for (const tool of ["crm_attribute", "attrd_updater"])
    stub(
      tool,
      `cd ${folder}; touch ../asked
      while [ $# -gt 0 ]; do
        case $1 in --name) name=$2 ;; --query) cat "$name" ;; --update) printf %s "$2" >"$name" ;; --delete) rm -f "$name" ;; esac
        shift
      done`,
    );
  const call = async (action: string, timeout = 60_000) => {
    const meta = { on_node: "a", timeout, interval: action === "monitor" ? 1000 : 0 };
    const variables = Object.entries(meta).map(([name, value]) => `OCF_RESKEY_CRM_meta_${name}=${value}`);
    const argv = [`${root}/usr/lib/ocf/resource.d/pulumi-pacemaker/${id}`, action === "probe" ? "monitor" : action];
    return (await node.exec(["env", `HA_RSCTMP=${root}/state`, ...options, ...variables, ...argv])).code;
  };
  const attributes = () =>
    Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]));
  return { ...node, library, setWork, repair, call, attributes };
}

type Agent = Awaited<ReturnType<typeof install>>;

const faults: [title: string, published: string, cause: (agent: Agent) => unknown][] = [
  ["Python is missing", "no-python", ({ stub }) => stub("pcs", "")],
  ["a module is missing", "error", ({ root, library }) => rmSync(join(root, library, "ocf.py"))],
  ["the main module is damaged", "error", ({ write, library }) => write(`${library}/__main__.py`, "def (")],
  ["all modules are missing", "error", ({ root, library }) => rmSync(join(root, library), { recursive: true })],
  ["each monitor raises an exception", "error", ({ setWork }) => setWork("raise KeyError()")],
  ["each monitor hangs", "timeout", ({ setWork }) => setWork("__import__('time').sleep(100)")],
];

for (const id of ["smtp_check", "smtp_grace"] as const)
  for (const [title, published, cause] of faults)
    test(`${id}: no operation fails if ${title}, and that is published until it is over`, needsPython36, async (t) => {
      const agent = await install(t, id);
      const call = (action: string) => agent.call(action, published === "timeout" ? 1000 : undefined);
      cause(agent);
      assert.deepEqual([await call("probe"), await call("start"), await call("probe")], [7, 0, 0]);
      assert.equal(await call("monitor"), 0);
      assert.deepEqual(agent.attributes(), { [`${id}_broken`]: published });

      agent.repair();
      assert.equal(await agent.call("monitor"), 0);
      assert.deepEqual(agent.attributes(), {});

      cause(agent);
      assert.deepEqual([await call("monitor"), await call("stop"), await call("probe")], [0, 0, 7]);
      assert.deepEqual([agent.attributes(), readdirSync(join(agent.root, "state"))], [{}, []]);
    });

test("a broken check withdraws its verdict, and its stop ends a ban", needsPython36, async (t) => {
  const { write, stub, call, attributes } = await install(t, "smtp_check");
  stub("pcs", "");
  write("attributes/smtp_check", "passed");
  await call("monitor");
  assert.deepEqual(attributes(), { smtp_check_broken: "no-python" });
  write("attributes/smtp_check", "banned");
  await call("stop");
  assert.deepEqual(attributes(), {});
});

test("the launcher calls no tool of Pacemaker while the agent keeps working", needsPython36, async (t) => {
  const { root, call } = await install(t, "smtp_check");
  await call("monitor");
  rmSync(join(root, "asked"));
  await call("monitor");
  assert.equal(existsSync(join(root, "asked")), false);
});

test("the status is read from a copy of the CIB if crm_mon does not connect", needsPython36, async (t) => {
  const { root, stub, setWork, call } = await install(t, "smtp_grace");
  stub("cibadmin", `echo '<cib><nodes><node name="a"/></nodes></cib>'`);
  stub("crm_mon", `[ -n "$CIB_file" ] || exit 102; cat "$CIB_file"`);
  setWork(`print(*__import__("cluster").Status("", "mx").nodes, file=open("${root}/nodes", "w"), flush=True)`);
  await call("monitor");
  assert.equal(readFileSync(join(root, "nodes"), "utf8"), "a\n");
});

test("the modules stay in the process group that Pacemaker kills to cancel a monitor", needsPython36, async (t) => {
  const { root, setWork, call } = await install(t, "smtp_check");
  setWork(`import os; print(os.getpgrp() == os.getpgid(${process.pid}), file=open("${root}/same", "w"), flush=True)`);
  await call("monitor");
  assert.equal(readFileSync(join(root, "same"), "utf8"), "True\n");
});
