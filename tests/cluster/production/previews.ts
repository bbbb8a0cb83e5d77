/** Changes one key of an example's configuration at a time, and judges what `pulumi-pacemaker preview` says. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { tls } from "../../../harness/postfix/stack";

/** The arguments of the command that makes the change, and what the preview must say afterwards. */
export type Change = readonly [config: readonly string[], expected: RegExp];

export const set = (key: string, value: string) => ["set", "--plaintext", "--path", key, value];
export const host = (index: number) => `pacemaker:connection.hosts[${index}]`;

export const changesNodes = /mail .*it changes the nodes.*In total: \d+ not simulated/s;
export const changesFiles = /smtp_postfix +(changed|created)\n +(parameter|file) /;
export const restartsAddress = /smtp_ip +changed; (restarts|moves)/;

/** The keys that both examples have. */
export const commonChanges: Record<string, Change> = {
  ip: [set("ip", "192.0.2.26"), restartsAddress],
  cidrNetmask: [set("cidrNetmask", "25"), restartsAddress],
  packages: [set("packages[0]", "rsyslog"), changesNodes],
  postfix: [set("postfix.myhostname", "other.example.org"), changesFiles],
  tls: [["set-all", "--path", "--secret", `tls.key=${tls.key}`, "--secret", `tls.cert=${tls.cert}`], changesFiles],
};

/** @param preview makes the change, returns all that the preview prints, and undoes the change */
export async function assertPreviews(
  t: TestContext,
  changes: Record<string, Change>,
  preview: (config: readonly string[]) => Promise<string>,
): Promise<void> {
  for (const [name, [config, expected]] of Object.entries(changes))
    await t.test(`the preview of a change: ${name}`, async () => {
      const output = await preview(config);
      assert.doesNotMatch(output, /TypeError|Cannot read|is not a function|undefined|04da6b54/);
      assert.match(output, expected);
    });
}
