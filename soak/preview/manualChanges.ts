/** Applies and undoes an operator's manual changes. */
import type { Lab } from "../../lab";
import { isControllerIdle, onNode } from "../../harness/cluster/cluster";
import type { ManualChange, ManualChangeKind } from "./plan";

interface Scripts {
  readonly apply: string;
  /** Must undo the change completely, even if the program has changed or deleted the resource since. */
  readonly undo: string;
}

const defaults = (name: string, value: string | number): Scripts => ({
  apply: `pcs resource defaults update ${name}=${value}`,
  undo: `pcs resource defaults update ${name}=`,
});

const prefers = (id: string, score: string) => (resource: string, node: string) => ({
  apply: `pcs constraint location add ${id} ${resource} ${node} ${score}`,
  undo: `pcs constraint delete ${id} || true`,
});

const scriptsByKind: Record<ManualChangeKind, (resource: string, node: string) => Scripts> = {
  standby: (_, node) => ({ apply: `pcs node standby ${node}`, undo: `pcs node unstandby ${node}` }),
  avoids: prefers("hand-avoids", "-INFINITY"),
  prefers: prefers("hand-prefers", "500"),
  stickiness: () => defaults("resource-stickiness", 100),
  depends: (resource) => ({
    apply: `pcs resource create theirs ocf:pacemaker:Dummy
      pcs constraint colocation add theirs with ${resource}
      pcs constraint order ${resource} then theirs`,
    undo: "pcs resource delete theirs --force",
  }),
  // For a group, pcs sets the attribute on each member.
  unmanaged: (resource) => ({
    apply: `pcs resource unmanage ${resource}`,
    undo: `for one in $(crm_resource --list-raw); do
        crm_resource --resource $one --meta --delete-parameter is-managed || true
      done`,
  }),
  disabled: (resource) => ({
    apply: `pcs resource disable ${resource}`,
    undo: `pcs resource enable ${resource} || true`,
  }),
  failed: (resource) => {
    const { apply, undo } = defaults("migration-threshold", 1);
    return {
      apply: `${apply}
        one=$(cibadmin --query --xpath "//group[@id='${resource}']/primitive[1]" 2>/dev/null |
          sed -n 's/.*<primitive[^>]* id="\\([^"]*\\)".*/\\1/p' | head -n 1)
        one=\${one:-${resource}}
        node=$(crm_resource --resource $one --locate --quiet 2>/dev/null | head -n 1)
        crm_resource --fail --resource $one --node $node
        # The failure is reported asynchronously, so wait until the controller has recorded it.
        for turn in $(seq 100); do
          crm_failcount --query --resource $one --node $node | grep -q "value=0" || break
          sleep 0.1
        done`,
      undo: `${undo}
        crm_resource --cleanup`,
    };
  },
};

async function doAll(lab: Lab, scripts: readonly string[]): Promise<void> {
  const node = lab.nodes[0]!.name;
  for (const script of scripts) await onNode(lab, node, "/bin/sh", "-ec", script);
  await settled(lab);
}

/**
 * Waits until Pacemaker has no pending actions. `crm_resource --wait` times out if an unmanaged resource would have to
 * stop, so an idle controller is accepted too.
 */
export async function settled(lab: Lab): Promise<void> {
  const wait = ["crm_resource", "--wait", "--timeout", "30"];
  try {
    await onNode(lab, lab.nodes[0]!.name, ...wait);
  } catch (error) {
    if (!(await isControllerIdle(lab))) throw error;
  }
}

const scriptsOf = (lab: Lab, manualChanges: readonly ManualChange[]): Scripts[] =>
  manualChanges.map(({ kind, resource, node }) => scriptsByKind[kind](resource, lab.nodes[node]!.name));

export function applyManualChanges(lab: Lab, manualChanges: readonly ManualChange[]): Promise<void> {
  return doAll(
    lab,
    scriptsOf(lab, manualChanges).map(({ apply }) => apply),
  );
}

export function undoManualChanges(lab: Lab, manualChanges: readonly ManualChange[]): Promise<void> {
  return doAll(
    lab,
    scriptsOf(lab, manualChanges)
      .map(({ undo }) => undo)
      .reverse(),
  );
}
