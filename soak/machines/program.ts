/** The programs of the soak on virtual machines, as JavaScript. */
import { hostsOf, noFencing, smtpAfterFencing } from "../../tests/cluster/formation/support";

/** With "watchdog", fencing stays enabled although there is no StonithDevice. */
export type Fencing = "watchdog" | "none";

export const spoolDisk = "/dev/vdb";

/** The machines are emulated, and far slower than the limits of the provider, corosync and Pacemaker expect. */
export const timeoutFactor = 10;
const tokenMs = 10_000;
const slowStack = `healthCheck: { interval: "30s", timeout: "30s" }, timeouts: { start: "300s", stop: "300s" }`;

export function sourceOf(fencing: Fencing, hasSpool: boolean): string {
  const inputs = `${slowStack}${hasSpool ? `, spool: { replicate: "${spoolDisk}" }` : ""}`;
  const smtp = `new pacemaker.SmtpStack("smtp", { connection: cluster.connection, ip, cidrNetmask, ${inputs} });`;
  return `
const login = { privateKey: connection.privateKey, timeoutFactor: ${timeoutFactor} };
const cluster = new pacemaker.Cluster("mail", {
  connection: { ...login, hosts: ${JSON.stringify(hostsOf(1, 2))} },
  trustOnFirstUse: true,
  quorumDevice: { connection: { ...login, hosts: ${JSON.stringify(hostsOf(3))} } },
  totem: { token: ${tokenMs} },
  ${fencing === "watchdog" ? "watchdog: {}," : ""}
});
${fencing === "watchdog" ? smtp : noFencing + smtpAfterFencing(inputs)}
`;
}
