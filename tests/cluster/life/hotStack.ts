/** A stack that stands by hot: its program, and what must hold while it changes. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Lab } from "../../../lab";
import { onNode, Sampler } from "../harness";
import { all, parseXml } from "../harness/xml";

export const stackOf = (standby: string, more = "") => `
const smtp = new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, standby: "${standby}"${more} });
exports.activeNode = smtp.activeNode;
exports.endpoint = smtp.endpoint;
`;

/** Fails nowhere, and leaves no failed operation. */
export async function sampled(test: TestContext, lab: Lab, what: string, work: () => Promise<void>): Promise<void> {
  const sampler = await Sampler.start(lab);
  test.after(() => sampler.stop());
  await work();
  await sampler.stop();
  assert.deepEqual(sampler.unserved(), [], what);
  const failures = await onNode(lab, "node-01", "crm_mon", "-1r", "--output-as=xml");
  assert.deepEqual(all(parseXml(failures), "failure"), [], what);
}

/** What is made again stands in another place. */
export function inAnyOrder(text: string): string {
  return text.split("\n").sort().join("\n");
}
