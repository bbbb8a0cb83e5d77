/**
 * Builds the commands that start Python on a node. Scripts must work on Python 3.6, the version in RHEL 8. RHEL 8 may
 * have no `python3`, because its pcs uses platform-python.
 */
import { ofAnyDistribution } from "./distributions";

/**
 * A shell command that prints the path of the node's Python. It tries the interpreter in the shebang line of pcs, then
 * `python3` on the PATH, then RHEL 8's platform-python. If none exists, it prints `python3`, so that the shell's error
 * names the missing program.
 */
export const findPython = [
  `for one in $(sed -n '1s/^#!//p' "$(PATH=$PATH:/usr/sbin:/sbin; command -v pcs)" 2>/dev/null) python3 ${ofAnyDistribution(({ systemPython }) => systemPython).join(" ")}`,
  `do case \${one##*/} in *python*) command -v "$one" && exit ;; esac`,
  "done",
  "echo python3",
].join("; ");

/**
 * A shell script that prints the path of the Python interpreter to run with sudo. Existing sudoers rules name
 * /usr/bin/python3, so that path is preferred.
 */
export const findPythonForSudo = `PATH=/usr/sbin:/usr/bin:/sbin:/bin
command -v /usr/bin/python3 && exit
${findPython}
`;

/**
 * The start of a shell command that runs Python in isolated mode, without the user's site packages or the working
 * directory in `sys.path`. It sets a UTF-8 locale, because the provider's commands run in the C locale, in which Python
 * 3.6 accepts only ASCII in arguments and file names.
 */
export const runPython = `env LC_ALL=C.UTF-8 "$(${findPython})" -I`;

/**
 * Returns the argv that runs the node's Python with the given arguments. The command exits with 127 if the node has no
 * Python.
 */
export function pythonCommand(...args: readonly string[]): string[] {
  return ["/bin/sh", "-c", `exec ${runPython} "$@"`, "python3", ...args];
}

/** Like `pythonCommand` with "-c", for a program that may be longer than the 128 KiB which Linux allows one argument. */
export function longPythonCommand(program: string, ...args: readonly string[]): string[] {
  const pieces = program.match(/[^]{1,30000}/gu) ?? [];
  const where = `sys.argv[1:${pieces.length + 1}]`;
  return pythonCommand(
    "-c",
    `import sys; program = "".join(${where}); del ${where}; exec(program)`,
    ...pieces,
    ...args,
  );
}
