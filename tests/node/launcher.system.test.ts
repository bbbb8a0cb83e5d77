/** What the installed agents and their daemon answer and publish when they are broken, on Python 3.6. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { eventually } from "../../harness/cluster/wait";
import { agentFiles, packagePath, withSource } from "../../provider/src/resources/agents/files";
import { needsPython36, rhel8Node } from "./node";

const ids = { check: "smtp_check", service: "smtp_service" };
const library = packagePath(ids);
const installed = Object.entries(agentFiles(ids)).map(([path, file]) => withSource({ path, ...file }));
const agents = {
  smtp_check: { options: ["OCF_CHECK_LEVEL=12"], module: "check/running.py" },
  smtp_grace: { options: ["OCF_RESKEY_task=grace"], module: "tasks/grace.py" },
  smtp_gate: { options: ["OCF_RESKEY_check=smtp_check"], module: "check/running.py" },
};

/** Takes the place of the module of a task, and of that of the check. */
const moduleWith = (statement: string) => `import os
from types import SimpleNamespace
from pulumi_pacemaker.base.children import Children, Errand
def monitor(*_): ${statement}
start = stop = monitor
class RunningCheck:
    def __init__(self, check, home, report):
        self.check, self.sickness, self.is_needed = check, SimpleNamespace(is_aside=False), bool
        self.errand = Errand(Children(), int(os.environ["AGENT_SECONDS"]), lambda: report(self.errand.result()))
    def coroutines(self): return self.pulse(0) or []
    def pulse(self, now): self.errand.repeat(monitor)
    def withdraw(self): pass
`;

/** Does what systemd does for the daemon's unit. The file "unit" exists while that is loaded, and has the pid. */
const supervisor = (root: string) => `[ ! -e ${root}/unit ] || exit 1
  : >${root}/unit
  for word; do
    launcher=$previous previous=$word
    case $word in ExecStopPost=-*) export clean_up="$clean_up\${word#*=-};" ;; esac
  done
  setsid sh -c 'for _ in 1 2 3; do
      "$0" daemon & echo $! >${root}/unit; wait $!; code=$?
      eval "$clean_up"
      case $code in 0 | 143) break ;; esac
    done; rm ${root}/unit' "$launcher" </dev/null >/dev/null 2>&1 &`;
const systemctl = (root: string) => `echo "$*" >>${root}/systemctl
  case $1 in
  show) [ ! -e ${root}/unit ] || echo loaded ;;
  stop) while [ -e ${root}/unit ]; do kill "$(cat ${root}/unit)"; sleep 0.05; done ;;
  esac`;

async function install(t: TestContext, id: keyof typeof agents) {
  t.after(async () => {
    await call("stop", 1000);
    await node.exec(["systemctl", "stop"]);
  });
  const node = await rhel8Node(t);
  const { root, write, stub } = node;
  const { options, module } = agents[id];
  const local = (text: string) =>
    text.replaceAll("/usr/sbin:/usr/bin:/sbin:/bin", node.path).replace(/\/usr\/lib(\/ocf|exec)/g, `${root}$&`);
  const edit = (change: (text: string) => string) => write(library, change(readFileSync(join(root, library), "utf8")));
  /** Runs a statement in the place of the agent's work. */
  const setWork = (statement: string) => {
    const source = JSON.stringify(moduleWith(statement));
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
  stub("systemd-run", supervisor(root));
  stub("systemctl", systemctl(root));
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
  const textOf = (name: string) => (existsSync(join(root, name)) ? readFileSync(join(root, name), "utf8") : "");
  /** Runs monitors until the condition holds. None of them may fail. */
  const monitorUntil = async (what: string, holds: () => boolean, timeout?: number) => {
    const codes = new Set<number>();
    await eventually(what, async () => (codes.add(await call("monitor", timeout)) && holds()) || undefined);
    assert.deepEqual([...codes], [0]);
  };
  const awaitWork = () => monitorUntil("the daemon's work", () => existsSync(join(root, `state/${id}.working`)));
  return { ...node, edit, textOf, setWork, repair, call, attributes, monitorUntil, awaitWork };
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
      const timeout = published === "timeout" ? 1000 : undefined;
      const call = (action: string) => agent.call(action, timeout);
      cause(agent);
      assert.deepEqual([await call("probe"), await call("start"), await call("probe")], [7, 0, 0]);
      await agent.monitorUntil("the fault", () => agent.attributes()[`${id}_broken`] === published, timeout);

      await agent.exec(["systemctl", "stop"]);
      agent.repair();
      await agent.awaitWork();
      assert.deepEqual(agent.attributes(), {});

      cause(agent);
      assert.deepEqual([await call("monitor"), await call("stop"), await call("probe")], [0, 0, 7]);
      await eventually("the end of the daemon", () => !existsSync(join(agent.root, "unit")) || undefined);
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
  const { root, call, awaitWork } = await install(t, "smtp_check");
  await awaitWork();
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
  await call("start");
  assert.equal(readFileSync(join(root, "nodes"), "utf8"), "a\n");
});

test("the modules stay in the process group that Pacemaker kills to cancel an operation", needsPython36, async (t) => {
  const { root, setWork, call } = await install(t, "smtp_grace");
  setWork(`import os; print(os.getpgrp() == os.getpgid(${process.pid}), file=open("${root}/same", "w"), flush=True)`);
  await call("start");
  assert.equal(readFileSync(join(root, "same"), "utf8"), "True\n");
});

