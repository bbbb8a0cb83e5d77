/** Everything that runs on a node in Python, on a real Python 3.6. pcs, Pacemaker and Postfix are stubs. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { commitFiles, finishFiles, inspectFiles, stageFiles } from "../../provider/src/engine/files/script";
import { jobsProgram } from "../../provider/src/inspect/lint/collect/jobs";
import { inspectionJobs } from "../../provider/src/inspect/lint/collect/probe";
import { postfixJobs } from "../../provider/src/mail/lint/evidence";
import { findAddressesInUse } from "../../provider/src/inspect/preflight/addresses";
import { buildSchedulerScript } from "../../provider/src/engine/preview/shadow/scheduler";
import { buildStagingScript, parseStagingOutput } from "../../provider/src/pacemaker/transaction/stage";
import { postfixCheckScript } from "../../provider/src/mail/configuration/model/check";
import { dialogueProgram } from "../../provider/src/mail/intake/model/dialogue";
import { setupProgram } from "../../provider/src/mail/comparison/model/sync";
import { pythonCommand } from "../../provider/src/common/python";
import { createPool } from "../../provider/src/ssh/pool";
import { ensurePython36 } from "../../harness/tools/python36";
import { makeKey } from "../ssh/keys";
import { startSshd } from "../ssh/sshd";
import { connectionTo } from "../ssh/support";
import { FakeCluster } from "../pacemaker/transaction/fakeCluster";
import { needsPython36, rhel8Node } from "./node";
import { sessionFor } from "../support/deployment";
import { sourceOf } from "../../provider/src/node/program";

const sources = join(__dirname, "../../provider/src");
const boundary = "boundary-of-the-test";

test("every Python file compiles on Python 3.6", needsPython36, async () => {
  const files = readdirSync(sources, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".py"));
  assert.ok(files.includes("pacemaker/transaction/runner.py"));
  const compile = `import sys
print(sys.version_info[:2])
for path in sys.argv[1:]:
    with open(path, "rb") as file:
        compile(file.read(), path, "exec")`;
  const { stdout, stderr } = spawnSync(await ensurePython36(console.log), ["-I", "-c", compile, ...files], {
    cwd: sources,
    encoding: "utf8",
  });
  assert.equal(stderr, "");
  assert.equal(stdout, "(3, 6)\n");
});

describe("staging on Python 3.6", () => {
  /** As in Red Hat's package, pcs.app needs a module that only the entry point puts on the path. */
  async function withPcs(t: test.TestContext) {
    const node = await rhel8Node(t);
    const { root, python, write, stub } = node;
    write("bundled/dacite.py", "");
    const modules = {
      "entry_points/cli": `import sys\nsys.path.insert(0, "${root}/bundled")\nfrom pcs.app import main`,
      settings: 'pcs_version = "0.11.5"',
      utils: "def run(): pass",
      "lib/external": "class CommandRunner:\n    def run(self): pass",
      "lib/cib/tools": "def get_configuration_elements_by_id(): pass",
      // Like pcs, it leaves the encoding of its files to the locale.
      app: `import dacite, sys
from lxml import etree
def main():
    _, path, _, _, resource, pair = sys.argv[1:]
    with open("${root}/calls", "a") as file:
        print(path.split("/")[-1], resource, file=file)
    if resource == "missing":
        print("Error: no place for " + pair, file=sys.stderr)
        return 1
    with open(path) as file:
        cib = etree.fromstring(file.read())
    cib.find(".//primitive[@id='%s']//nvpair" % resource).set("value", pair.split("=")[1])
    with open(path, "w") as file:
        file.write(etree.tostring(cib, encoding="unicode"))`,
    };
    for (const [name, text] of Object.entries(modules)) write(`lib/pcs/${name}.py`, `${text}\n`);
    write("sbin/pcs", `#!${python} -Bs\nimport sys\nfrom pcs.entry_points.cli import main\nsys.exit(main())\n`);
    stub("crm_verify", "");
    stub("crm_diff", `echo "<diff>$(cat "$4")</diff>"; exit 1`);
    const stage = async (commands: string[][]) => {
      const { stdout, stderr } = await node.exec(["env", `PYTHONPATH=${root}/lib`, "/bin/sh", "-s"], {
        stdin: buildStagingScript(cib("old"), commands, boundary),
      });
      return parseStagingOutput(stdout + stderr, commands, boundary, "node-01");
    };
    return { stage, calls: () => readFileSync(join(root, "calls"), "utf8") };
  }

  const ids = ["a", "b", "c"];
  const cib = (note: string) =>
    `<cib><configuration><resources>${ids
      .map(
        (id) =>
          `<primitive id="${id}"><meta_attributes id="${id}-meta"><nvpair id="${id}-meta-note" name="note" value="${note}"/></meta_attributes></primitive>`,
      )
      .join("")}</resources></configuration></cib>`;

  for (const note of ["new", "grüße"])
    test(`the runner finds the bundled modules, and stages three changes to "${note}"`, needsPython36, async (t) => {
      const { stage, calls } = await withPcs(t);
      assert.deepEqual(await stage(ids.map((id) => ["resource", "meta", id, `note=${note}`])), {
        diff: `<diff>${cib(note)}</diff>\n`,
      });
      assert.equal(calls(), ids.map((id) => `ahead.xml ${id}\n`).join(""));
    });

  test("a refused command is reported with the error output of pcs", needsPython36, async (t) => {
    const { stage } = await withPcs(t);
    const staged = await stage([["resource", "meta", "missing", "note=grüße"]]);
    assert.ok("refusedCommand" in staged);
    assert.match(staged.error.message, /:\n {4}Error: no place for note=grüße\n/);
  });
});

