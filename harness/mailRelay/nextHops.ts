/** The smarthost, the backend and the partner of examples/mail-relay, outside of the nodes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import { inNamespace, type Lab } from "../../lab";
import { run } from "../../lab/command";
import { nodePaths } from "../../lab/paths";
import { clientAddress } from "../../lab/plan";
import { eventually } from "../cluster";
import { unpackPackages } from "../cluster/packages";

/** The backend's address is also that of a client which may not relay. */
export const outsideAddress = "192.0.2.2";

const hops = [
  ["smarthost", clientAddress, 587, "smtp.example.net"],
  ["smarthost", clientAddress, 465, "smtp.example.net"],
  ["backend", outsideAddress, 25, "backend.example.org"],
  ["partner", clientAddress, 25, "mx.partner.example"],
] as const;

export interface HopPolicy {
  /** The file with the smarthost's key and certificate. */
  readonly certificate?: string;
  /** Each is "USER:PASSWORD". */
  readonly logins?: readonly string[];
  /** The texts in DNS, by name. */
  readonly records?: Readonly<Record<string, string>>;
}

export interface Arrival {
  readonly hop: string;
  /** The name of the DNS record that has verified the signature, "invalid", or null without a signature. */
  readonly signer: string | null;
}

type HopRecord = Partial<Arrival> & { readonly applied?: true; readonly login?: string; readonly messageId?: string };

export interface NextHops {
  /** Changes the fields that the policy has. */
  apply(policy: HopPolicy): Promise<void>;
  arrivalOf(messageId: string): Promise<Arrival>;
  /** Each login that was tried, as "USER:PASSWORD". */
  logins(): string[];
}

/** Starts the servers, and puts their names into /etc/hosts of the nodes. */
export async function startNextHops(t: TestContext, lab: Lab, policy: HopPolicy): Promise<NextHops> {
  const library = mkdtempSync(join(tmpdir(), "pacemaker-dkimpy-"));
  t.after(() => rmSync(library, { recursive: true }));
  await unpackPackages(lab.suite, ["python3-dkim"], library);
  const [, device = ""] =
    /dev (\S+)/.exec(await run(inNamespace(lab.namespace, ["ip", "route", "get", lab.hosts[0]!]))) ?? [];
  await run(inNamespace(lab.namespace, ["ip", "address", "add", `${outsideAddress}/24`, "dev", device]));
  const names = hops.map(([, address, , name]) => `${address} ${name}\n`).join("");
  for (const { name } of lab.nodes) appendFileSync(join(nodePaths(lab.name, name).root, "etc/hosts"), names);

  const places = JSON.stringify(hops.map((hop) => hop.slice(0, 3)));
  const [program = "", ...argv] = inNamespace(lab.namespace, ["python3", "-B", join(__dirname, "nextHops.py"), places]);
  const env = { ...process.env, PYTHONPATH: join(library, "usr/lib/python3/dist-packages") };
  const child = spawn(program, argv, { env, stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  t.after(() => (child.kill("SIGKILL"), closed));
  const records: HopRecord[] = [];
  createInterface(child.stdout).on("line", (line) => records.push(JSON.parse(line) as HopRecord));
  const nextHops: NextHops = {
    async apply(changed) {
      const from = records.length;
      child.stdin.write(`${JSON.stringify(changed)}\n`);
      await eventually("the next hops to apply their policy", () => records.slice(from).find((one) => one.applied));
    },
    async arrivalOf(id) {
      const { hop, signer } = await eventually(
        `the message ${id}`,
        () => records.find((one) => one.messageId === id),
        90,
      );
      return { hop, signer } as Arrival;
    },
    logins: () => records.flatMap(({ login }) => login ?? []),
  };
  await nextHops.apply({ records: {}, ...policy });
  return nextHops;
}
