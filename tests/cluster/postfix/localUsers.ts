/** What other users of a node can do with the files, locks and sockets of this package. localUsers.py finds these. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { onNode, type Project } from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { sh } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";

const unit = "local-users";
const findingsFile = "/root/local-users.json";

/** Call this before anything is deployed. */
export async function watchLocalUsers(lab: Lab): Promise<void> {
  const program = readFileSync(join(__dirname, "localUsers.py"), "utf8");
  for (const { name } of lab.nodes) {
    await onNode(lab, name, "/bin/sh", "-c", 'printf %s "$0" >/root/local-users.py', program);
    await sh(
      lab,
      name,
      `systemd-run --quiet --unit=${unit} -p Type=notify python3 /root/local-users.py ${findingsFile}`,
    );
  }
}

/** The watch must find these three faults, and no other. */
const plantMarkers = `install -m 666 /dev/null /etc/marker-written
install -d -m 711 /run/marker-entered
install -m 644 /dev/null /etc/marker-locked
exec 9</etc/marker-locked
flock 9`;
const markerProblems = ["enter /run/marker-entered", "lock /etc/marker-locked", "write /etc/marker-written"].map(
  (problem) => `nobody, postfix, operator can ${problem}`,
);

/** Runs each command that works on the nodes, and then ends the watch. */
export async function assertClosedToLocalUsers(project: Project, awaitRest: () => Promise<unknown>): Promise<void> {
  const { lab } = project;
  await awaitRest();
  const commands = ["preview", "status", "explain", "explain --check", "graph", "lint", "queues", "adopt --cluster"];
  for (const command of [...commands, `adopt --postfix ${lab.hosts[0]}`, "drill --group smtp_ip"]) {
    const { code, stdout, stderr } = await oursIn(project, command.split(" "));
    // These two exit with 1 if they have a warning.
    const mayWarn = command === "lint" || command === "explain --check";
    assert.ok(stdout !== "" && (code === 0 || (mayWarn && code === 1)), `${command}: ${code}\n${stdout}${stderr}`);
  }
  await awaitRest();

  const paths = new Set<string>();
  for (const { name } of lab.nodes) {
    const end = `systemctl stop ${unit}; rm -r /etc/marker-* /run/marker-*; cat ${findingsFile}`;
    const found = JSON.parse(await sh(lab, name, `${plantMarkers}\n${end}`)) as Record<"paths" | "problems", string[]>;
    assert.deepEqual(found.problems, markerProblems, `${name}:\n${found.problems.join("\n")}`);
    for (const path of found.paths) paths.add(path);
  }
  // The watch has seen the work of each part: the cluster, the transactions, the files, the agents and the drill.
  for (const part of [
    /cluster\.lock$/,
    /^\/tmp\/pacemaker-\w+\/requests$/,
    /^\/run\/pulumi-pacemaker-(?!hops\/)\w+\/.*\/main\.cf$/,
    /smtp_agents\/smtp_check\.settings$/,
    /smtp_grace\.started$/,
    /drill\.lock$/,
  ])
    assert.ok(
      [...paths].some((path) => part.test(path)),
      `nothing matches ${part}`,
    );
}
