/** A client outside of the nodes that opens an SMTP session, and then only listens. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { inNamespace, type Lab } from "../../lab";
import { recipient } from "./stack";

const commands = {
  idle: ["HELO client.lab.example"],
  "in a transaction": ["HELO client.lab.example", "MAIL FROM:<>", `RCPT TO:<${recipient}>`],
};

export interface OpenSession {
  /** Whether the client has seen the end of the session. */
  hasEnded(): boolean;
  close(): void;
}

/** The arguments are the host, the port and the commands. Prints the last reply. */
const script = `exec 3<>"/dev/tcp/$1/$2"
shift 2
read -r reply <&3
for command; do printf '%s\\r\\n' "$command" >&3; read -r reply <&3; done
echo "$reply"
exec cat <&3`;

export async function openSession(lab: Lab, state: keyof typeof commands, port = 25): Promise<OpenSession> {
  const client = ["bash", "-ec", script, "bash", lab.floatingAddress, String(port), ...commands[state]];
  const [program = "", ...args] = inNamespace(lab.namespace, client);
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "ignore"] });
  const lines = createInterface(child.stdout);
  const [reply = "none"] = (await Promise.race([once(lines, "line"), once(lines, "close")])) as string[];
  if (!reply.startsWith("250 ")) {
    child.kill();
    throw new Error(`The session at port ${port} is not ${state}. Its last reply was: ${reply}`);
  }
  return { hasEnded: () => child.exitCode !== null, close: () => void child.kill() };
}
