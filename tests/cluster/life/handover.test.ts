import assert from "node:assert/strict";
import { test } from "node:test";
import {
  eventually,
  failedWith,
  labConnection,
  makeProject,
  nothingChanged,
  onLab,
  onNode,
  smtpStack,
  statuses,
  succeeded,
  whereAre,
} from "../harness";
import { membersOf } from "./observe";

const stackOf = (name: string, more = "", options = "{}") => `
const second = new pacemaker.FloatingIp("second", { connection, ip: "192.0.2.26", cidrNetmask, group: "smtp-stack" });
const smtp = new pacemaker.SmtpStack("${name}", { connection, ip, cidrNetmask, ${more} }, ${options});
`;

onLab("bookworm", "changes to an SmtpStack", (lab) => {
  test("adds a second address, renames the stack, and checks its port after a failover", async (t) => {
    assert.equal(labConnection(lab()).hosts.length, 3);
    const project = await makeProject(t, lab(), { program: stackOf("smtp") });
    const waits = "second: its group smtp-stack does not list it as a member";
    const alone = succeeded(await project.up());
    assert.ok(alone.output.includes(waits), alone.output);
    const again = nothingChanged(await project.up());
    assert.ok(again.output.includes(waits), again.output);
    assert.equal((await statuses(lab())).get("second")?.role, "Stopped");

    const members = `members: [{ id: second.resourceId, place: "before" }]`;
    project.writeProgram(stackOf("smtp", members));
    const taken = succeeded(await project.up());
    assert.ok(!taken.output.includes(waits), taken.output);
    const order = ["smtp_ip", "second", "smtp_service"];
    assert.deepEqual(await membersOf(lab(), "smtp-stack"), order);
    const node = await whereAre(lab(), order);

    const aliases = `{ aliases: [{ name: "smtp" }] }`;
    project.writeProgram(stackOf("mail", members));
    failedWith(await project.preview(), "idPrefix");
    project.writeProgram(stackOf("mail", `${members}, idPrefix: "smtp"`, aliases));
    nothingChanged(await project.up(["--expect-no-changes"]));

    const others = lab()
      .nodes.map(({ name }) => name)
      .filter((name) => name !== node);
    const configure = (value: string) =>
      Promise.all(others.map((name) => onNode(lab(), name, "postconf", "-e", `inet_interfaces=${value}`)));
    await configure("loopback-only");
    await onNode(lab(), node, "pcs", "node", "standby", node);
    const now = await eventually("the failover", async () => {
      const found = await whereAre(lab(), order);
      return found === node ? undefined : found;
    });
    const refreshed = succeeded(await project.refresh());
    assert.match(
      refreshed.output.replace(/\s+/g, " "),
      /smtp-stack: is Started on node-0\d, but nothing listens on port 25 there at 192\.0\.2\.25, 192\.0\.2\.26: clients are refused/,
    );
    failedWith(await project.up(), "nothing listens on port 25 there");
    await configure("all");
    // Restart through Pacemaker, because a direct restart races with the monitor.
    await onNode(lab(), now, ...["crm_resource", "--restart", "--resource", "smtp_service"]);
    succeeded(await project.up());
    await smtpStack.serves(lab());
    nothingChanged(await project.refresh());
    nothingChanged(await project.up(["--expect-no-changes"]));
    await onNode(lab(), node, "pcs", "node", "unstandby", node);
    succeeded(await project.destroy());
  });
});
