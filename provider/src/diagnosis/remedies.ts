/** The sentences of our errors, taken apart: what is so, and the command that ends it. */

export interface Advice {
  readonly why: string;
  /** To be typed as they stand; where there are several, the sentence says when to use which. */
  readonly commands: readonly string[];
}

/** A command in a sentence. It may hold quotes itself: only what follows the last one ends it. */
const quoted =
  /"((?:pcs|cibadmin|attrd_updater|booth|crm_\w+|stonith_admin|journalctl|npx|pulumi) .*?)"(?=[ ,;:.)]|$)/g;

/** A sentence that ends with its one command: `...: "pcs resource enable web" ends it`. */
const atTheEnd = /^(.*?)(?:; left so\.|:| \()(?: | ?(?="))"([^]*)"[ a-z]*\)?$/;

export function adviceIn(line: string): Advice {
  const commands = [...line.matchAll(quoted)].map(
    ([, command = ""]) => command,
  );
  const [, why, only] = atTheEnd.exec(line) ?? [];
  return why !== undefined && commands.length === 1 && only === commands[0]
    ? { why, commands }
    : { why: line.replace("; left so.", "."), commands };
}

/** Whether the sentence itself has the commands still. */
export function namesCommands({ why, commands }: Advice): boolean {
  return commands.some((command) => why.includes(command));
}
