/** The stack configuration of examples/mail-gateway on a lab, for its test and for the gateway soak. */
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { REPO } from "../places";
import type { ExampleSettings } from "./life";

export const login = { user: "alice@example.org", password: "only-for-the-lab" };
export const backendPort = 2525;

const fixture = (name: string): string => readFileSync(join(REPO, "harness/certificates", name), "utf8");

export function mailGatewaySettings(lab: Lab, config: Record<string, string>): ExampleSettings {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  return {
    folder: "mail-gateway",
    config: {
      ip: lab.floatingAddress,
      debian: lab.suite === "bookworm" ? "12" : "13",
      domain: "example.org",
      backend: `[${lab.nodes[0]!.address}]:${backendPort}`,
      "recipients[0]": login.user,
      certificate: fixture("mail.cert.pem"),
      ...config,
    },
    secrets: {
      key: fixture("mail.key.pem"),
      dkimKey: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
      users: `${login.user}:{PLAIN}${login.password}\n`,
    },
  };
}
