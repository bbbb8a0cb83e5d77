/** What the preview says of dropped settings and files. tests/cluster/config/droppedSettings.test.ts has the commands. */
import assert from "node:assert/strict";
import test from "node:test";
import { PacemakerError } from "../../../provider/src/common/errors";
import { unknownValue } from "../../../provider/src/engine/lifecycle/schema";
import type { Properties } from "../../../provider/src/engine/manifest/inputs";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { resourceTypes } from "../../../provider/src/registry";
import { startRun } from "../../support/deployment";

const common = { connection: { hosts: ["192.0.2.11"] }, resourceId: "mine" };
const file = { content: "canary\n", owner: "root", group: "root", mode: "0600" };

/** Returns the messages of the preview of an update. `other` is a further resource of the same type. */
async function preview(typeName: string, before: Properties, after: Properties, other?: Properties): Promise<string> {
  const lines: string[] = [];
  const session = startRun(
    () => Promise.reject(new PacemakerError("connect", "the test has no cluster")),
    async ({ isWarning, text }) => void lines.push(`${isWarning ? "warning: " : ""}${text}`),
  ).session(common.connection);
  const type = resourceTypes.get(typeName)!;
  if (other) session.program.add(type, { ...common, ...other, resourceId: "other" });
  const [previous, inputs] = [
    { ...common, ...before },
    { ...common, ...after },
  ];
  await type.previewChange({ session, previous, inputs, isReplacement: false });
  assert.doesNotMatch(lines.join(), /canary/);
  return lines.join("\n");
}

const postfix = (before: Properties, after: Properties, other?: Properties) =>
  preview("postfixConfiguration", before, after, other);

test("names a dropped parameter, and says to set it to null", async () => {
  assert.match(
    await postfix({ main: { biff: false, smtpd_client_restrictions: "canary" } }, { main: { biff: true } }),
    /^warning: mine: .*main\.cf keeps their values: smtpd_client_restrictions\. .*main: \{ smtpd_client_restrictions: null \}/,
  );
});

test("names a dropped service, and the service that the same revert does not bring back", async () => {
  const text = await postfix({ master: { "smtp/inet": null, "192.0.2.26:smtp/inet": "n - y - - canary" } }, {});
  assert.match(text, /^warning: .*master: \{ "192\.0\.2\.26:smtp\/inet": null \}/);
  assert.match(text, /does not bring them back: smtp\/inet\./);
});

test("names dropped maps, files and the certificate, with the parameters that tls has set", async () => {
  const tls = { key: "canary", cert: "canary" };
  const main = { smtpd_tls_cert_file: "/etc/ssl/a.pem" };
  const text = await postfix({ maps: { access: file }, files: { "/etc/list": file }, tls }, { main });
  assert.match(text, /main: \{ smtpd_tls_key_file: null \}/);
  assert.match(text, /nodes: \/etc\/postfix\/access, \/etc\/list, \S+smtpd-key.pem, \S+smtpd-cert.pem\. Delete/);
});

test("never advises to delete main.cf", async () => {
  const text = await postfix({ files: { "main.cf": file } }, {});
  assert.match(text, /the content of \/etc\/postfix\/main\.cf/);
  assert.doesNotMatch(text, /Delete/);
});

test("does not warn of a null, or of the end of one", async () => {
  assert.equal(await postfix({ main: { biff: false } }, { main: { biff: null } }), "");
  assert.match(await postfix({ main: { biff: null } }, {}), /^mine: .*does not bring them back: biff\.$/);
});

test("does not name what is still declared in another place", async () => {
  assert.equal(await postfix({ maps: { access: file } }, { files: { "/etc/postfix/access": file } }), "");
  assert.equal(await postfix({ main: { biff: false } }, {}, { main: { biff: false } }), "");
  assert.match(await postfix({ main: { biff: false } }, {}, { unit: "postfix@mx", main: { biff: false } }), /biff/);
});

test("names a file that SynchronizedFiles keeps, or deletes", async () => {
  const [before, after] = [{ files: { "/etc/a": file, "/etc/b": file } }, { files: { "/etc/a": file } }];
  assert.match(await preview("synchronizedFiles", before, after), /^warning: .*stay on the nodes: \/etc\/b\./);
  assert.equal(
    await preview("synchronizedFiles", before, { ...after, removeOnDelete: true }),
    "expected: mine: this change will delete /etc/b.",
  );
});

test("a dry run names what stays, and claims nothing about an unknown or hidden input", () => {
  const why = (inputs: Properties) =>
    resourceTypes.get("postfixConfiguration")!.outsideCib!.predict({
      verb: "update",
      isUnchanged: false,
      status: {} as ClusterStatus,
      previous: { main: { biff: false } },
      inputs,
      declared: [inputs],
    }).why!;
  assert.match(why({}), /main: \{ biff: null \}/);
  for (const main of [unknownValue, "[secret]"]) assert.doesNotMatch(why({ main }), /biff/);
});
