/** One thing that the user must know about an adopted Postfix. It never has a password or a line of a file. */
export interface Note {
  /**
   * - `package`, `service` and `other`: each node needs this, and the program does not provide it.
   * - `changed`: the program differs from the server in this.
   * - `default`: the Postfix of a node has another default for this than that of the server.
   * - `check`: this is carried over as it is, but may be wrong on another machine.
   * - `missing`: this could not be carried over.
   */
  readonly topic: "package" | "service" | "other" | "changed" | "default" | "check" | "missing";
  /** The package, parameter, service or file. */
  readonly subject: string;
  readonly text: string;
}

export const note = (topic: Note["topic"], subject: string, text: string): Note => ({ topic, subject, text });
