/** What the installed agents answer and publish when they are broken, on Python 3.6. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { eventually } from "../../harness/cluster/wait";
import { agentFiles, packagePath, withSource } from "../../provider/src/postfix/agent/files";
import { needsPython36, rhel8Node } from "./node";

const ids = { check: "smtp_check", service: "smtp_service" };
const library = packagePath(ids);
const installed = Object.entries(agentFiles(ids)).map(([path, file]) => withSource({ path, ...file }));
const agents = {
  smtp_check: { options: [], module: "check/monitor.py" },
  smtp_grace: { options: ["OCF_RESKEY_task=grace"], module: "tasks/grace.py" },
  smtp_gate: { options: ["OCF_RESKEY_check=smtp_check"], module: "check/monitor.py" },
};

async function install(t: TestContext, id: keyof typeof agents) {
  t.after(() => call("stop", 1000));
  const node = await rhel8Node(t);
  const { root, write, stub } = node;
  const { options, module } = agents[id];
  const local = (text: string) =>
    text.replaceAll("/usr/sbin:/usr/bin:/sbin:/bin", node.path).replace(/\/usr\/lib(\/ocf|exec)/g, `${root}$&`);
  const edit = (change: (text: string) => string) => write(library, change(readFileSync(join(root, library), "utf8")));
  /** Runs a statement in the place of the agent's work. */
  const setWork = (statement: string) => {
    const source = JSON.stringify(`def monitor(*_): ${statement}\nstart = stop = monitor\n`);
    edit((text) => text.replace(new RegExp(`(?<=/${module}": ).*`), `${source},`));
  };
  const repair = () => {
    for (const { path, content } of installed) write(path, local(content));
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
  const resident = (kind = "resident") => readFileSync(join(root, `state/${id}.${kind}`), "utf8").split(" ")[0]!;
  return { ...node, edit, resident, setWork, repair, call, attributes };
}

type Agent = Awaited<ReturnType<typeof install>>;

