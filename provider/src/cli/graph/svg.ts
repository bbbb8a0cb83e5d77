/** Draws a cluster as SVG: nodes as columns, resources as boxes in them, and constraints as arrows. */
import { svgRect, svgDocument, truncateToWidth, svgText, type Box } from "../format/svg";
import { listColocations, listMandatoryOrders } from "../../inspect/diagnosis/causes/dependencies";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { indexById, type Lookup } from "../../pacemaker/model/lookup";
import { resolveResourceIds } from "../../pacemaker/model/placement";
import { escapeXml } from "../../common/escapeXml";
import { columnGap, computeLayout, stoppedMark, type GraphLayout, type ResourceBox } from "./layout";
import { formatTimestamp } from "../format/time";

const colours = {
  runs: "#9cc48a",
  stopped: "#e9b4ab",
  frame: "#eef3ea",
  stoppedFrame: "#fbeeeb",
  edge: "#5b7f3a",
  stoppedEdge: "#a6402f",
} as const;

const arrowStyles = {
  order: { colour: "#3b6ea5", caption: "starts first, then" },
  with: { colour: "#6b5b95", caption: "runs only where" },
  apart: { colour: "#a6402f", caption: "never runs where" },
} as const;

interface Arrow {
  readonly kind: keyof typeof arrowStyles;
  /** The ID of the constraint. */
  readonly constraint: string;
  readonly from: string;
  readonly to: string;
}

/** Returns the SVG document of `graph`. */
export function renderClusterGraph(inspection: ClusterInspection): string {
  const layout = computeLayout(inspection);
  const { status, evidence } = inspection;
  const arrows = constraintArrows(inspection);
  const boxes = indexBoxes(layout);
  const kinds = Object.keys(arrowStyles) as (keyof typeof arrowStyles)[];
  const usedKinds = kinds.filter((kind) => arrows.some((arrow) => arrow.kind === kind));
  const width = Math.max(layout.width, 20 + usedKinds.length * legendWidth);
  return svgDocument(width, layout.height, [
    `<defs>${kinds.map(arrowheadMarker).join("")}</defs>`,
    svgText(20, 20, `${formatTimestamp(evidence.now, evidence.now)}${status.quorate ? "" : "  NO QUORUM"}`, "start"),
    ...layout.columns.flatMap(({ x, width, label, isReady, node }) => [
      svgRect({ x: x - 8, y: 30, width: width + 16, height: layout.height - 60 }, "none", node ?? label, {
        stroke: isReady ? "#bbb" : colours.stoppedEdge,
        ...(isReady ? {} : { "stroke-dasharray": "5 4" }),
        rx: 6,
      }),
      svgText(x + width / 2, 47, truncateToWidth(label, width), "middle", { "font-weight": "bold" }),
    ]),
    ...layout.boxes.flatMap(drawResourceBox),
    ...arrows.flatMap((arrow, index) => drawArrow(boxes, arrow, index)),
    ...usedKinds.flatMap((kind, index) => drawLegendEntry(kind, 20 + index * legendWidth, layout.height - 12)),
  ]);
}

/** Draws the box of a resource: its frame and title, a row for each primitive, and the cause if it is not running. */
function drawResourceBox({ title, lines, state, why, ...frame }: ResourceBox): string[] {
  const isUp = state === "runs";
  const tooltip = `${frame.id}: ${why ?? state}`;
  return [
    ...(title === undefined
      ? []
      : [
          svgRect(frame, isUp ? colours.frame : colours.stoppedFrame, tooltip, {
            stroke: isUp ? colours.edge : colours.stoppedEdge,
            rx: 4,
          }),
          svgText(frame.x + 8, frame.y + 15, truncateToWidth(title, frame.width - 16), "start", {
            "font-style": "italic",
          }),
        ]),
    ...lines.flatMap((row) => [
      svgRect(row, row.runs ? colours.runs : colours.stopped, row.runs ? `${row.id} runs` : tooltip, {
        rx: 3,
        ...(row.runs ? {} : { stroke: colours.stoppedEdge, "stroke-dasharray": "3 3" }),
      }),
      svgText(
        row.x + 8,
        row.y + 14,
        row.runs
          ? truncateToWidth(row.label, row.width - 12)
          : truncateToWidth(row.label, row.width - 32) + stoppedMark,
        "start",
      ),
    ]),
    ...(why === undefined
      ? []
      : [
          svgText(frame.x + 8, frame.y + frame.height - 5, truncateToWidth(why, frame.width - 12, 10), "start", {
            "font-size": 10,
            fill: colours.stoppedEdge,
          }),
        ]),
  ];
}

