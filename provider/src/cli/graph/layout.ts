/** Computes the positions of the columns and boxes in the SVG of `graph`. All lengths are in pixels. */
import { estimateTextWidth, type Box } from "../format/svg";
import { activeNodesOf, runnablePartsOf, usableNodes } from "../../inspect/diagnosis/causes/evidence";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { isCloneOrBundle } from "../../pacemaker/model/inherited";
import { explainResources, type Answer } from "../explain/answer";
import { onlineLocationsOf } from "../../inspect/diagnosis/locations";
import { formatSummary } from "../../inspect/diagnosis/diagnostic";

export interface NodeColumn extends Pick<Box, "x" | "width"> {
  /** The name of the node. Undefined for the column of resources that run nowhere. */
  readonly node: string | undefined;
  readonly label: string;
  /** Whether the node can run resources. */
  readonly isReady: boolean;
}

/** The row of one primitive within a resource's box. */
export interface PrimitiveRow extends Box {
  readonly id: string;
  readonly label: string;
  readonly runs: boolean;
}

/** The box of a top-level primitive, a group or a clone instance on one node. */
export interface ResourceBox extends Box {
  readonly id: string;
  readonly column: number;
  /** The heading of the box. Set for a group, a clone or a bundle. */
  readonly title?: string;
  readonly lines: readonly PrimitiveRow[];
  readonly state: Answer["state"];
  /** Why the resource is not running. It is drawn below the rows. */
  readonly why?: string;
}

export interface GraphLayout {
  readonly width: number;
  readonly height: number;
  readonly columns: readonly NodeColumn[];
  readonly boxes: readonly ResourceBox[];
}

const margin = 20;
const firstBoxY = 56;
const rowHeight = 22;
const boxGap = 18;
/** The gap between two columns, which leaves room for the arrows. */
export const columnGap = 70;
/** The total horizontal padding around the text in a box. */
const padding = 24;

/** Appended to the label of a primitive that is not running. */
export const stoppedMark = "  ✗";

/** Lays out one column for each node, and stacks the boxes of the node's resources in it. */
export function computeLayout(inspection: ClusterInspection): GraphLayout {
  const { answers } = explainResources(inspection);
  const contents = answers.flatMap((answer) => boxContentsOf(inspection, answer));
  const usable = usableNodes(inspection.evidence);
  const nodes = inspection.evidence.simulated.nodes.map(({ name }) => ({
    node: name,
    isReady: usable.includes(name),
    label: usable.includes(name)
      ? name
      : `${name} (${contents.some(({ node }) => node === name) ? "not ready" : "runs nothing"})`,
  }));
  const labels = [
    ...nodes.map(({ label }) => label),
    ...contents.flatMap(({ title = "", lines }) => [
      title,
      ...lines.map(({ label, runs }) => label + (runs ? "" : stoppedMark)),
    ]),
  ];
  const widest = labels.reduce((max, label) => Math.max(max, estimateTextWidth(label)), 0);
  const width = Math.min(340, Math.max(190, widest + padding));
  const hasStoppedColumn = contents.some(({ node }) => node === undefined);
  const columns = [
    ...nodes,
    ...(hasStoppedColumn ? [{ node: undefined, label: "not running", isReady: false }] : []),
  ].map((column, index) => ({ ...column, x: margin + index * (width + columnGap), width }));
  const nextY = columns.map(() => firstBoxY);
  const units = contents.map(({ node, title, lines, ...rest }): ResourceBox => {
    const column = columns.findIndex((candidate) => candidate.node === node);
    const { x } = columns[column]!;
    const y = nextY[column]!;
    const titleHeight = title === undefined ? 0 : rowHeight;
    const inset = title === undefined ? 0 : 6;
    const footerHeight = rest.why === undefined ? 0 : rowHeight - 6;
    const height = titleHeight + lines.length * rowHeight + inset + footerHeight;
    nextY[column] = y + height + boxGap;
    return {
      ...rest,
      column,
      x,
      y,
      width,
      height,
      ...(title === undefined ? {} : { title }),
      lines: lines.map((line, index) => ({
        ...line,
        x: x + inset,
        y: y + titleHeight + index * rowHeight,
        width: width - 2 * inset,
        height: rowHeight - 2,
      })),
    };
  });
  return {
    width: 2 * margin + columns.length * (width + columnGap) - columnGap / 2,
    height: nextY.reduce((max, y) => Math.max(max, y), firstBoxY + rowHeight) + 30,
    columns,
    boxes: units,
  };
}

/** The content of a resource's box, before it has a position. */
type BoxContent = Omit<ResourceBox, keyof Box | "column" | "lines"> & {
  readonly node: string | undefined;
  readonly lines: readonly Omit<PrimitiveRow, keyof Box>[];
};

/** Returns one box for each node that runs a part of the resource, or one box without a node if it runs nowhere. */
function boxContentsOf(inspection: ClusterInspection, { id, kind, state, nodes, causes }: Answer): BoxContent[] {
  const { evidence, status, cib } = inspection;
  const parts = runnablePartsOf(evidence, id);
  // A bundle's container is drawn only on its own node. A stopped container is drawn on the bundle's first node.
  const isDrawn = (part: string, node: string | undefined): boolean => {
    if (cib.primitives.has(part) || node === undefined) return true;
    const places = onlineLocationsOf(inspection, part);
    return places.length > 0 ? places.includes(node) : node === nodes[0];
  };
  const resource = evidence.placement.objects.get(id)!;
  const promoted = isCloneOrBundle(resource) ? activeNodesOf(evidence, id, "Promoted") : [];
  const contentOn = (node: string | undefined): BoxContent => ({
    id,
    node,
    state,
    ...(kind === "primitive" ? {} : { title: id }),
    ...(causes[0] ? { why: formatSummary(causes[0], id) } : {}),
    lines: parts
      .filter((part) => isDrawn(part, node))
      .map((part) => {
        const { options = {} } = cib.primitives.get(part) ?? {};
        const notes = [
          ...(options.ip === undefined ? [] : [options.ip]),
          ...(node !== undefined && promoted.includes(node) ? ["promoted"] : []),
        ];
        return {
          id: part,
          label: [part, ...notes].join("  "),
          runs:
            node !== undefined &&
            onlineLocationsOf(inspection, part).includes(node) &&
            !status.resources.get(part)?.failed,
        };
      }),
  });
  return nodes.length > 0 ? nodes.map(contentOn) : [contentOn(undefined)];
}