const faults: [title: string, published: string, cause: (agent: Agent) => unknown][] = [
  ["Python is missing", "no-python", ({ stub }) => stub("pcs", "")],
  ["a module is missing", "error", ({ edit }) => edit((text) => text.replace(/.*\/ocf.py": .*/, ""))],
  ["the package is cut off", "error", ({ edit }) => edit((text) => text.slice(0, 100_000))],
  ["the package is empty", "error", ({ edit }) => edit(() => "")],
  ["the package is missing", "error", ({ root }) => rmSync(join(root, library))],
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
      if (id === "smtp_check") await hasEnded(agent.resident("detached"));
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
  setWork(
    `from pulumi_pacemaker.pacemaker import cluster; print(*cluster.Status("", "mx").nodes, file=open("${root}/nodes", "w"), flush=True)`,
  );
  await call("monitor");
  assert.equal(readFileSync(join(root, "nodes"), "utf8"), "a\n");
});

test("the modules stay in the process group that Pacemaker kills to cancel a monitor", needsPython36, async (t) => {
  const { root, setWork, call } = await install(t, "smtp_check");
  setWork(`import os; print(os.getpgrp() == os.getpgid(${process.pid}), file=open("${root}/same", "w"), flush=True)`);
  await call("monitor");
  assert.equal(readFileSync(join(root, "same"), "utf8"), "True\n");
});

const hasEnded = (pid: string) => eventually(`the end of ${pid}`, () => !existsSync(`/proc/${pid}/exe`) || undefined);

test("Pacemaker does not wait for the check's first monitor, and a stop ends it", needsPython36, async (t) => {
  const { root, setWork, call, attributes } = await install(t, "smtp_check");
  setWork(`import os, time; print(os.getpid(), end="", file=open("${root}/pid", "a"), flush=True); time.sleep(100)`);
  for (const action of ["start", "monitor", "monitor"]) assert.equal(await call(action), 0);
  const pid = await eventually("the monitor", () => readFileSync(join(root, "pid"), "utf8") || undefined);
  assert.ok(existsSync(`/proc/${pid}/exe`));
  await call("stop");
  await hasEnded(pid);
  assert.deepEqual(attributes(), {});
});

/** Each monitor notes its process, and fails while the file "fails" exists. */
async function withResident(t: TestContext) {
  const agent = await install(t, "smtp_check");
  const { root } = agent;
  agent.setWork(
    `import os; assert not os.path.exists("${root}/fails"); print(os.getpid(), file=open("${root}/pid", "w"), flush=True)`,
  );
  await agent.call("monitor");
  return { ...agent, pid: agent.resident() };
}

test("a resident process runs the later monitors, and ends with the agent", needsPython36, async (t) => {
  const { root, call, pid, write } = await withResident(t);
  await call("monitor");
  await eventually("its monitor", () => readFileSync(join(root, "pid"), "utf8") === `${pid}\n` || undefined);
  write("state/smtp_check.other.started", "");
  await call("stop");
  await hasEnded(pid);
  assert.deepEqual(readdirSync(join(root, "state")), ["smtp_check.other.started"]);
});

for (const [title, cause] of [
  ["fails", ({ write }: Agent) => write("fails", "")],
  ["finds another package", ({ setWork }: Agent) => setWork("raise KeyError()")],
] as const)
  test(`a resident process that ${title} ends, and the next monitor reports the fault`, needsPython36, async (t) => {
    const agent = await withResident(t);
    cause(agent);
    await agent.call("monitor");
    await hasEnded(agent.pid);
    await agent.call("monitor");
    assert.deepEqual(agent.attributes(), { smtp_check_broken: "error" });
  });

test("a resident process is replaced if it is overdue, or if the operation changes", needsPython36, async (t) => {
  const { root, call, pid, resident, write } = await withResident(t);
  const file = "state/smtp_check.resident";
  write(file, readFileSync(join(root, file), "utf8").replace(/^(\d+ \d+) \d+/, "$1 0"));
  await call("monitor");
  await hasEnded(pid);
  const second = resident();
  await call("monitor", 90_000);
  await hasEnded(second);
  assert.notEqual(resident(), second);
});

test("the attribute of the gate ends when the check breaks, and when it stops", needsPython36, async (t) => {
  const { write, stub, call, attributes } = await install(t, "smtp_check");
  stub("pcs", "");
  write("state/smtp_check.gatekeeper", "");
  write("attributes/smtp_check_gate", "served");
  await call("monitor");
  assert.deepEqual(attributes(), { smtp_check_broken: "no-python" });
  write("attributes/smtp_check_gate", "taken");
  await call("stop");
  assert.deepEqual(attributes(), {});
});

const recordedCib = (name: string) => readFileSync(join(__dirname, `../onCall/fixtures/${name}-cib.xml`), "utf8");

/** cibadmin answers from the CIB with libxml2, as the real one does. The check has started. */
async function installGate(t: TestContext, cib = recordedCib("trixie/takeover")) {
  const agent = await install(t, "smtp_gate");
  const { root, write, stub } = agent;
  const query = `import sys, lxml.etree; sys.exit(0 if lxml.etree.parse("${write("cib.xml", cib)}").xpath(sys.argv[-1]) else 105)`;
  stub("cibadmin", `exec ${agent.python} -c '${query}' "$@"`);
  stub("logger", `echo "$*" >>${root}/log`);
  stub("pcs", "");
  write("state/smtp_check.started", "");
  const request = join(root, "state/smtp_check.gate-request");
  const textOf = (name: string) => (existsSync(join(root, name)) ? readFileSync(join(root, name), "utf8") : "");

  /** The process runs the script at each signal of the launcher. */
  const startGatekeeper = async (script = `echo answered >${root}/answer; rm ${request}`) => {
    const register = `echo $$ $(cut -d' ' -f22 /proc/$$/stat) >${root}/state/smtp_check.gatekeeper`;
    const child = spawn("sh", ["-c", `trap '${script}' URG; ${register}; while sleep 0.05; do :; done`]);
    t.after(() => child.kill());
    await eventually("the gatekeeper", () => textOf("state/smtp_check.gatekeeper") || undefined);
  };
  const start = async () => ({
    code: await agent.call("start"),
    wasAnswered: textOf("answer") !== "",
    log: textOf("log"),
    isAsking: existsSync(request),
  });
  return { ...agent, startGatekeeper, start };
}

const passed = { code: 0, wasAnswered: false, log: "", isAsking: false };
const unanswered = {
  ...passed,
  log: "-p daemon.err -t smtp_check the gatekeeper has not answered, so the gate is open\n",
};

for (const suite of ["bookworm", "trixie"]) {
  const whole = recordedCib(`${suite}/night`);
  const withNode = (attributes: string) => whole.replace("</nodes>", `<node id="4" uname="node-04" ${attributes}/>$&`);
  const cibs: [title: string, cib: string, wasAnswered: boolean][] = [
    ["the cluster is whole", whole, false],
    ["a remote node is missing", withNode('type="remote"'), false],
    ["a node has left", recordedCib(`${suite}/takeover`), true],
    ["a node has never been seen", withNode(""), true],
    ["a node is joining", whole.replace('join="member"', 'join="pending"'), true],
    ["a controller has died", whole.replace(/crmd="\w+"/, suite === "trixie" ? 'crmd="0"' : 'crmd="offline"'), true],
    ["corosync has lost a node", whole.replace(/in_ccm="\w+"/, `in_ccm="${suite === "trixie" ? 0 : false}"`), true],
  ];
  for (const [title, cib, wasAnswered] of cibs)
    test(`${suite}: the gate ${wasAnswered ? "waits" : "does not ask"} if ${title}`, needsPython36, async (t) => {
      const { startGatekeeper, start } = await installGate(t, cib);
      await startGatekeeper();
      assert.deepEqual(await start(), { ...passed, wasAnswered });
    });
}

test("the gate reports whether it has started, without Python", needsPython36, async (t) => {
  const { call, attributes } = await installGate(t, recordedCib("trixie/night"));
  const codes = [];
  for (const action of ["probe", "start", "probe", "monitor", "stop", "probe"]) codes.push(await call(action));
  assert.deepEqual([codes, attributes()], [[7, 0, 0, 0, 0, 7], {}]);
});

test("the gate starts if the check has not started on the node", needsPython36, async (t) => {
  const { root, start } = await installGate(t);
  rmSync(join(root, "state/smtp_check.started"));
  assert.deepEqual(await start(), passed);
});

test("the gate starts after one query if the check is broken", needsPython36, async (t) => {
  const { root, stub, start } = await installGate(t);
  stub("crm_attribute", `echo "$*" >>${root}/queries; echo no-python`);
  assert.deepEqual(await start(), unanswered);
  assert.match(readFileSync(join(root, "queries"), "utf8"), /^.* --name smtp_check_broken --query\n$/);
});

test("the gate waits for a gatekeeper that the first monitor has yet to start", needsPython36, async (t) => {
  const { root, start } = await installGate(t);
  const started = start();
  await eventually("the query for a broken check", () => existsSync(join(root, "asked")) || undefined);
  rmSync(join(root, "state/smtp_check.gate-request"));
  assert.deepEqual(await started, passed);
});

test("the gate starts if the gatekeeper never answers", needsPython36, async (t) => {
  const { startGatekeeper, start } = await installGate(t);
  await startGatekeeper(":");
  assert.deepEqual(await start(), unanswered);
});
