/** Computes the names and addresses of a lab from its options. */

/** The releases that the tests, the soaks and the benchmarks cover. */
export const suites = ["bookworm", "trixie"] as const;

/** Debian testing changes daily, so it is used only on request. */
export const selectableSuites = [...suites, "testing"] as const;
export type Suite = (typeof selectableSuites)[number];

/**
 * What the nodes have when the lab comes up. "cluster": they form a cluster. "installed": they have the packages, and each
 * runs Debian's default one-node cluster. "bare": they have only a local source of the packages.
 */
export const stages = ["cluster", "installed", "bare"] as const;
export type Stage = (typeof stages)[number];

/** The distributions whose Postfix the nodes can imitate. */
export const variants = ["rhel"] as const;
export type Variant = (typeof variants)[number];

export const maxNodes = 9;
export const networkPrefix = 24;
export const clientName = "client";
export const clientAddress = "192.0.2.1";
export const floatingAddress = "192.0.2.25";
export const nodeInterface = "eth0";

/** The id of the user and the group nobody, as which the kernel of a virtual machine runs. */
export const kernelUser = 65534;

export interface NodePlan {
  name: string;
  address: string;
  /** The node's own network namespace. That of a virtual machine stays empty. */
  namespace: string;
  /** Set if the node is a virtual machine with a kernel of its own, and not a container. */
  isVirtual?: true;
}

export interface LabPlan {
  name: string;
  suite: Suite;
  /** Undefined stands for "cluster". */
  stage?: Exclude<Stage, "cluster">;
  variant?: Variant;
  nodes: NodePlan[];
  /** The network namespace of the bridge and of the programs under test. */
  namespace: string;
}

export interface LabOptions {
  suite?: Suite;
  name?: string;
  nodes?: number;
  stage?: Stage;
  variant?: Variant;
  /** How many of the nodes are virtual machines, from the first one on. `stage` then applies to the others. */
  virtual?: number;
}

export function isSuite(text: string): text is Suite {
  return (selectableSuites as readonly string[]).includes(text);
}

/** A lab's name ends up in paths, namespaces and cgroups: keep it plain and short. */
export function assertLabName(name: string): void {
  if (!/^[a-z][a-z0-9-]{0,29}$/.test(name)) {
    throw new Error(
      `"${name}" cannot name a lab: use up to 30 lower-case letters, digits and dashes, starting with a letter.`,
    );
  }
}

export function namespaceOf(lab: string, node?: string): string {
  return node ? `pacemaker-lab-${lab}.${node}` : `pacemaker-lab-${lab}`;
}

export const virtualAmong = (nodes: readonly NodePlan[]): NodePlan[] => nodes.filter((node) => node.isVirtual);

export const containersAmong = (nodes: readonly NodePlan[]): NodePlan[] => nodes.filter((node) => !node.isVirtual);

export function planLab(options: LabOptions = {}): LabPlan {
  const suite = options.suite ?? "bookworm";
  const name = options.name ?? suite;
  const count = options.nodes ?? 3;
  assertLabName(name);
  if (!Number.isInteger(count) || count < 1 || count > maxNodes) {
    throw new Error(`A lab has 1 to ${maxNodes} nodes, not ${count}.`);
  }
  const { stage = "cluster", virtual = 0, variant } = options;
  if (!Number.isInteger(virtual) || virtual < 0 || virtual > count) {
    throw new Error(`A lab of ${count} nodes has 0 to ${count} virtual machines, not ${virtual}.`);
  }
  if (virtual > 0 && stage === "cluster") {
    throw new Error('A lab with virtual machines needs the stage "bare" or "installed".');
  }
  if (variant && (suite !== "trixie" || stage !== "cluster")) {
    throw new Error(`The variant ${variant} needs the suite trixie and the stage "cluster".`);
  }
  const nodes = Array.from({ length: count }, (_, index): NodePlan => {
    const node = `node-${String(index + 1).padStart(2, "0")}`;
    const plan = { name: node, address: `192.0.2.${11 + index}`, namespace: namespaceOf(name, node) };
    return index < virtual ? { ...plan, isVirtual: true } : plan;
  });
  return {
    name,
    suite,
    nodes,
    namespace: namespaceOf(name),
    ...(stage !== "cluster" && { stage }),
    ...(variant && { variant }),
  };
}
