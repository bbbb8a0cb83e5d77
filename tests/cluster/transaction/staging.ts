/** Staging on a real node, and by which way the node's pcs was called. */
import { randomBytes } from "node:crypto";
import { execOnNode, type Lab } from "../../../lab";
import {
  buildStagingScript,
  parseStagingOutput,
  type StagingResult,
} from "../../../provider/src/pacemaker/transaction/stage";
import type { PcsCommand } from "../../../provider/src/pacemaker/pcs/commands";

/**
 * How the node's pcs starts: by a Python script, as it is installed, or by a script of the shell. Of that one, nobody can
 * tell which Python it needs, so the runner is refused.
 */
export type PcsStart = "python" | "shell";

export interface Staging {
  readonly staged: StagingResult;
  /** For each call of pcs, whether its imports had been done before it began, by the process that it was forked from. */
  readonly calls: ("forked" | "ordinary")[];
  /** How many processes of cibadmin were started. */
  readonly cibadminCount: number;
}

/**
 * In a mount namespace of its own, pcs is a script that writes down how it was called and then does what it does. No
 * other process on the node sees it. If a version is given, pcs's own settings have it there.
 */
const wrapper = `
set -e
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
pcs=$(command -v pcs)
first=$(sed -n 1p "$pcs")
log=$work/calls
cp "$pcs" "$work/real"
if [ -n "$2" ]; then
  settings=$(\${first#??} -c 'from pcs import settings; print(settings.__file__)')
  { cat "$settings"; echo "pcs_version = '$2'"; } >"$work/settings.py"
  mount --bind "$work/settings.py" "$settings"
  [ "$(pcs --version)" = "$2" ]
fi
case $1 in
  python)
    echo "$first"
    echo "import sys"
    echo "with open('$log', 'a') as log: print('forked' if 'pcs.app' in sys.modules else 'ordinary', file=log)"
    sed 1d "$pcs" ;;
  shell)
    echo "#!/bin/sh"
    echo "echo ordinary >>'$log'"
    echo "exec \${first#??} '$work/real' \\"\\$@\\"" ;;
esac >"$work/pcs"
: >"$log"
chmod 755 "$work/pcs"
mount --bind "$work/pcs" "$pcs"
mkdir "$work/tools"
cp /usr/sbin/cibadmin "$work/tools"
printf '#!/bin/sh\\necho cibadmin >>%s\\nexec %s "$@"\\n' "$log" "$work/tools/cibadmin" >"$work/cibadmin"
chmod 755 "$work/cibadmin"
mount --bind "$work/cibadmin" /usr/sbin/cibadmin
/bin/sh -s
echo "calls:"
cat "$log"
`;

/** Applies the commands to a copy of the CIB on the lab's first node. */
export async function stageOn(
  lab: Lab,
  cib: string,
  commands: readonly PcsCommand[],
  start: PcsStart = "python",
  runner?: string,
  pcsVersion = "",
): Promise<Staging> {
  const node = lab.nodes[0]!.name;
  const boundary = `stage-${randomBytes(12).toString("hex")}`;
  const { code, stdout, stderr } = await execOnNode(
    lab,
    node,
    ["unshare", "--mount", "--propagation", "private", "/bin/sh", "-c", wrapper, "stage", start, pcsVersion],
    { stdin: buildStagingScript(cib, commands, boundary, runner), timeoutMs: 240_000 },
  );
  const [printed = "", calls] = stdout.split("calls:\n");
  if (code !== 0 || calls === undefined) throw new Error(`staging ended with code ${code}: ${stdout}${stderr}`);
  const lines = calls.split("\n").filter(Boolean);
  return {
    staged: parseStagingOutput(printed + stderr, commands, boundary, node),
    calls: lines.filter((line) => line !== "cibadmin") as Staging["calls"],
    cibadminCount: lines.filter((line) => line === "cibadmin").length,
  };
}

/** The difference that was staged, without what tells only when it was made. */
export function differenceOf({ staged }: Staging): string {
  if ("error" in staged) throw staged.error;
  return staged.diff.replace(/ (cib-last-written|update-(origin|client|user))="[^"]*"/g, "");
}