/**
 * Returns an arrow for each pair of resources in a mandatory order or a colocation, with tags and templates resolved.
 */
function constraintArrows({ evidence: { placement } }: ClusterInspection): Arrow[] {
  const expandPairs = (kind: Arrow["kind"], constraint: string, from: string, to: string): Arrow[] =>
    resolveResourceIds(placement, from).flatMap((fromId) =>
      resolveResourceIds(placement, to).map((toId) => ({ kind, constraint, from: fromId, to: toId })),
    );
  return [
    ...listMandatoryOrders(placement).flatMap(({ id, first, then }) => expandPairs("order", id, first, then)),
    ...listColocations(placement).flatMap(({ id, dependent, primary, score }) =>
      expandPairs(score < 0 ? "apart" : "with", id, dependent, primary),
    ),
  ];
}

type PlacedBox = Box & { readonly id: string; readonly column: number };

/** Indexes the boxes and rows by resource ID. A clone has one box in each column in which it runs. */
function indexBoxes({ boxes: units }: GraphLayout): Lookup<PlacedBox> {
  return indexById(
    units.flatMap((resourceBox): PlacedBox[] => [
      resourceBox,
      ...resourceBox.lines
        .filter((line) => line.id !== resourceBox.id)
        .map((line) => ({ ...line, column: resourceBox.column })),
    ]),
  );
}

/**
 * Draws an arrow between the two closest boxes of its resources, from side to side. Within one column, the arrow curves
 * out to the right, around the boxes in between.
 *
 * @param index The position among all arrows. It varies the offset and the curve, so that arrows do not overlap.
 */
function drawArrow(boxes: Lookup<PlacedBox>, arrow: Arrow, index: number): string[] {
  const starts = boxes([arrow.from]);
  const ends = boxes([arrow.to]);
  const pairs = starts.flatMap((start) => ends.map((end) => ({ start, end })));
  const [nearest] = pairs.sort((a, b) => columnDistance(a.start, a.end) - columnDistance(b.start, b.end));
  if (!nearest) return [];
  const { start, end } = nearest;
  const shift = (index % 4) * 5 - 7;
  const anchorY = (target: Box): number => target.y + Math.min(target.height / 2, 11) + shift;
  const isLeft = end.column < start.column;
  const sideX = (target: Box, left: boolean): number => (left ? target.x : target.x + target.width);
  const from = sideX(start, isLeft);
  const to = sideX(end, !isLeft && end.column !== start.column);
  const bend = columnGap * (0.5 + (index % 4) * 0.12);
  const startControlX = from + (isLeft ? -bend : bend);
  const endControlX = end.column === start.column ? to + bend : to + (isLeft ? bend : -bend);
  const { colour, caption } = arrowStyles[arrow.kind];
  const dashes = arrow.kind === "order" ? "" : ` stroke-dasharray="5 3"`;
  return [
    `<path d="M${from} ${anchorY(start)} C${startControlX} ${anchorY(start)} ${endControlX} ${anchorY(end)} ${to} ${anchorY(end)}" fill="none" stroke="${colour}" ` +
      `stroke-width="1.5"${dashes} marker-end="url(#${arrow.kind})">` +
      `<title>${escapeXml(`${arrow.constraint}: ${arrow.from} ${caption} ${arrow.to}`)}</title></path>`,
  ];
}

const columnDistance = (a: { column: number }, b: { column: number }): number => Math.abs(a.column - b.column);

/** Returns the SVG marker for the head of an arrow. */
function arrowheadMarker(kind: keyof typeof arrowStyles): string {
  return (
    `<marker id="${kind}" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto">` +
    `<path d="M0 0 L8 4 L0 8 z" fill="${arrowStyles[kind].colour}"/></marker>`
  );
}

/** The width of one legend entry, in pixels. */
const legendWidth = 190;

function drawLegendEntry(kind: keyof typeof arrowStyles, x: number, y: number): string[] {
  const { colour, caption } = arrowStyles[kind];
  const dashes = kind === "order" ? "" : ` stroke-dasharray="5 3"`;
  return [
    `<line x1="${x}" y1="${y - 4}" x2="${x + 34}" y2="${y - 4}" stroke="${colour}" stroke-width="1.5"${dashes} marker-end="url(#${kind})"/>`,
    svgText(x + 42, y, caption, "start"),
  ];
}
