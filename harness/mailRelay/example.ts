/** examples/mail-relay on two bare machines, with its next hops and its clients. */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import { nodePaths } from "../../lab/paths";
import { clientAddress } from "../../lab/plan";
import { makeProject, type Project, type ProjectOptions } from "../cluster";
import { offerPackages } from "../cluster/packages";
import { trustHostKey } from "../examples/life";
import { REPO } from "../places";
import { makeAuthority, type Authority } from "./authority";
import { RelayClients } from "./clients";
import { startNextHops, type NextHops } from "./nextHops";

/** Each has characters that mean something in a file of Postfix or of Dovecot. */
export const passwords = { alice: "{PLAIN}a: $b #c é", bob: "b0b's \\ password", smarthost: `x:y $z #"é", {0}` };

export const relayPackages = ["ca-certificates", "libsasl2-modules", "dovecot-core", "opendkim"];

export const newDkimKey = (): string =>
  generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ type: "pkcs1", format: "pem" }).toString();

export interface Surroundings {
  readonly authority: Authority;
  readonly hops: NextHops;
  readonly clients: RelayClients;
}

export async function startSurroundings(t: TestContext, lab: Lab): Promise<Surroundings> {
  const authority = await makeAuthority(t);
  const { path: certificate } = await authority.issue("smtp.example.net");
  const hops = await startNextHops(t, lab, { certificate, logins: [`corp:${passwords.smarthost}`] });
  return { authority, hops, clients: new RelayClients(lab, authority.path) };
}

/** Replaces a text in the program, and returns the function that reverts that. */
export function editProgram({ dir }: Project, from: string, to: string): () => void {
  const path = join(dir, "index.ts");
  const before = readFileSync(path, "utf8");
  assert.ok(before.includes(from), `the program has no ${from}`);
  writeFileSync(
    path,
    before.replace(from, () => to),
  );
  return () => writeFileSync(path, before);
}

/** A project that logs in with known_hosts and the key in its configuration, which names no host. */
export async function relayProject(t: TestContext, lab: Lab, options: ProjectOptions): Promise<Project> {
  const project = await makeProject(t, lab, { ...options, env: { LAB: "" } });
  for (const [address, key] of Object.entries(lab.hostKeys)) trustHostKey(project, address, key);
  await project.configure({}, { "pacemaker:connection.privateKey": readFileSync(lab.privateKeyPath, "utf8") });
  return project;
}

/** The nodes trust the authority as one of their system, once they have the package ca-certificates. */
export async function exampleOn(t: TestContext, lab: Lab, { authority }: Surroundings): Promise<Project> {
  for (const { name } of lab.nodes) {
    await offerPackages(lab, name, relayPackages);
    cpSync(authority.path, join(nodePaths(lab.name, name).root, "usr/local/share/ca-certificates/lab.crt"));
  }
  const project = await relayProject(t, lab, { program: { folder: join(REPO, "examples/mail-relay") } });
  const { key, cert } = await authority.issue("mail.example.org");
  const secrets = { dkim2026: newDkimKey(), dkim2027: newDkimKey(), smarthostPassword: passwords.smarthost };
  await project.configure(
    {},
    { ...secrets, "tls.key": key, "tls.cert": cert, "users.alice": passwords.alice, "users.bob": passwords.bob },
  );
  editProgram(project, "10.10.0.0/24", clientAddress);
  // The lab has no DNS.
  editProgram(project, "message_size_limit:", `smtp_host_lookup: "native", message_size_limit:`);
  return project;
}

/** Gives the next hops the records that the program exports. */
export async function publishRecords(project: Project, hops: NextHops): Promise<void> {
  const { dnsRecords } = (await project.outputs()) as { dnsRecords: { name: string; value: string }[] };
  await hops.apply({ records: Object.fromEntries(dnsRecords.map(({ name, value }) => [name, value])) });
}
