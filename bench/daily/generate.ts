/** Large tables, mail queues and logs. */
import { chownSync, closeSync, mkdirSync, openSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

export const domain = "example.org";

export const recipientOf = (index: number): string => `firstname.lastname${index}@${domain}`;

/** Writes the texts for the indexes below `count` into a file, without holding all of them. */
function writePieces(path: string, count: number, pieceOf: (index: number) => string): void {
  const file = openSync(path, "w", 0o640);
  try {
    for (let from = 0; from < count; from += 1000) {
      const pieces = Array.from({ length: Math.min(1000, count - from) }, (_, index) => pieceOf(from + index));
      writeFileSync(file, pieces.join(""));
    }
  } finally {
    closeSync(file);
  }
}

export const tableLine = (index: number): string => `${recipientOf(index)} OK\n`;

export function writeTable(path: string, entries: number): void {
  writePieces(path, entries, tableLine);
}

const hex = (number: number, digits: number): string => number.toString(16).toUpperCase().padStart(digits, "0");

/** Postfix hashes a queue by the first character of the id. No id of its own has an F as the second one. */
export const queueIdOf = (index: number): string => `${hex(index % 16, 1)}FF${hex(index, 7)}`;

/** Counts the different ids of `queueIdOf` in a text. */
export const countQueueIds = (text: string): number => new Set(text.match(/\b[\dA-F]FF[\dA-F]{7}\b/g)).size;

/** A deferred message: its queue file, and the file with the reason. */
export interface DeferredMessage {
  readonly deferred: Buffer;
  readonly defer: Buffer;
  readonly uid: number;
  readonly gid: number;
}

const hashedPath = (spool: string, queue: string, id: string): string => join(spool, queue, id[0]!, id);

/** Reads a deferred message, and moves its arrival two hours back, so that it counts as mail that does not leave. */
export function readDeferred(spool: string, id: string): DeferredMessage {
  const path = hashedPath(spool, "deferred", id);
  const older = readFileSync(path, "latin1").replace(/(?<=T.)\d{10}(?= \d)/s, (time) => String(Number(time) - 7200));
  const { uid, gid } = statSync(path);
  return { deferred: Buffer.from(older, "latin1"), defer: readFileSync(hashedPath(spool, "defer", id)), uid, gid };
}

/** The modification time of a queue file is that of its next attempt, so qmgr leaves these copies alone for a day. */
export function writeCopies(spool: string, message: DeferredMessage, from: number, to: number): void {
  const tomorrow = Date.now() / 1000 + 86_400;
  for (let index = from; index < to; index += 1)
    for (const queue of ["defer", "deferred"] as const) {
      const path = hashedPath(spool, queue, queueIdOf(index));
      if (index < from + 16) {
        mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
        chownSync(dirname(path), message.uid, message.gid);
      }
      // The owner's execute bit marks a queue file as complete.
      writeFileSync(path, message[queue], { mode: queue === "deferred" ? 0o700 : 0o600 });
      chownSync(path, message.uid, message.gid);
      if (queue === "deferred") utimesSync(path, tomorrow, tomorrow);
    }
}

export const wantedSender = "wanted@sender.example";
const wantedMessages = 10;
const logSpanMs = 20 * 3_600_000;

/** The lines that rsyslog writes for a relayed message. Their length depends on neither the index nor the time. */
function logLines(node: string, index: number, timeMs: number, sender: string): string {
  const start = `${new Date(timeMs).toISOString().slice(0, -1)}000+00:00 ${node} postfix`;
  const [id, number] = [queueIdOf(index), String(index).padStart(8, "0")];
  const client = "app.example.org[192.0.2.1]";
  return `${start}/smtpd[2101]: connect from ${client}
${start}/smtpd[2101]: ${id}: client=${client}
${start}/cleanup[2102]: ${id}: message-id=<${number}@app.example.org>
${start}/qmgr[2100]: ${id}: from=<${sender}>, size=4321, nrcpt=1 (queue active)
${start}/smtpd[2101]: disconnect from ${client} ehlo=1 mail=1 rcpt=1 data=1 quit=1 commands=5
${start}/smtp[2103]: ${id}: to=<to${number}@dest.example>, relay=192.0.2.1[192.0.2.1]:2525, delay=0.1, delays=0.02/0/0.03/0.05, dsn=2.0.0, status=sent (250 2.0.0 Ok)
${start}/qmgr[2100]: ${id}: removed
`;
}

/** Writes a log of the last 20 hours. Returns the number of messages from `wantedSender`, which are spread evenly. */
export function writeLog(path: string, node: string, bytes: number): number {
  const begin = Date.now() - logSpanMs;
  const count = Math.ceil(bytes / logLines(node, 0, begin, wantedSender).length);
  const step = Math.ceil(count / wantedMessages);
  writePieces(path, count, (index) => {
    const sender = index % step === 0 ? wantedSender : `app${String(index % 1000).padStart(3, "0")}@sender.example`;
    return logLines(node, index, begin + (logSpanMs * index) / count, sender);
  });
  return Math.ceil(count / step);
}
