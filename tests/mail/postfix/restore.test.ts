/** Tests how Postfix is restored on a node where its new files could not be activated. */
import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import test from "node:test";
import { postfixConfiguration } from "../../support/provider";
import { endRemovedServicesCommand } from "../../../provider/src/mail/configuration/model/removedServices";

interface Request {
  readonly do: string;
  readonly paths: readonly string[];
  readonly reports: readonly (readonly string[])[];
  readonly activate: readonly (readonly string[])[];
}

/** What the commands say that look at Postfix; the others say what is a type of maps as well. */
const words: Readonly<Record<string, string>> = {
  "the folder of Postfix": "/etc/postfix",
  "the service of Postfix": "postfix@-.service",
};

/** Whether it is installed: else its folder is missing too. */
let isInstalled = true;

/** What Postfix binds at its start, before and after. */
let bound = ["hash", "hash"];

/** The commands, by their names and arguments, that are run once the old files are back. */
async function runOnReturn(...resources: readonly string[]): Promise<readonly (readonly string[])[]> {
  const { cluster, connection } = newCluster(["node-01"]);
  if (resources.length > 0) cluster.edit(...resources);
  const [node] = cluster.nodes;
  const status = await cluster.run(node!, ["/usr/sbin/crm_mon"]);
  const file = { isUnfinished: false, text: "", sha256: "", mode: "0644" };
  let found: Request["activate"] = [];
  const answerTo = (request: Request): object => {
    const failed = [{ argv: ["reload"], code: 1, words: "it has ended" }];
    const reports = (request.reports ?? []).map((argv) => ({
      code: 0,
      words: argv.includes("inet_interfaces")
        ? bound[argv[2]!.startsWith("{") ? 1 : 0]!
        : (words[argv[3] ?? ""] ?? "hash"),
    }));
    if (request.do === "revert") found = request.activate;
    if (!isInstalled)
      return {
        node: "node-01",
        hostName: "node-01",
        status: status.stdout,
        files: {},
        problems: request.paths.map((path) => ({ kind: "no-folder", path, detail: "/etc/postfix" })),
        reports: reports.map(() => ({ code: 127, words: "postconf: not found" })),
      };
    if (request.do !== "look") return { failed: request.do === "commit" ? failed : [], reports };
    return {
      node: "node-01",
      hostName: "node-01",
      status: status.stdout,
      files: Object.fromEntries(request.paths.map((path) => [path, file])),
      problems: [],
      reports,
    };
  };
  node!.answer = (_, { stdin } = {}) => {
    const [, request] = /b64decode\("([^"]+)"\)/.exec(stdin ?? "") ?? [];
    if (request === undefined) return undefined;
    const decoded = JSON.parse(Buffer.from(request, "base64").toString());
    const stdout = JSON.stringify(answerTo(decoded as Request));
    return { code: 0, stdout, stderr: "" };
  };
  const master = { "smtp/inet": "n - y - - smtpd" };
  await assert.rejects(
    postfixConfiguration.create({ connection, resourceId: "mail", master }),
    /it has ended[^]*The old files were restored on every node/,
  );
  return found.map(([, , , ...named]) => named);
}

test("advises installing Postfix, not creating its folder, if it is not installed", async (t) => {
  t.after(() => (isInstalled = true));
  isInstalled = false;
  await assert.rejects(runOnReturn(), /Install Postfix there/);
});

const reload = ["postfix reload", "/etc/postfix", "-", "serves", ...endRemovedServicesCommand("/etc/postfix", {})];

test("starts Postfix again with the unit that ran it", async () => {
  assert.deepEqual(await runOnReturn(), [reload, ["the start of Postfix", "/etc/postfix", "postfix@-.service"]]);
});

test("restarts Postfix if its listening addresses change", async (t) => {
  t.after(() => (bound = ["hash", "hash"]));
  bound = ["loopback-only\nall", "all\nall"];
  assert.deepEqual((await runOnReturn())[0], ["the restart of Postfix", "/etc/postfix", "postfix@-.service"]);
});

test("does not restart Postfix because a warning has disappeared", async (t) => {
  t.after(() => (bound = ["hash", "hash"]));
  const warning = "/usr/sbin/postconf: warning: /etc/postfix/main.cf: unused parameter: old=1";
  bound = [`${warning}\nall\nall`, "all\nall"];
  assert.deepEqual((await runOnReturn())[0], reload);
});

test("leaves Postfix to Pacemaker if Pacemaker runs it, even if the inputs do not say so", async () => {
  const mail = "resource create smtp_service systemd:postfix";
  assert.deepEqual(await runOnReturn(mail), [reload]);
});
