/** What an operator does by hand, and undoes, with pcs. */
import type { Lab } from "../../lab";
import { isControllerIdle, onNode } from "../../tests/cluster/harness/cluster";
import type { Hand, HandKind } from "./plan";

interface Work {
  readonly does: string;
  /** Nothing of it may be left, whatever the program has made of the resource since. */
  readonly undoes: string;
}

const defaults = (name: string, value: string | number): Work => ({
  does: `pcs resource defaults update ${name}=${value}`,
  undoes: `pcs resource defaults update ${name}=`,
});

const prefers = (id: string, score: string) => (resource: string, node: string) => ({
  does: `pcs constraint location add ${id} ${resource} ${node} ${score}`,
  undoes: `pcs constraint delete ${id} || true`,
});

const works: Record<HandKind, (resource: string, node: string) => Work> = {
  standby: (_, node) => ({ does: `pcs node standby ${node}`, undoes: `pcs node unstandby ${node}` }),
  avoids: prefers("hand-avoids", "-INFINITY"),
  prefers: prefers("hand-prefers", "500"),
  stickiness: () => defaults("resource-stickiness", 100),
  depends: (resource) => ({
    does: `pcs resource create theirs ocf:pacemaker:Dummy
      pcs constraint colocation add theirs with ${resource}
      pcs constraint order ${resource} then theirs`,
    undoes: "pcs resource delete theirs --force",
  }),
  // Of a group, pcs does it to each member.
  unmanaged: (resource) => ({
    does: `pcs resource unmanage ${resource}`,
    undoes: `for one in $(crm_resource --list-raw); do
        crm_resource --resource $one --meta --delete-parameter is-managed || true
      done`,
  }),
  disabled: (resource) => ({
    does: `pcs resource disable ${resource}`,
    undoes: `pcs resource enable ${resource} || true`,
  }),
  failed: (resource) => {
    const { does, undoes } = defaults("migration-threshold", 1);
    return {
      does: `${does}
        one=$(cibadmin --query --xpath "//group[@id='${resource}']/primitive[1]" 2>/dev/null |
          sed -n 's/.*<primitive[^>]* id="\\([^"]*\\)".*/\\1/p' | head -n 1)
        one=\${one:-${resource}}
        node=$(crm_resource --resource $one --locate --quiet 2>/dev/null | head -n 1)
        crm_resource --fail --resource $one --node $node
        # It is on its way to the controller: nothing is settled before that has heard of it.
        for turn in $(seq 100); do
          crm_failcount --query --resource $one --node $node | grep -q "value=0" || break
          sleep 0.1
        done`,
      undoes: `${undoes}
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
 * Pacemaker has nothing more to do. Where something unmanaged would have to stop, crm_resource waits for that in vain: then the controller
 * says whether it is idle.
 */
export async function settled(lab: Lab): Promise<void> {
  const wait = ["crm_resource", "--wait", "--timeout", "30"];
  try {
    await onNode(lab, lab.nodes[0]!.name, ...wait);
  } catch (error) {
    if (!(await isControllerIdle(lab))) throw error;
  }
}

const worksOf = (lab: Lab, hands: readonly Hand[]): Work[] =>
  hands.map(({ kind, resource, node }) => works[kind](resource, lab.nodes[node]!.name));

export function byHand(lab: Lab, hands: readonly Hand[]): Promise<void> {
  return doAll(
    lab,
    worksOf(lab, hands).map(({ does }) => does),
  );
}

export function undone(lab: Lab, hands: readonly Hand[]): Promise<void> {
  return doAll(
    lab,
    worksOf(lab, hands)
      .map(({ undoes }) => undoes)
      .reverse(),
  );
}
