/**
 * Decides where a resource serves while a node waits to be fenced. Pacemaker lists what that unclean node last ran, also
 * after a resource with `requires=quorum` has started elsewhere. pacemaker/serving.py has the same rule for the agents.
 */
import { child, children, descendants, type XmlElement } from "./xml";

/** A `<resource>` element, which is a primitive or one instance of a clone. */
export interface ServingResource {
  readonly attributes: XmlElement["attributes"];
  readonly nodes: readonly string[];
  /** The unclean nodes on which Pacemaker lists it beside `nodes`. */
  readonly takenFrom: readonly string[];
  readonly failed: boolean;
}

/**
 * Returns the resources without their unclean nodes, and without the clone instances on these nodes. A resource that has
 * its role only on unclean nodes is returned as it is listed.
 *
 * @param status the root of the output of crm_mon, or a status in the output of crm_simulate
 */
export function servingResourcesIn(status: XmlElement | undefined): ServingResource[] {
  const unclean = children(child(status, "nodes"), "node")
    .filter(({ attributes }) => attributes.unclean === "true")
    .map(nameOf);
  const isClean = (node: string): boolean => !unclean.includes(node);
  const section = child(status, "resources");
  const elements = section ? [...descendants(section)].filter(({ name }) => name === "resource") : [];
  const served = new Set(elements.filter((one) => nodesOf(one).some(isClean)).map(roleKeyOf));
  const failures = children(child(status, "failures"), "failure").map(({ attributes }) => attributes);
  return elements.flatMap((element): ServingResource | [] => {
    const { attributes } = element;
    const listed = nodesOf(element);
    const failed = attributes.failed === "true";
    if (listed.every(isClean) || !served.has(roleKeyOf(element)))
      return { attributes, nodes: listed, takenFrom: [], failed };
    const nodes = listed.filter(isClean);
    if (nodes.length === 0) return [];
    // Pacemaker has one flag for all nodes, and a failed stop may be why the other node is unclean.
    const hasFailedHere = failures.some(
      ({ op_key: key, task, node = "" }) => nodes.includes(node) && key?.startsWith(`${attributes.id}_${task}_`),
    );
    return { attributes, nodes, takenFrom: listed.filter((node) => !isClean(node)), failed: failed && hasFailedHere };
  });
}

const nameOf = ({ attributes }: XmlElement): string => attributes.name ?? "";
const nodesOf = (resource: XmlElement): string[] => children(resource, "node").map(nameOf);
const roleKeyOf = ({ attributes }: XmlElement): string => `${attributes.id} ${attributes.role}`;
