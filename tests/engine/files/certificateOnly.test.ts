/** The limits of certbot's hook. tests/cluster/postfix/nodeContent.test.ts runs the hook itself. */
import assert from "node:assert/strict";
import test from "node:test";
import type { FilesNode } from "../../../provider/src/engine/files/inspect";
import { contentDigest } from "../../../provider/src/pacemaker/model/files";
import { planFiles } from "../../../provider/src/pacemaker/plan/files";
import { findOtherChanges, onlyCertificate } from "../../../provider/src/mail/configuration/certificateOnly";
import type { DeclaredFiles } from "../../../provider/src/resources/files/rolloutPlan";

type Texts = Readonly<Record<string, string>>;

const folder = "/etc/postfix";
const permissions = { owner: "root", group: "root", mode: "0644" };
const filesOf = (texts: Texts) =>
  Object.entries(texts).map(([name, content]) => ({ path: `${folder}/${name}`, content, ...permissions }));

const declaring = (texts: Texts) =>
  ({ resource: "mail", wanted: () => ({ files: filesOf(texts), builds: [] }) }) as unknown as DeclaredFiles;

function nodeWith(texts: Texts, unfinished = ""): FilesNode {
  const files = filesOf(texts).map(({ path, content }) => [
    path,
    { ...permissions, text: content, sha256: contentDigest(content), isUnfinished: path === `${folder}/${unfinished}` },
  ]);
  return { node: "one", inspection: { files: Object.fromEntries(files) as object } } as unknown as FilesNode;
}

const deployed = { "main.cf": "biff = no\n", table: "declared", "smtpd-cert.pem": "old" };
const renewal = onlyCertificate(folder, declaring({ ...deployed, "smtpd-cert.pem": "new" }), declaring(deployed));

test("a node with other files gets only the certificate, and does not count as up to date", () => {
  const node = nodeWith({ ...deployed, "main.cf": "biff = yes\n", table: "older" });
  assert.deepEqual(planFiles(renewal.wanted(node), node.inspection.files).paths, [`${folder}/smtpd-cert.pem`]);
  assert.deepEqual([node, nodeWith(deployed)].map(renewal.lacksOtherFiles!), [true, false]);
});

test("a first certificate adds its parameters to the node's own main.cf", () => {
  const first = onlyCertificate(folder, declaring({ "main.cf": "biff = no\ncert = x\n" }), declaring(deployed));
  assert.equal(first.wanted(nodeWith({ "main.cf": "biff = yes\n" })).files[0]?.content, "biff = yes\ncert = x\n");
});

test("an interrupted rollout of other files is refused", () => {
  renewal.requires!([nodeWith(deployed, "smtpd-cert.pem")]);
  assert.throws(() => renewal.requires!([nodeWith(deployed, "table")]), /other files .* was interrupted on one/);
});

test("a change of another input that Pulumi has not ignored is refused", () => {
  assert.equal(findOtherChanges("mail", ["tls", "addedSettings"], false), undefined);
  assert.equal(findOtherChanges("mail", ["connection", "resourceId", "tls"], true), undefined);
  for (const isNew of [true, false])
    assert.match(String(findOtherChanges("mail", ["maps", "tls"], isNew)), /this run would also change maps\./);
});
