/**
 * Records the logs that invariant.test.ts reads, on an empty lab that is up:
 *
 *     node scripts/start.mjs tests/soak/recordLogs.ts LAB
 *
 * The steps use Pacemaker's own tools, so that they can also do what the provider must not.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { labReset, requireLab } from "../../lab";
import { watchLogs } from "../../soak/constraints/cluster";
import { designatedController, onNode } from "../../harness/cluster/cluster";

const dummy = (id: string, provider = "pacemaker"): string =>
  `<primitive id="${id}" class="ocf" provider="${provider}" type="Dummy"/>`;

const configuration = `<configuration><resources>
<clone id="p_dbs"><meta_attributes id="m"><nvpair id="n" name="promotable" value="true"/></meta_attributes>
<primitive id="p_db" class="ocf" provider="pacemaker" type="Stateful"/></clone>
${dummy("p_fs")}${dummy("p_web")}${dummy("p_job")}</resources><constraints>
<rsc_location id="p_home" rsc="p_dbs" node="node-02" role="Promoted" score="INFINITY"/>
<rsc_colocation id="p_fs_with" rsc="p_fs" with-rsc="p_dbs" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="p_fs_after" first="p_dbs" first-action="promote" then="p_fs" then-action="start"/>
<rsc_colocation id="p_web_with" rsc="p_web" with-rsc="p_fs" score="INFINITY"/>
<rsc_order id="p_web_after" first="p_fs" then="p_web"/>
<rsc_ticket id="p_job_ticket" rsc="p_job" ticket="east"/>
</constraints></configuration>`;

const remove = (...ids: string[]): string =>
  `cibadmin --delete-all --force --xpath "${ids.map((id) => `//configuration//*[@id='${id}']`).join("|")}"`;
const targetRole = (id: string, role: string): string =>
  `crm_resource --resource ${id} --meta --set-parameter target-role --parameter-value ${role}`;

/** Each step is a list of commands. The cluster settles after each command. */
const steps = {
  create: [`cibadmin --modify --scope configuration --xml-text '${configuration}'`],
  grant: ["crm_ticket --ticket east --grant --force"],
  failover: [
    "crm_ticket --ticket east --revoke --force",
    "crm_standby --node node-02 --update on",
    "crm_standby --node node-02 --delete",
  ],
  "remove-ticket-constraint": [remove("p_job_ticket")],
  "disable-and-enable": [targetRole("p_job", "Stopped"), targetRole("p_job", "Started")],
  "replace-agent": [
    targetRole("p_fs", "Stopped"),
    remove("p_web_with", "p_web_after", "p_fs_with", "p_fs_after"),
    remove("p_fs"),
    `cibadmin --create --scope resources --xml-text '${dummy("p_fs", "heartbeat")}'`,
  ],
};

async function main(name: string): Promise<void> {
  const lab = requireLab(name);
  const dc = (await designatedController(lab))!;
  const folder = join(__dirname, "logs", lab.suite);
  mkdirSync(folder, { recursive: true });
  for (const [step, commands] of Object.entries(steps)) {
    const logs = await watchLogs(lab);
    for (const command of commands) await onNode(lab, dc, "/bin/sh", "-ec", `${command}; crm_resource --wait`);
    const text = (await logs())[lab.nodes.findIndex((one) => one.name === dc)]!;
    writeFileSync(join(folder, `${step}.txt`), text);
  }
  await labReset(lab);
}

void main(process.argv[2] ?? "");
