/** Finds the ports on which a master.cf serves SMTP clients. */
import { sameAddress } from "../../pacemaker/model/network";
import { parseMasterCf } from "../configuration/model/masterCf";

const portsByName: Readonly<Record<string, number>> = {
  smtp: 25,
  mail: 25,
  smtps: 465,
  ssmtp: 465,
  submissions: 465,
  submission: 587,
};

/** Leaves out a service that is bound to none of the addresses, such as the one to which a content filter returns mail. */
export function findSmtpPorts(masterCf: string, addresses: readonly string[]): number[] {
  return [...parseMasterCf(masterCf)].flatMap(([key, fields]) => {
    const [, host, name = ""] = /^(?:\[?(.*?)\]?:)?([^:]+)\/inet$/.exec(key) ?? [];
    const port = /^\d+$/.test(name) ? Number(name) : portsByName[name];
    const isSmtp = ["smtpd", "postscreen"].includes(fields.split(" ")[5] ?? "");
    const isReached = !host || ["0.0.0.0", "::", ...addresses].some((address) => sameAddress(host, address));
    return typeof port === "number" && isSmtp && isReached ? [port] : [];
  });
}