for (const user of ["root", "pulumi"])
  test(`${user} rolls out a file whose name and checks are not ASCII`, needsPython36, async (t) => {
    const { root, python, write, host, commands } = await rhel8Node(t);
    const path = write("größe/ä.conf", "früher\n");
    const who = { host, user, resource: "files" };
    const paths = [path];
    const looked = await inspectFiles(who, { paths, texts: paths, owners: [], reports: [] });
    assert.equal(looked.files[path]?.text, "früher\n");

    const { uid, gid } = userInfo();
    const files = [{ path, content: "später\n", mode: "0644", owner: `${uid}`, group: `${gid}` }];
    const staged = await stageFiles(who, "node-01", {
      files,
      paths,
      builds: [],
      isTrial: false,
      checks: [["grep", "-q", "später", `{${path}}`]],
      reports: [["ls", `{${root}/größe}`]],
    });
    assert.deepEqual(staged, { failed: [], reports: [{ code: 0, words: "ä.conf\n" }] });

    const activate = [["sh", "-c", "echo übel; exit 3"]];
    const seen = { [path]: looked.files[path]!.sha256! };
    assert.deepEqual(await commitFiles(who, "node-01", { files, paths, activate, seen, ended: [], all: paths }), [
      { argv: activate[0], code: 3, words: "übel" },
    ]);
    await finishFiles(who, paths);
    assert.equal(readFileSync(path, "utf8"), "später\n");
    assert.deepEqual(readdirSync(join(root, "größe")), ["ä.conf"]);
    // A sudoers rule has to name the interpreter, whose path is looked up once.
    assert.deepEqual(
      commands,
      user === "root" ? Array(4).fill(pythonCommand("-")) : [["/bin/sh", "-s"], ...Array(4).fill([python, "-I", "-"])],
    );
  });

test("sudo runs /usr/bin/python3 where it exists, as existing sudoers rules say", needsPython36, async (t) => {
  const { root, python, write, host, commands } = await rhel8Node(t);
  write("bin/python3", `#!/bin/sh\nexec ${python} "$@"\n`);
  await finishFiles({ host, user: "pulumi", resource: "files" }, []);
  assert.deepEqual(commands.at(-1), [`${root}/bin/python3`, "-I", "-"]);
});

test("the read commands of a preview share one SSH session", needsPython36, async (t) => {
  const { path } = await rhel8Node(t);
  const key = makeKey();
  const sshd = await startSshd({
    authorized: [key.public],
    config: [`ForceCommand LC_ALL=C PATH=${path} sh -c "$SSH_ORIGINAL_COMMAND"`],
  });
  const pool = createPool();
  t.after(async () => {
    await pool.closeAll();
    await sshd.stop();
  });
  pool.readInSessions();
  const connection = connectionTo(sshd.port, {
    user: sshd.user,
    privateKey: key.private,
    hostKeys: { "127.0.0.1": sshd.hostKey.fingerprint },
  });
  const host = await pool.openHost(connection, "127.0.0.1");
  const reads = true;
  assert.equal((await host.exec(["cat"], { reads, stdin: "grüße" })).stdout, "grüße");
  assert.equal((await host.exec(["echo", "ü"], { reads })).stdout, "ü\n");
  assert.equal(sshd.log().match(/Starting session/g)?.length, 1);
});