const hasEnded = (pid: string) => eventually(`the end of ${pid}`, () => !existsSync(`/proc/${pid}/exe`) || undefined);

/** Each work notes the daemon's pid in the file "pid", and fails while the file "fails" exists. */
async function withDaemon(t: TestContext) {
  const agent = await install(t, "smtp_check");
  const { root } = agent;
  agent.setWork(
    `assert not os.path.exists("${root}/fails"); print(os.getppid(), end="", file=open("${root}/pid", "w"), flush=True)`,
  );
  await agent.awaitWork();
  return { ...agent, pid: agent.textOf("unit").trim() };
}

test("one daemon does the work of all monitors, and ends with the check", needsPython36, async (t) => {
  const { root, call, pid, write, textOf, monitorUntil } = await withDaemon(t);
  rmSync(join(root, "pid"));
  await monitorUntil("its work", () => textOf("pid") === pid);
  write("state/smtp_check.other.started", "");
  await call("stop");
  await hasEnded(pid);
  assert.deepEqual(readdirSync(join(root, "state")), ["smtp_check.other.started"]);
});

test("a failure of the work is published, and the same daemon goes on", needsPython36, async (t) => {
  const { root, pid, write, textOf, attributes, monitorUntil, awaitWork } = await withDaemon(t);
  write("fails", "");
  await monitorUntil("the fault", () => attributes().smtp_check_broken === "error");
  rmSync(join(root, "fails"));
  await awaitWork();
  assert.deepEqual([attributes(), textOf("unit").trim()], [{}, pid]);
});

for (const [title, cause, timeout] of [
  ["is killed", ({ pid }) => process.kill(Number(pid), "SIGKILL")],
  ["finds another package", ({ edit }) => edit((text) => `${text}\n`)],
  ["gets other settings", () => undefined, 90_000],
] as [string, (agent: Agent & { pid: string }) => unknown, number?][])
  test(`a daemon that ${title} is replaced, and no fault is published`, needsPython36, async (t) => {
    const agent = await withDaemon(t);
    rmSync(join(agent.root, "asked"));
    cause(agent);
    await agent.monitorUntil("another daemon", () => ![agent.pid, ""].includes(agent.textOf("pid")), timeout);
    assert.equal(existsSync(join(agent.root, "asked")), false);
  });

test("a corosync that the daemon has stopped goes on when the daemon ends", needsPython36, async (t) => {
  const { call, write, textOf } = await withDaemon(t);
  write("state/smtp_agents/aside", "");
  await call("stop");
  assert.match(textOf("systemctl"), /^kill --signal CONT corosync.service$/m);
});

test("the first monitor removes what another release has left of the check", needsPython36, async (t) => {
  const { root, write, awaitWork } = await install(t, "smtp_check");
  for (const ending of ["started", "orders", "brief"]) write(`state/smtp_check.${ending}`, "");
  await awaitWork();
  assert.deepEqual(readdirSync(join(root, "state")), ["smtp_agents", "smtp_check.started", "smtp_check.working"]);
});

test("the attribute of the gate ends when the check breaks, and when it stops", needsPython36, async (t) => {
  const { write, stub, call, attributes } = await install(t, "smtp_check");
  stub("pcs", "");
  write("attributes/smtp_check_gate", "served");
  await call("monitor");
  assert.deepEqual(attributes(), { smtp_check_broken: "no-python" });
  write("attributes/smtp_check_gate", "taken");
  await call("stop");
  assert.deepEqual(attributes(), {});
});

const recordedCib = (name: string) =>
  readFileSync(join(__dirname, `../inspect/onCall/fixtures/${name}-cib.xml`), "utf8");

/** cibadmin answers from the CIB with libxml2, as the real one does. The check has started. */
async function installGate(t: TestContext, cib = recordedCib("trixie/takeover")) {
  const agent = await install(t, "smtp_gate");
  const { root, write, stub, textOf } = agent;
  const query = `import sys, lxml.etree; sys.exit(0 if lxml.etree.parse("${write("cib.xml", cib)}").xpath(sys.argv[-1]) else 105)`;
  stub("cibadmin", `exec ${agent.python} -c '${query}' "$@"`);
  stub("logger", `echo "$*" >>${root}/log`);
  stub("pcs", "");
  write("state/smtp_check.started", "");
  const request = join(root, "state/smtp_check.gate-request");

  /** The process runs the script at the pulse of the launcher. */
  const startGatekeeper = (script = `echo answered >${root}/answer; rm ${request}`) => {
    const pulse = join(dirname(write("state/smtp_agents/smtp_check.works", "")), "pulse");
    execFileSync("mkfifo", [pulse]);
    const pipe = openSync(pulse, "r+");
    const child = spawn("sh", ["-c", `read -r line; [ "$line" = "gate asks" ] || exit; ${script}`], {
      stdio: [pipe, "ignore", "ignore"],
    });
    t.after(() => {
      child.kill();
      closeSync(pipe);
    });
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
      startGatekeeper();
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
  startGatekeeper(":");
  assert.deepEqual(await start(), unanswered);
});
