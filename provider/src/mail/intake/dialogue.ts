/** An SMTP client that tests a mail service from the machine that runs Pulumi. */
import { hostname } from "node:os";
import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls, type TLSSocket } from "node:tls";
import {
  answerSeconds,
  usesImplicitTls,
  mostLines,
  tlsServerName,
  wantsTls,
  type Dialogue,
  type SmtpExpectations,
} from "./model/dialogue";
import { scaleLimit, type TimeoutScale } from "../../common/timeoutFactor";

/** The TCP connect timeout. It is short, because this machine may have no route to the address. */
const connectTimeoutSeconds = 3;

class TimeLimitError extends Error {}

/** A `Dialogue` that is filled in while the SMTP session proceeds. */
type DialogueRecord = { -readonly [Name in keyof Dialogue]: Dialogue[Name] } & { wire: string[] };

/**
 * Runs an SMTP session with the service from this machine, and returns its record. Never throws: a failure is stored in
 * the `error` field.
 */
export async function runLocalSmtpDialogue(
  address: string,
  expected: SmtpExpectations,
  scale: TimeoutScale = {},
): Promise<Dialogue> {
  const record: DialogueRecord = {
    isConnected: false,
    isEncrypted: false,
    wire: [],
    greeting: [],
    ehlo: [],
  };
  let socket: Socket | undefined;
  try {
    socket = await connectWithTimeout(address, expected.port, scaleLimit(scale, connectTimeoutSeconds));
    record.isConnected = true;
    await exchangeCommands(socket, expected, record, scaleLimit(scale, answerSeconds) * 1000);
  } catch (error) {
    record.error = (error as Error).message;
    if (error instanceof TimeLimitError) record.isTimedOut = true;
  } finally {
    socket?.destroy();
  }
  return record;
}

/**
 * Reads the greeting, sends EHLO, switches to TLS if that is expected, and sends QUIT. Stores the replies in `record`.
 */
async function exchangeCommands(
  tcpSocket: Socket,
  expected: SmtpExpectations,
  record: DialogueRecord,
  answerMs: number,
): Promise<void> {
  let socket: Socket = tcpSocket;
  let replies = createReplyReader(socket, record, answerMs);
  const upgradeToTls = async (): Promise<void> => {
    const tlsSocket = await startTls(socket, answerMs, tlsServerName(expected));
    record.isEncrypted = true;
    record.certificate = tlsSocket.getPeerCertificate().raw?.toString("base64");
    socket = tlsSocket;
    replies = createReplyReader(socket, record, answerMs);
  };
  const sendCommand = (command: string): Promise<string[]> => {
    record.wire.push(`> ${command}`);
    socket.write(`${command}\r\n`);
    return replies.next();
  };
  if (usesImplicitTls(expected.port)) {
    replies.leave();
    await upgradeToTls();
  }
  record.greeting = await replies.next();
  if (!record.greeting.at(-1)!.startsWith("220")) return;
  const ehloCommand = `EHLO ${hostname() || "localhost"}`;
  record.ehlo = await sendCommand(ehloCommand);
  const extensions = record.ehlo.slice(1).map((line) => line.slice(4).split(" ")[0]!.toUpperCase());
  if (wantsTls(expected) && !usesImplicitTls(expected.port) && extensions.includes("STARTTLS")) {
    const reply = await sendCommand("STARTTLS");
    if (!reply.at(-1)!.startsWith("220")) throw new Error(reply.at(-1));
    replies.leave();
    await upgradeToTls();
    record.ehlo = await sendCommand(ehloCommand);
  }
  await sendCommand("QUIT").catch(() => undefined);
}

function connectWithTimeout(address: string, port: number, seconds: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connectTcp({ host: address, port });
    const timer = setTimeout(() => {
      socket.destroy();
      reject(new TimeLimitError(`no connection within ${seconds} s`));
    }, seconds * 1000);
    socket.once("connect", () => {
      clearTimeout(timer);
      resolve(socket);
    });
    socket.once("error", (error) => {
      clearTimeout(timer);
      reject(error);
    });
  });
}

/**
 * Starts TLS on the socket without verifying the certificate. The caller checks it against the program's expectations,
 * not against this machine's certificate authorities.
 */
function startTls(socket: Socket, answerMs: number, servername = ""): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const options = { socket, servername, rejectUnauthorized: false };
    const tlsSocket = connectTls(options, () => {
      resolve(tlsSocket);
    });
    tlsSocket.setTimeout(answerMs, () => tlsSocket.destroy(new TimeLimitError("timed out")));
    tlsSocket.once("error", reject);
  });
}

interface ReplyReader {
  /** Returns the lines of the next SMTP reply. */
  readonly next: () => Promise<string[]>;
  /** Stops reading from the socket, so that TLS can take it over. */
  readonly leave: () => void;
}

/** Returns a reader that splits the socket's data into SMTP replies, and appends each line to the transcript. */
function createReplyReader(socket: Socket, { wire }: DialogueRecord, answerMs: number): ReplyReader {
  let buffered = "";
  let socketError: Error | undefined;
  let wake: (() => void) | undefined;
  const onData = (data: Buffer): void => {
    buffered += data.toString();
    wake?.();
  };
  const recordError = (error: Error): void => {
    socketError ??= error;
    wake?.();
  };
  socket.on("data", onData);
  socket.on("error", recordError);
  socket.on("close", () => recordError(new Error("the connection was closed")));
  socket.setTimeout(answerMs, () => recordError(new TimeLimitError("timed out")));
  const readLine = async (): Promise<string> => {
    for (;;) {
      const [, rawLine] = /^([^\n]*)\n/.exec(buffered) ?? [];
      if (rawLine !== undefined) {
        buffered = buffered.slice(rawLine.length + 1);
        return rawLine.replace(/\r$/, "");
      }
      if (socketError) throw socketError;
      await new Promise<void>((resolve) => (wake = resolve));
    }
  };
  return {
    async next() {
      const reply: string[] = [];
      while (reply.length < mostLines) {
        reply.push(await readLine());
        wire.push(`< ${reply.at(-1)}`);
        if (reply.at(-1)![3] !== "-") return reply;
      }
      throw new Error(`the SMTP reply has more than ${mostLines} lines`);
    },
    leave() {
      socket.off("data", onData);
      socket.pause();
    },
  };
}