test("a simulated start is written into the status", needsPython36, async (t) => {
  const { write, stub, exec } = await rhel8Node(t);
  const graph = write(
    "graph.xml",
    `<transition_graph><synapse><action_set><rsc_op operation="start" operation_key="a_start_0" on_node="node-01">` +
      `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/><attributes/></rsc_op></action_set></synapse></transition_graph>`,
  );
  stub("crm_mon", "");
  // The stub schedules the start until the operation history has it, and fails unless it is called with --run.
  stub(
    "crm_simulate",
    `cp ${graph} "$5" && [ "$3" = --run ] || exit 1\n` +
      `grep -q a_last_0 "$2" || printf '<actions>\\n<rsc_action action="start"/>\\n</actions>\\n'`,
  );
  const cib = `<cib><configuration><resources><primitive id="a" description="ü"/></resources></configuration><status><node_state id="1" uname="node-01"/></status></cib>`;
  const { code, stdout } = await exec(["/bin/sh", "-s"], { stdin: buildSchedulerScript(cib, undefined, boundary) });
  assert.equal(code, 0);
  assert.match(stdout, /description="ü".*<lrm_rsc_op [^>]*operation_key="a_start_0"/);
});

test(
  "an address that answers an echo request is found, without ping",
  { skip: needsPython36.skip || (userInfo().uid !== 0 && "an echo request needs root") },
  async (t) => {
    const { exec } = await rhel8Node(t);
    const fake = new FakeCluster();
    const noAddresses = { code: 0, stdout: "[]", stderr: "" };
    for (const node of fake.nodes)
      node.answer = (argv, options) =>
        argv[0] === "/bin/sh" ? exec(argv, options) : argv.includes("ip") ? noAddresses : undefined;
    assert.deepEqual(await findAddressesInUse(sessionFor(fake.connection, fake.open), ["127.0.0.1"]), ["127.0.0.1"]);
  },
);

test("the SMTP dialogue script returns the greeting and the EHLO reply", needsPython36, async (t) => {
  const { exec } = await rhel8Node(t);
  const server = createServer((socket) => {
    socket.on("error", () => undefined).write("220 grüße\r\n");
    socket.on("data", () => socket.write("250 ok\r\n"));
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const { stdout } = await exec(pythonCommand("-"), {
    stdin: sourceOf(dialogueProgram, { address: "127.0.0.1", expected: { port } }),
  });
  const { greeting, ehlo, error } = JSON.parse(stdout);
  assert.deepEqual([greeting, ehlo, error], [["220 grüße"], ["250 ok"], undefined]);
});

describe("Postfix on Python 3.6", () => {
  async function withPostfix(t: test.TestContext) {
    const node = await rhel8Node(t);
    const map = node.write("postfix/empfänger", "");
    node.stub(
      "postconf",
      `case " $* " in
*" -M "* | *" -Px "* | *" -e "*) ;;
*" -d ") echo "myhostname = node-01.example.org" ;;
*" -n "* | *" -x "*) printf '%s\\n' "relay_recipient_maps = texthash:${map}" "mail_version = 3.5.8" ;;
*) echo ${node.root}/postfix ;;
esac`,
    );
    return { ...node, map };
  }

  test("the setup has the hash of a map whose name is not ASCII", needsPython36, async (t) => {
    const { exec, map } = await withPostfix(t);
    const { stdout, stderr } = await exec(pythonCommand("-"), { stdin: sourceOf(setupProgram, { instance: "-" }) });
    assert.equal(stderr, "");
    const { version, files } = JSON.parse(stdout);
    assert.equal(version, "3.5.8");
    assert.match(files[map].source[0], /^e3b0c442/);
  });

  test("lint's inspection script returns the output of its commands", needsPython36, async (t) => {
    const { exec, stub } = await withPostfix(t);
    stub("pacemakerd", "echo Pacemaker 2.1.7");
    stub("ip", "echo []");
    const subjects = { units: [], addresses: [], stoppedAddresses: [], agents: new Map() };
    const jobs = { ...inspectionJobs(subjects), ...postfixJobs(["-"]) };
    const { stdout } = await exec(pythonCommand("-"), { stdin: sourceOf(jobsProgram, { jobs }) });
    const answers = JSON.parse(stdout);
    assert.equal(answers.pacemaker.stdout, "Pacemaker 2.1.7\n");
    assert.equal(answers["setup -"].stderr, "");
    assert.equal(JSON.parse(answers["setup -"].stdout).version, "3.5.8");
  });

  for (const code of [0, 1])
    test(
      `the check runs "postfix check" on a terminal, and passes on its exit code ${code}`,
      needsPython36,
      async (t) => {
        const { root, exec, stub } = await withPostfix(t);
        stub("postfix", `[ -t 1 ] && echo checked; exit ${code}`);
        assert.deepEqual(await exec(["/bin/sh", "-c", postfixCheckScript(), "check", `${root}/postfix`]), {
          code,
          stdout: "checked\r\n",
          stderr: "",
        });
      },
    );
});
