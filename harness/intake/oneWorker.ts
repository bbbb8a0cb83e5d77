/** Shell commands for a node: servers with one worker, and a client that keeps that worker. */
import { quoteArgv } from "../../provider/src/common/quote";
import { readScript, writeFile } from "./nodes";

/** While this file exists, the worker does not finish a request with the word "slow". */
export const scanFlag = "/run/scanning";

const program = "/run/oneWorker.py";
const unitFile = (unit: string) => `/etc/systemd/system/${unit}.service`;

/** Installs a unit that listens at 127.0.0.1, and does not start it. */
export const installOneWorker = (unit: string, kind: "milter" | "policy" | "filter", port: number): string =>
  [
    writeFile(program, readScript("oneWorker.py")),
    writeFile(
      unitFile(unit),
      "[Service]",
      "Type=notify",
      `ExecStart=/usr/bin/python3 -IS ${program} ${kind} ${port} serial ${scanFlag}`,
    ),
    "systemctl daemon-reload",
  ].join("\n");

export const removeOneWorker = (...units: string[]): string =>
  `rm -f ${scanFlag} ${units.map(unitFile).join(" ")}; systemctl daemon-reload`;

/** Starts the unit idle-client. The command ends when the recipient has been accepted, and the session stays open. */
export function idleAfterRcpt(address: string, recipient: string): string {
  const client = `import os, smtplib, time
session = smtplib.SMTP("${address}")
session.ehlo(); session.mail("")
assert session.rcpt("${recipient}")[0] == 250
os.fork() or time.sleep(600)
os._exit(0)`;
  return quoteArgv([
    "systemd-run",
    "--collect",
    "--unit=idle-client",
    "--service-type=forking",
    "python3",
    "-c",
    client,
  ]);
}
