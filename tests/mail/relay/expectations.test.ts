import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { deriveExpectations } from "../../../provider/src/mail/relay/model/expectations";
import { planExpectFile } from "../../../provider/src/mail/configuration/model/policy";
import { postfixSchema } from "../../../provider/src/mail/configuration/schema";

const site = {
  nodes: ["192.0.2.11", "192.0.2.12"],
  address: "192.0.2.25/24",
  relayFrom: ["10.10.0.0/24", "2001:db8::/64"],
  smarthost: { host: "smtp.example.net", user: "corp", password: "p4ssw0rd" },
  submission: { users: { alice: "s3cret" } },
  inbound: { "example.org": { to: "backend.example.org", recipients: ["bob"] } },
  transports: { "partner.example": "[mx.partner.example]:2525" },
};
const summary = (inputs: object): string[] =>
  deriveExpectations({ ...site, ...inputs }).map(({ client, login, recipient, result, nextHop }) =>
    [client, login, recipient, result, nextHop].filter(Boolean).join(" "),
  );

test("a relay derives an expectation from each input", () => {
  assert.deepEqual(summary({}), [
    "192.88.99.113 someone@elsewhere.example refused",
    "10.10.0.0 someone@elsewhere.example accepted",
    "2001:db8:: someone@elsewhere.example accepted",
    "127.0.0.1 someone@elsewhere.example accepted [smtp.example.net]:587",
    "192.88.99.113 someone someone@elsewhere.example accepted",
    "192.88.99.113 no-such-recipient@example.org refused",
    "127.0.0.1 any-recipient@partner.example accepted [mx.partner.example]:2525",
  ]);
});

test("a new recipient changes no expectation", () => {
  const inbound = { "example.org": { to: "backend.example.org", recipients: ["alice", "bob"] } };
  assert.deepEqual(summary({ inbound }), summary({}));
});

test("a relay that is open, or takes all recipients, is not expected to refuse", () => {
  const inbound = { "example.org": { to: "backend.example.org", recipients: ["@example.org"] } };
  assert.doesNotMatch(summary({ inbound, relayFrom: ["0.0.0.0/0"] }).join(), /refused/);
});

test("a relay derives none if `postfix` has a policy of its own", () => {
  for (const postfix of [
    { main: { smtpd_sender_restrictions: "reject" } },
    { main: { default_transport: "error" } },
    { master: { "smtp/inet": null } },
  ])
    assert.deepEqual(summary({ postfix }), []);
  assert.deepEqual(summary({ postfix: { main: { message_size_limit: 1000000 } } }), summary({}));
});

test("a node gets no file without expectations, and an empty list once they have left the program", () => {
  assert.deepEqual(planExpectFile("/a", {}, { "/a": { isUnfinished: false } }), []);
  const [file] = planExpectFile("/a", {}, { "/a": { isUnfinished: false, sha256: "0" } });
  assert.deepEqual(JSON.parse(file!.content), { expect: [] });
});

test("an invalid expectation or acceptance is refused with its place", () => {
  const valid = { client: "10.0.0.1", sender: "", recipient: "a@example.org", result: "refused" };
  const placesOf = (inputs: object) =>
    (z.object(postfixSchema).safeParse(inputs).error?.issues ?? []).map(({ path }) => path.join("."));
  assert.deepEqual(placesOf({ expect: [valid, ...deriveExpectations(site)], accept: ["next-hop-1a2b3c4d"] }), []);
  assert.deepEqual(placesOf({ accept: ["open-relay"] }), ["accept.0"]);
  const invalid = { client: "10.0.0.0/8", sender: "<a@b>", recipient: "a@b\r\nDATA", result: "ok", nextHop: "[a]" };
  for (const [field, value] of Object.entries(invalid))
    assert.deepEqual(placesOf({ expect: [{ ...valid, [field]: value }] }), [`expect.0.${field}`]);
});
