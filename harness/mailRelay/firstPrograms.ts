/** The README's program, for a project in JavaScript: as it is, and as a Cluster and an SmtpStack. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { REPO } from "../places";

export const readmeProgram = (): string =>
  /new pacemaker\.MailRelay.*/s
    .exec(readFileSync(join(REPO, "index.ts"), "utf8"))![0]
    .replace("nodes:", "connection, $&");

/** The inputs that the README of release 0.7.0 had too, and that are implied by now. */
export const releasedInputs = {
  standby: "hot",
  healthCheck: { acceptsMail: true, network: true, interval: "4s", timeout: "1s", failures: 2 },
  autoDrain: true,
  meta: { "resource-stickiness": 100 },
};

/** @param inputs further inputs of the stack */
export const formerReadmeProgram = (inputs: object = {}): string => `
const cluster = new pacemaker.Cluster("mail", {
  connection,
  packages: ["postfix", "nftables"],
  totem: { token: 600, token_coefficient: 0, token_retransmits_before_loss_const: 3 },
  transport: { links: [{ ping_interval: 250, ping_timeout: 2000 }] },
});
new pacemaker.SmtpStack("smtp", {
  connection: cluster.connection,
  ip,
  cidrNetmask,
  gracePeriod: "10s",
  waitForQuorum: false,
  healthCheck: { interval: "4s", timeout: "1s", failures: 2 },
  ...${JSON.stringify(inputs)},
});
const properties = { "transition-delay": "20ms", "dc-deadtime": "2s" };
new pacemaker.ClusterProperties("fast-takeover", { connection: cluster.connection, properties });`;
