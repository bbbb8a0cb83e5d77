/** The checks at the end of a round. Each returns a description of every problem that it finds. */
import { execOnNode, type Lab } from "../../lab";
import { addresses, cibText, onEveryNode, statuses } from "../../harness/cluster/cluster";
import type { Outcome } from "../../harness/cluster/pulumi";
import { eventually } from "../../harness/cluster/wait";
import { foreignPrimitives } from "./foreign";
import type { Programs } from "./plan";
import { idOf, stackNames } from "./stacks";

const kinds =
  /\[(validation|configuration|connect|auth|trust|rights|quorum|conflict|timeout|unknown-outcome|cluster)\]/;

/** Matches stack traces and internal errors, which a user must never see. */
const stackTrace = /Traceback \(most recent call last\)|^\s+at .+:\d+:\d+\)?$|KeyError|TypeError|undefined is not/m;

/** The error of a failed command must name one of the kinds in docs/operating/errors.md. */
export function checkFailureOutput(outcome: Outcome, wasKilled: boolean): string[] {
  const found: string[] = [];
  if (outcome.output.includes("ended by the test")) found.push(`${outcome.command} did not end by itself`);
  if (outcome.code === 0 || wasKilled) return found;
  if (stackTrace.test(outcome.output)) found.push(`${outcome.command} failed with a stack trace`);
  if (!kinds.test(outcome.output)) found.push(`${outcome.command} failed and names no kind of error`);
  return found;
}

/** A second `up` must succeed and change nothing. */
export function checkChangeOutput(outcome: Outcome): string[] {
  const { same = 0, ...others } = outcome.changes;
  if (outcome.code !== 0) return [`${outcome.command} failed`];
  if (Object.keys(others).length > 0 || same === 0)
    return [`the second up still changes: ${JSON.stringify(outcome.changes)}`];
  return [];
}

/** Repeats a check until it finds no problem or the time is up, and returns its last result. */
export async function settles(check: () => Promise<string[]>, seconds: number): Promise<string[]> {
  let last: string[] = [];
  await eventually(
    "the check to pass",
    async () => {
      last = await check();
      return last.length === 0 ? true : undefined;
    },
    seconds,
  ).catch((error: Error) => {
    if (last.length === 0) last = [error.message];
  });
  return last;
}

/** Checks that each resource runs as declared, and that its address or unit is active on no other node. */
export function placement(lab: Lab, programs: Programs): Promise<string[]> {
  return settles(async () => {
    const wrong: string[] = [];
    const known = await statuses(lab);
    const inUse = new Map<string, string>();
    for (const id of foreignPrimitives)
      if (known.get(id)?.role !== "Started") wrong.push(`${id} is ${known.get(id)?.role ?? "unknown"}`);
    for (const name of stackNames) {
      const state = programs[name];
      const placeOf = (slot: string): string | undefined => {
        const status = known.get(idOf(state, slot));
        return status?.role === "Started" && status.nodes.length === 1 ? status.nodes[0] : undefined;
      };
      for (const [slot, declared] of Object.entries(state.resources)) {
        const node = placeOf(slot);
        if (node === undefined) {
          const status = known.get(idOf(state, slot));
          wrong.push(`${idOf(state, slot)} is ${JSON.stringify(status)}`);
        } else if (declared.unit !== undefined) inUse.set(declared.unit, node);
        else {
          const wanted = `192.0.2.${declared.last}/24`;
          for (const other of lab.nodes) {
            const isThere = (await addresses(lab, other.name)).includes(wanted);
            if (isThere !== (other.name === node)) wrong.push(`${wanted} is ${isThere ? "" : "not "}on ${other.name}`);
          }
        }
      }
      for (const [id, members] of Object.entries(state.groups))
        if (new Set(members.map(placeOf)).size > 1) wrong.push(`the members of ${id} run on different nodes`);
    }
    const active = await onEveryNode(
      lab,
      `systemctl list-units --plain --no-legend --state=active 'chaos-*.service' | cut -d. -f1`,
    );
    for (const [node, text] of Object.entries(active))
      for (const unit of text.split("\n").filter(Boolean))
        if (inUse.has(unit) && inUse.get(unit) !== node) wrong.push(`${unit} runs on ${node} too`);
    return wrong;
  }, 60);
}

/** Checks that no unit that the cluster manages is enabled at boot. */
export async function enabledUnits(lab: Lab, programs: Programs): Promise<string[]> {
  const managed = stackNames.flatMap((name) =>
    Object.values(programs[name].resources).flatMap(({ unit }) => unit ?? []),
  );
  const printed = await onEveryNode(
    lab,
    `for unit in ${managed.join(" ")}; do ! systemctl is-enabled --quiet $unit || echo $unit; done`,
  );
  return Object.entries(printed).flatMap(([node, text]) =>
    text
      .split("\n")
      .filter(Boolean)
      .map((unit) => `${unit} is enabled on ${node}`),
  );
}

export async function verify(lab: Lab): Promise<string[]> {
  const { code, stdout, stderr } = await execOnNode(lab, lab.nodes[0]!.name, ["crm_verify", "--live-check", "-V"]);
  return code === 0 ? [] : [`crm_verify: ${stdout}${stderr}`];
}

/** Only the owner marks are meant to outlast a run. */
export async function marks(lab: Lab): Promise<string[]> {
  const found = (await cibText(lab)).match(/<nvpair[^>]*name="pulumi-(?!owner)[^>]*>/g) ?? [];
  return found.map((mark) => `a mark is left: ${mark}`);
}

/** Checks that the provider's processes and temporary files disappear from the nodes, which takes some seconds. */
export function leftovers(lab: Lab): Promise<string[]> {
  return settles(async () => {
    const printed = await onEveryNode(
      lab,
      `ls -d /tmp/tmp.* /tmp/pacemaker-* 2>/dev/null || true
       pgrep -a -f 'runner\\.py|/tmp/tmp\\.' | grep -v pgrep || true`,
    );
    return Object.entries(printed).flatMap(([node, text]) =>
      text
        .split("\n")
        .filter(Boolean)
        .map((line) => `left on ${node}: ${line}`),
    );
  }, 30);
}

/** Removes leftover processes and files, so that they do not fail later rounds. */
export async function clearLeftovers(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `for pid in $(pgrep -f 'runner\\.py|/tmp/tmp\\.'); do
       [ "$pid" = $$ ] || kill -KILL "$pid" 2>/dev/null || true
     done
     rm -rf /tmp/tmp.* /tmp/pacemaker-*`,
  );
}
