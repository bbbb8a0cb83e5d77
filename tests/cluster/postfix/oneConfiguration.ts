/** Settings that only work together change under mail, on a hot standby. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { eventually, onNode, succeeded, type Project } from "../../../harness/cluster";
import { Operations } from "../../../harness/life/operations";
import { addressNode, sh } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";

const folder = "/run/one-configuration";
const tool = `${folder}/tool.py`;
/** Debian's script runs after the files have been replaced, and before "postfix reload". */
const hook = "/usr/lib/postfix/configure-instance.sh";

export async function testOneConfiguration(
  t: TestContext,
  lab: Lab,
  project: Project,
  stack: (main: object, maps: object) => string,
): Promise<void> {
  const up = async (port: number, domain: object) => {
    const main = { relayhost: `[127.0.0.1]:${port}`, smtp_generic_maps: "texthash:/etc/postfix/account", ...domain };
    const account = { content: `app@lab.example account-${port}@lab.example\n`, type: "texthash" };
    project.writeProgram(stack(main, { account }));
    succeeded(await project.up());
  };
  const start = (name: string) => sh(lab, node, `systemd-run --collect --unit=one-${name} python3 ${tool} ${name}`);
  const recorded = (name: string, count: number) =>
    eventually(`${count} lines of ${name}`, async () => {
      const lines = (await sh(lab, node, `cat ${folder}/${name}`)).trim().split("\n");
      return lines.length >= count ? lines : undefined;
    });
  const open = async (name: string) => {
    await sh(lab, node, `rm -f ${folder}/go ${folder}/${name}`);
    await start(name);
    await recorded(name, 1);
  };
  const replyOf = async (name: string) => {
    await sh(lab, node, `touch ${folder}/go`);
    return (await recorded(name, 2))[1];
  };
  const relayed = { relay_domains: "moved.example", virtual_alias_domains: null, virtual_alias_maps: null };
  const aliased = {
    relay_domains: null,
    virtual_alias_domains: "moved.example",
    virtual_alias_maps: "inline:{user@moved.example=user@remote.example}",
  };

  await up(2601, relayed);
  const node = await addressNode(lab);
  const source = readFileSync(join(__dirname, "oneConfiguration.py"), "utf8");
  await onNode(lab, node, "/bin/sh", "-ec", `mkdir -p ${folder}; printf %s "$0" >${tool}`, source);
  await start("providers");
  try {
    const operations = await Operations.watch(lab);

    await t.test("a message meets one provider and its account, and an idle session goes on", async (t) => {
      const send = `! grep -q :2602 /etc/postfix/main.cf || [ -e ${folder}/arrived ] || python3 ${tool} send`;
      await sh(lab, node, `cp -p ${hook} ${folder}/hook; sed -i '1a ${send}' ${hook}`);
      t.after(() => sh(lab, node, `cp -p ${folder}/hook ${hook}`));
      await open("idle");
      await up(2602, relayed);
      assert.deepEqual(await recorded("arrived", 1), ["2602 MAIL FROM:<account-2602@lab.example>"]);
      assert.equal(await replyOf("idle"), "250");
    });

    await t.test("no session refuses a recipient that both configurations accept, and a message goes on", async () => {
      await open("idle");
      await open("slow");
      await up(2602, aliased);
      assert.equal(await replyOf("idle"), "closed");
      assert.equal(await replyOf("slow"), "250");
      await recorded("arrived", 2);
      assert.deepEqual(await operations.words(), []);
    });

    await up(2602, { ...relayed, relay_domains: null, relayhost: null, smtp_generic_maps: null });
  } finally {
    await sh(lab, node, `systemctl stop 'one-*'; rm -r ${folder}`);
  }
}
