/** One thing that the user must know about an adopted Postfix. It never has a password or a line of a file. */
import type { Finding } from "../../../common/finding";

/**
 * The subject is a package, parameter, service or file. The code is the topic:
 * - `package`, `service` and `other`: each node needs this, and the program does not provide it.
 * - `changed`: the program differs from the server in this.
 * - `default`: the Postfix of a node has another default for this than that of the server.
 * - `check`: this is carried over as it is, but may be wrong on another machine.
 * - `missing`: this could not be carried over.
 */
export type Note = Finding<"package" | "service" | "other" | "changed" | "default" | "check" | "missing">;

export const note = (code: Note["code"], subject: string, text: string): Note => ({ code, subject, text });
