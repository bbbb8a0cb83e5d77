/** A network that ignores ARP: its router sends the floating address to the node that has asked a mock API for it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { onEveryNode } from "../../../harness/cluster";
import { inNamespace, type Lab } from "../../../lab";
import { gatewayAddress, routerNamespace } from "../../../lab/serviceNetwork";

const folder = "/usr/lib/ocf/resource.d/lab-cloud";
export const cloudAgent = "ocf:lab-cloud:route";
/** The agent fails to start on a node that has this file. */
export const refusalFile = `${folder}/.refuse`;

export async function installCloudAgent(t: TestContext, lab: Lab): Promise<void> {
  const text = readFileSync(join(__dirname, "cloudAgent.sh"), "base64");
  t.after(() => onEveryNode(lab, `rm -rf ${folder}`));
  await onEveryNode(lab, `mkdir -p ${folder}; echo ${text} | base64 -d >${folder}/route; chmod 755 ${folder}/route`);
}

/** Starts the API on the router, and returns the options of the agent. A release acts at once, and an assignment in 5 s. */
export async function startCloudApi(t: TestContext, lab: Lab): Promise<{ api: string }> {
  const script = `
    const address = "${lab.floatingAddress}/32";
    const route = (...words) => child_process.execFileSync("ip", ["route", "replace", ...words]);
    route("blackhole", address);
    net.createServer((socket) => socket.once("data", (request) => {
      const answer = (...words) => { route(...words); socket.end("done\\n"); };
      if (request.includes("assign")) setTimeout(answer, 5000, address, "via", socket.remoteAddress);
      else answer("blackhole", address);
    })).listen(8080, "${gatewayAddress(4)}", () => console.log("listening"));`;
  const [file = "", ...args] = inNamespace(routerNamespace(lab), [process.execPath, "--eval", script]);
  const child = spawn(file, args, { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill());
  await once(child.stdout, "data", { signal: AbortSignal.timeout(60_000) });
  return { api: gatewayAddress(4) };
}
