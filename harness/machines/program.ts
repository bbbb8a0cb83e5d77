/** The programs for virtual machines, as JavaScript. */
import { secondDiskDevice } from "../../lab";
import { withOnly } from "../cluster";
import { hostsOf } from "../formation/support";

/** The quorum device's timeouts in examples/replicated-mail. */
export const shortTimeouts = { timeout: 3000, sync_timeout: 6000 } as const;

export interface Variant {
  /** The numbers of the machines that are nodes. Default: the first two. */
  readonly nodes?: readonly number[];
  /** Further inputs of the quorum device, which is the third machine. False leaves it out. Default: `shortTimeouts`. */
  readonly device?: object | false;
  /** Further inputs of the Cluster. */
  readonly cluster?: object;
  /** Further inputs of the SmtpStack. False leaves it out. */
  readonly stack?: object | false;
}

/** Without a variant, this is the example with softdog as its watchdog, and without `gracePeriod` and `autoDrain`. */
export function sourceOf({ nodes = [1, 2], device = shortTimeouts, cluster = {}, stack = {} }: Variant = {}): string {
  const fields = (inputs: object): string => JSON.stringify(inputs).slice(1, -1);
  const connection = (...numbers: number[]): string =>
    `connection: { privateKey: connection.privateKey, hosts: ${JSON.stringify(hostsOf(...numbers))} }`;
  const smtp = withOnly({ healthCheck: { acceptsMail: true }, spool: { replicate: secondDiskDevice }, ...stack });
  return `
const cluster = new pacemaker.Cluster("mail", {
  ${connection(...nodes)},
  ${device ? `quorumDevice: { ${connection(3)}, ${fields(device)} },` : ""}
  ${fields({ trustOnFirstUse: true, watchdog: { softdog: true }, ...cluster })}
});
${stack ? `new pacemaker.SmtpStack("smtp", { connection: cluster.connection, ip, cidrNetmask, ${fields(smtp)} });` : ""}
exports.credentials = cluster.credentials;
`;
}
