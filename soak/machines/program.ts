/** The programs of the soak on virtual machines, as JavaScript. */
import { hostsOf, noFencing, smtpAfterFencing } from "../../tests/cluster/formation/support";

/** With "watchdog", fencing stays enabled although there is no StonithDevice. */
export type Fencing = "watchdog" | "none";

const smtp = `
new pacemaker.SmtpStack("smtp", { connection: cluster.connection, ip, cidrNetmask });`;

export function sourceOf(fencing: Fencing): string {
  return `
const login = { privateKey: connection.privateKey, timeoutFactor: 10 };
const cluster = new pacemaker.Cluster("mail", {
  connection: { ...login, hosts: ${JSON.stringify(hostsOf(1, 2))} },
  trustOnFirstUse: true,
  quorumDevice: { connection: { ...login, hosts: ${JSON.stringify(hostsOf(3))} } },
  totem: { token: 10000 },
  ${fencing === "watchdog" ? "watchdog: {}," : ""}
});
${fencing === "watchdog" ? smtp : noFencing + smtpAfterFencing()}
`;
}
