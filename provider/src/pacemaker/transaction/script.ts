/** Helpers that build scripts for `sh -s` on a node and parse their output. */

/** The exit code of a script that cannot start or continue because the node is out of disk space. */
export const exitNoSpace = 70;

/** The first lines of a script. They create a private temporary directory, `$work`, which is removed on exit. */
export const workDirPrologue = [
  "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
  // pcs runs Pacemaker's tools in the C locale, in which GLib refuses an argument that is not ASCII.
  "export CHARSET=UTF-8",
  "umask 077",
  `work=$(mktemp -d) || exit ${exitNoSpace}`,
  `trap 'rm -rf "$work"' EXIT`,
  // The shell skips the EXIT trap if a signal kills it, such as SIGPIPE after the SSH connection has closed.
  "trap 'exit 129' HUP INT PIPE TERM",
];

/** Returns the script lines that write `text` to a file in `$work`. `boundary` must not occur in the text. */
export function writeFileLines(name: string, text: string, boundary: string): string[] {
  return [`cat >"$work/${name}" <<'${boundary}'`, text.endsWith("\n") ? text.slice(0, -1) : text, boundary];
}

/** The exit code and the output of one step of a script. */
export interface ScriptSection {
  readonly name: string;
  readonly code: number;
  readonly output: string;
}

/** Splits a script's output into sections. Each section starts with a line of the form "BOUNDARY NAME EXIT_CODE". */
export function parseScriptSections(output: string, boundary: string): ScriptSection[] {
  return output
    .split(`${boundary} `)
    .slice(1)
    .map((part) => {
      const end = part.indexOf("\n");
      const [name = "", code = ""] = part.slice(0, end).split(" ");
      return { name, code: Number(code), output: part.slice(end + 1) };
    });
}
