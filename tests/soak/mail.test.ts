import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { traceOf } from "../../harness/mail/headers";
import { judge, type Place } from "../../harness/mail/ledger";

describe("the headers of a message", () => {
  const accepted = `Received: from client.lab.example (unknown [192.0.2.1])
\tby mail.example.org (Postfix) with ESMTPSA id A1
Message-ID: <1>
`;
  const added = `Received: from localhost (localhost [127.0.0.1])
\tby mail.example.org (Postfix) with ESMTP id B2
Received: from mail.example.org ([127.0.0.1])
 by localhost (mail.example.org [127.0.0.1]) (amavis,
 port 10024) with ESMTP id c3
DKIM-Signature: v=1; a=rsa-sha256; d=example.org
`;

  test("show the filter, the signature and the queue id from before the filter", () => {
    assert.deepEqual(traceOf(added + accepted), { messageId: "<1>", queueId: "A1", isSigned: true, isFiltered: true });
  });

  test("end where the body begins", () => {
    const trace = traceOf(`${accepted}\n${added}`);
    assert.deepEqual(trace, { messageId: "<1>", queueId: "A1", isSigned: false, isFiltered: false });
  });
});

describe("the locations of the messages", () => {
  const place = (messageId: string, node: string, where: Place["where"], queueId = `${node}-${where}`): Place => ({
    messageId,
    node,
    where,
    queueId,
    isSigned: true,
    isFiltered: true,
  });

  test("a message must be signed when it is queued, and filtered when it is delivered", () => {
    const wrongIn = (where: Place["where"], signed: boolean) =>
      judge(
        [{ messageId: "<1>", attempts: ["accepted"] }],
        [{ ...place("<1>", "node-01", where), isSigned: false, isFiltered: false }],
        { filtered: true, signed },
      ).wrong;
    assert.deepEqual(wrongIn("queue", true), ["<1> is unsigned on node-01"]);
    assert.deepEqual(wrongIn("mailbox", false), ["<1> was delivered unfiltered on node-01"]);
  });

  test("a delivery that was stopped before its queue file was deleted is no fault, and a second queue file is", () => {
    const wrongWith = (queueId: string) =>
      judge(
        [{ messageId: "<1>", attempts: ["accepted"] }],
        [place("<1>", "node-01", "mailbox", "A1"), place("<1>", "node-01", "queue", queueId)],
      ).wrong.length;
    assert.deepEqual([wrongWith("A1"), wrongWith("B2")], [0, 1]);
  });

  test("nothing is wrong where each is once, and a resent one twice", () => {
    const verdict = judge(
      [
        { messageId: "<1>", attempts: ["accepted"] },
        { messageId: "<2>", attempts: ["not taken", "accepted"] },
        { messageId: "<3>", attempts: ["unanswered", "accepted"] },
      ],
      [
        place("<1>", "node-01", "mailbox"),
        place("<2>", "node-02", "queue"),
        place("<3>", "node-01", "queue"),
        place("<3>", "node-02", "mailbox"),
        place("<of somebody else>", "node-02", "queue"),
      ],
    );
    assert.deepEqual(verdict, {
      sent: 3,
      accepted: 3,
      again: 2,
      unanswered: 1,
      twice: 1,
      unfiltered: 0,
      unsigned: 0,
      wrong: [],
      delivered: { "node-01": 1, "node-02": 1 },
      queued: { "node-01": 1, "node-02": 1 },
    });
  });

  test("a message that is lost, duplicated without a reason, or never accepted is an error", () => {
    const { wrong } = judge(
      [
        { messageId: "<lost>", attempts: ["accepted"] },
        { messageId: "<twice>", attempts: ["not taken", "accepted"] },
        { messageId: "<never>", attempts: ["not taken"] },
      ],
      [place("<twice>", "node-01", "queue"), place("<twice>", "node-02", "mailbox")],
    );
    assert.deepEqual(wrong, [
      "<lost> was accepted, but was not found",
      "<twice> was found 2 times (queue of node-01, mailbox of node-02), and 0 of its sessions broke before the answer",
      "<never> was never accepted: not taken",
    ]);
  });
});
