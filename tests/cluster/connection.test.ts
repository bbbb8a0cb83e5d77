/** Connections that cannot be used, and the secrets of one that can. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash, generateKeyPairSync } from "node:crypto";
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import {
  failedWith,
  labConnection,
  makeProject,
  nameOf,
  onEveryNode,
  oneSuite,
  onLab,
  smtpStack,
  succeeded,
  withOnly,
} from "../../harness/cluster";
import { recordConnectionAttempts } from "./life/waits";

const closedPort = 2021;
const silentPort = 2022;

const program = `
const { closed, nobody, silent, unknown, changed, wrong } = connection;
const address = (name, connection) =>
  new pacemaker.FloatingIp(name, { connection, ip, cidrNetmask });
address("closed", closed);
address("nobody", nobody);
address("unknown", unknown);
address("changed", changed);
address("wrong", wrong);
new pacemaker.SmtpStack("silent", { ...${JSON.stringify(withOnly())}, connection: silent, ip, cidrNetmask });
`;

onLab(oneSuite("trixie"), "a connection", (lab) => {
  test("that cannot be used fails without retries, and the error names the host, the port, the cause and the remedy", async (t) => {
    await onEveryNode(
      lab(),
      `nft add table inet test
       nft add chain inet test input '{ type filter hook input priority 0; }'
       nft add rule inet test input tcp dport ${silentPort} drop`,
    );
    const usual = labConnection(lab());
    const [host = "", otherHost = ""] = usual.hosts;
    const hostKey = usual.hostKeys[host]!;
    const fingerprint = (key: string) =>
      `SHA256:${createHash("sha256")
        .update(Buffer.from(key.split(" ")[1]!, "base64"))
        .digest("base64")
        .replace(/=+$/, "")}`;
    const { privateKey: unauthorizedKey } = generateKeyPairSync("rsa", {
      modulusLength: 2048,
      privateKeyEncoding: { type: "pkcs1", format: "pem" },
      publicKeyEncoding: { type: "spki", format: "pem" },
    });
    const one = { ...usual, hosts: [host], hostKeys: { [host]: hostKey } };
    const connections = {
      closed: { ...usual, port: closedPort },
      nobody: { ...one, hosts: ["192.0.2.99"], hostKeys: {} },
      silent: { ...usual, port: silentPort },
      unknown: { ...one, hostKeys: {} },
      changed: { ...one, hostKeys: { [host]: usual.hostKeys[otherHost]! } },
      wrong: { ...one, privateKey: unauthorizedKey },
    };
    const project = await makeProject(t, lab(), { program, connection: connections as never, ownProcesses: true });

    const attemptsTo = recordConnectionAttempts(project);
    const outcome = await project.up(["--continue-on-error"]);
    failedWith(outcome);
    // The check and the create of a resource each try a host. Waiting 30 s for it would add an attempt every 10 s.
    for (const address of usual.hosts)
      for (const [port, allowed] of [
        [closedPort, 3],
        [silentPort, 4],
      ] as const) {
        const attempts = attemptsTo(address, port);
        assert.ok(attempts >= 1 && attempts <= allowed, `${attempts} attempts to ${address}:${port}`);
      }

    const errorsOf = (name: string): string =>
      outcome.diagnostics
        .filter(({ urn, severity }) => {
          return severity === "error" && urn && nameOf(urn) === name;
        })
        .map(({ message }) => message)
        .join("\n");
    for (const address of usual.hosts) {
      assert.match(errorsOf("closed"), new RegExp(`${address}:${closedPort}: .*refused`));
      const silence = new RegExp(`${address}:${silentPort}: no answer.*5 s`);
      assert.match(errorsOf("silent_ip"), silence);
      assert.match(errorsOf("silent_service"), silence);
    }
    assert.match(errorsOf("nobody"), /192\.0\.2\.99:22: (no answer|host unreach)/);
    assert.match(errorsOf("unknown"), new RegExp(`${host}:22: .*key is unknown`));
    assert.ok(errorsOf("unknown").includes(fingerprint(hostKey)), errorsOf("unknown"));
    assert.match(errorsOf("unknown"), /hostKeys: \{ "192\.0\.2\.11": "SHA256:/);
    assert.match(errorsOf("changed"), /does not match the pinned key/);
    assert.ok(errorsOf("changed").includes(fingerprint(hostKey)), errorsOf("changed"));
    assert.match(errorsOf("wrong"), /192\.0\.2\.11:22: login as "root" refused/);

    const made = (await project.resources()).filter(({ type }) => type.startsWith("pulumi-nodejs:"));
    assert.deepEqual(made, []);
    for (const key of [usual.privateKey, unauthorizedKey]) {
      const secret = key.split("\n")[2]!;
      assert.ok(!outcome.output.includes(secret), "a key was printed");
    }
  });

  test("its secrets, read from the stack's configuration, are in no output and not in the stored state", async (t) => {
    const passphrase = "canary-of-the-passphrase";
    const password = "canary-of-the-password";
    const folder = mkdtempSync(join(tmpdir(), "pacemaker-test-key-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "key");
    copyFileSync(lab().privateKeyPath, file);
    execFileSync("ssh-keygen", ["-q", "-p", "-N", passphrase, "-f", file]);
    const privateKey = readFileSync(file, "utf8");
    const canaries = [passphrase, password, ...privateKey.split("\n").slice(1, -2)];
    assert.ok(canaries.length > 5);

    const { hosts, user, hostKeys } = labConnection(lab());
    const project = await makeProject(t, lab(), {
      program: `new pacemaker.SmtpStack("smtp", { ip, cidrNetmask });`,
      connection: {} as never,
      env: { PACEMAKER_DEBUG: "1" },
    });
    const path = (field: string) => `pacemaker:connection.${field}`;
    await project.configure(
      {
        [path("user")]: user,
        ...Object.fromEntries(
          hosts.flatMap((host, index) => [
            [path(`hosts[${index}]`), host],
            [path(`hostKeys["${host}"]`), hostKeys[host]!],
          ]),
        ),
      },
      { [path("privateKey")]: privateKey, [path("privateKeyPassword")]: passphrase, [path("password")]: password },
    );

    const preview = succeeded(await project.preview(["--diff"]));
    const up = succeeded(await project.up(["--diff"]));
    await smtpStack.serves(lab());
    const refresh = succeeded(await project.refresh(["--diff"]));
    const state = await project.exportText();
    assert.ok(state.includes("192.0.2.11"), "the state can be read at all");
    const clear = await project.exportText(true);
    assert.ok(clear.includes(password), "the state knows the password");
    const destroy = succeeded(await project.destroy(["--diff"]));

    const texts = {
      "the state": state,
      "pulumi preview": preview.output,
      "pulumi up": up.output,
      "pulumi refresh": refresh.output,
      "pulumi destroy": destroy.output,
    };
    assert.match(up.output, /192\.0\.2\.1\d:22 \d+\.\d{3} s, exit 0: /, "debug output is there");
    for (const [where, text] of Object.entries(texts))
      for (const canary of canaries) assert.ok(!text.includes(canary), `${where} holds ${canary}`);
  });
});
