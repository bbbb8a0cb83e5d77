/**
 * How Python is started on a node. What runs there must work on Python 3.6, which RHEL 8 has. RHEL 8 may have no `python3`:
 * its pcs uses /usr/libexec/platform-python.
 */

/**
 * A shell command that prints the path of the node's Python. That is the interpreter in the first line of pcs. Where pcs is
 * missing or is not a Python script, it is `python3` on the PATH, and then RHEL 8's own. Without any, it prints `python3`, so
 * that the shell names what is missing.
 */
export const findPython = [
  `for one in $(sed -n '1s/^#!//p' "$(PATH=$PATH:/usr/sbin:/sbin; command -v pcs)" 2>/dev/null) python3 /usr/libexec/platform-python`,
  `do case \${one##*/} in *python*) command -v "$one" && exit ;; esac`,
  "done",
  "echo python3",
].join("; ");

/**
 * The start of a shell command that runs Python, without the user's site packages and without the working directory in its
 * path. Our commands run in the C locale, where Python 3.6 takes only ASCII in arguments and file names.
 */
export const runPython = `env LC_ALL=C.UTF-8 "$(${findPython})" -I`;

/** The argv that runs the node's Python with these arguments. The exit code is 127 where the node has no Python. */
export function pythonCommand(...words: readonly string[]): string[] {
  return ["/bin/sh", "-c", `exec ${runPython} "$@"`, "python3", ...words];
}
