import assert from "node:assert/strict";
import test from "node:test";
import { changedInputs } from "../../../provider/src/engine/lifecycle/changedInputs";
import type { Permissions } from "../../../provider/src/pacemaker/model/files";
import {
  fileDefaults,
  mapDefaults,
  postfixFileDefaults,
  withPermissions,
} from "../../../provider/src/pacemaker/plan/permissions";
import { resourceTypes } from "../../../provider/src/registry";

const key = "-----BEGIN RSA PRIVATE KEY-----\n";
const password = "password = canary\n";

function parse(text: string): Permissions {
  const [owner, group, mode] = text.split(/[: ]/);
  return { owner: owner!, group: group!, mode: mode! };
}

interface Case {
  readonly declared?: Partial<Permissions> & { content?: string; path?: string };
  /** The file on the node, and then the tables that are built from it. */
  readonly found?: readonly (string | undefined)[];
  readonly folder?: string;
  readonly isSecret?: boolean;
  readonly defaults?: typeof fileDefaults;
}

const cases: readonly [title: string, expected: string, Case][] = [
  ["a new file", "root:root 0644", {}],
  ["a closed file", "dkim:dkim 0600", { found: ["dkim:dkim 0600"] }],
  ["a closed key", "root:dkim 0440", { found: ["root:dkim 0440"], declared: { content: key } }],
  ["a script", "root:root 0750", { found: ["root:root 0750"] }],
  ["a file that all may write", "root:root 0644", { found: ["root:root 0666"] }],
  ["a closed file with a declared group", "root:app 0600", { found: ["root:root 0600"], declared: { group: "app" } }],
  ["a declared mode", "root:root 0644", { found: ["app:app 0600"], declared: { mode: "0644" } }],
  ["a key with a declared mode", "root:root 0644 exposed", { declared: { content: key, mode: "0644" } }],
  ["a new key", "root:root 0600 closed", { declared: { content: key } }],
  ["a key without a header", "root:root 0600 closed", { declared: { path: "/etc/mail.private" } }],
  ["a public key", "root:root 0644", { declared: { path: "/a.key", content: "-----BEGIN PUBLIC KEY-----" } }],
  ["a new key with a group", "root:dkim 0640 closed", { declared: { content: key, group: "dkim" } }],
  ["a new key with an owner", "dkim:root 0600 closed", { declared: { content: key, owner: "dkim" } }],
  ["a new password", "root:root 0600 closed", { declared: { content: password } }],
  ["a new list of passwords", "root:root 0600 closed", { declared: { path: "/etc/app/passwd" } }],
  ["a new list of exceptions", "root:root 0644", { declared: { path: "/etc/passenger/bypass.map" } }],
  ["a new Pulumi secret", "root:root 0600 closed", { isSecret: true }],
  ["an open key", "root:root 0600 closed", { found: ["root:root 0644"], declared: { content: key } }],
  ["an open key of a group", "root:dkim 0640 closed", { found: ["root:dkim 0644"], declared: { content: key } }],
  [
    "an open key in its reader's folder",
    "dkim:root 0600 closed",
    { found: ["root:root 0644"], folder: "dkim:dkim 0700", declared: { content: key } },
  ],
  [
    "a new key in a group's folder",
    "root:ssl-cert 0640 closed",
    { folder: "root:ssl-cert 0710", declared: { content: key } },
  ],
  [
    "an open file with a password",
    "root:root 0644 exposed",
    { found: ["root:root 0644"], declared: { content: password } },
  ],
  [
    "a new password for Postfix",
    "root:postfix 0640 closed",
    { declared: { content: password }, defaults: postfixFileDefaults },
  ],
  ["a new key for Postfix", "root:root 0600 closed", { declared: { content: key }, defaults: postfixFileDefaults }],
  ["a new map", "root:postfix 0640", { defaults: mapDefaults }],
  ["an open map", "root:postfix 0640", { found: ["root:root 0644"], defaults: mapDefaults }],
  ["a map of root's group", "root:root 0640", { found: ["root:root 0640"], defaults: mapDefaults }],
  [
    "a map with a closed table",
    "root:root 0600",
    { found: ["root:root 0644", "root:root 0600"], defaults: mapDefaults },
  ],
  [
    "a closed table without its source",
    "root:root 0600",
    { found: [undefined, "root:root 0600"], defaults: mapDefaults },
  ],
];

for (const [title, expected, { declared, found = [undefined], folder, isSecret = false, defaults }] of cases)
  test(`${title} gets ${expected}`, () => {
    const onNode = found.map((one) => ({
      isUnfinished: false,
      ...(one && { sha256: "digest", ...parse(one) }),
      ...(folder && { enclosure: parse(folder) }),
    }));
    const file = { path: "/etc/app/file", content: "text", owner: "", group: "", mode: "", ...declared };
    const { owner, group, mode, secrecy } = withPermissions(file, defaults ?? fileDefaults, {
      observed: [onNode],
      isSecret,
    });
    assert.equal(`${owner}:${group} ${mode} ${secrecy ?? ""}`.trim(), expected);
  });

for (const [name, input, former] of [
  ["synchronizedFiles", "files", "root:root 0644"],
  ["postfixConfiguration", "files", "root:root 0644"],
  ["postfixConfiguration", "maps", "root:postfix 0640"],
] as const)
  test(`the defaults that 0.7.0 has stored in ${input} of ${name} cause an update only for an open key`, () => {
    const type = resourceTypes.get(name)!;
    const changes = (content: string, stored: string): string[] => {
      const news = type.normalize({ [input]: { "/etc/file": { content } } });
      return changedInputs(type, { ...news, [input]: { "/etc/file": { content, ...parse(stored) } } }, news);
    };
    assert.deepEqual(changes("text", former), []);
    assert.deepEqual(changes("text", "root:root 0600"), [input]);
    assert.deepEqual(changes(key, former), input === "maps" ? [] : [input]);
  });
