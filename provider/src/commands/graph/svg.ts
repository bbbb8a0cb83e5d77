/** The cluster as a picture: nodes as columns, what runs there in them, and what binds it as arrows. */
import { box, picture, shortened, text, type Box } from "../format/svg";
import { colocations, orders } from "../../diagnosis/causes/dependencies";
import type { Situation } from "../../diagnosis/inspectCluster";
import { indexById, type Lookup } from "../../model/lookup";
import { resolve } from "../../model/placement";
import { escapeXml } from "../../model/xml";
import {
  gutter,
  layoutOf,
  stoppedMark,
  type Layout,
  type Unit,
} from "./layout";
import { atTime } from "../format/time";

const colours = {
  runs: "#9cc48a",
  stopped: "#e9b4ab",
  frame: "#eef3ea",
  stoppedFrame: "#fbeeeb",
  edge: "#5b7f3a",
  stoppedEdge: "#a6402f",
} as const;

const arrows = {
  order: { colour: "#3b6ea5", words: "starts first, then" },
  with: { colour: "#6b5b95", words: "runs only where" },
  apart: { colour: "#a6402f", words: "never runs where" },
} as const;

interface Arrow {
  readonly kind: keyof typeof arrows;
  /** The constraint's id. */
  readonly constraint: string;
  readonly from: string;
  readonly to: string;
}

export function graphOf(situation: Situation): string {
  const layout = layoutOf(situation);
  const { status, evidence } = situation;
  const drawn = arrowsOf(situation);
  const boxes = indexBoxes(layout);
  const kinds = Object.keys(arrows) as (keyof typeof arrows)[];
  const used = kinds.filter((kind) => drawn.some((one) => one.kind === kind));
  const width = Math.max(layout.width, 20 + used.length * legendWidth);
  return picture(width, layout.height, [
    `<defs>${kinds.map(head).join("")}</defs>`,
    text(
      20,
      20,
      `${atTime(evidence.now, evidence.now)}${status.quorate ? "" : "  NO QUORUM"}`,
      "start",
    ),
    ...layout.columns.flatMap(({ x, width, label, isReady, node }) => [
      box(
        { x: x - 8, y: 30, width: width + 16, height: layout.height - 60 },
        "none",
        node ?? label,
        {
          stroke: isReady ? "#bbb" : colours.stoppedEdge,
          ...(isReady ? {} : { "stroke-dasharray": "5 4" }),
          rx: 6,
        },
      ),
      text(x + width / 2, 47, shortened(label, width), "middle", {
        "font-weight": "bold",
      }),
    ]),
    ...layout.units.flatMap(unit),
    ...drawn.flatMap((arrow, at) => line(boxes, arrow, at)),
    ...used.flatMap((kind, at) =>
      legend(kind, 20 + at * legendWidth, layout.height - 12),
    ),
  ]);
}

function unit({ title, lines, state, why, ...frame }: Unit): string[] {
  const isUp = state === "runs";
  const words = `${frame.id}: ${why ?? state}`;
  return [
    ...(title === undefined
      ? []
      : [
          box(frame, isUp ? colours.frame : colours.stoppedFrame, words, {
            stroke: isUp ? colours.edge : colours.stoppedEdge,
            rx: 4,
          }),
          text(
            frame.x + 8,
            frame.y + 15,
            shortened(title, frame.width - 16),
            "start",
            { "font-style": "italic" },
          ),
        ]),
    ...lines.flatMap((one) => [
      box(
        one,
        one.runs ? colours.runs : colours.stopped,
        one.runs ? `${one.id} runs` : words,
        {
          rx: 3,
          ...(one.runs
            ? {}
            : { stroke: colours.stoppedEdge, "stroke-dasharray": "3 3" }),
        },
      ),
      text(
        one.x + 8,
        one.y + 14,
        one.runs
          ? shortened(one.label, one.width - 12)
          : shortened(one.label, one.width - 32) + stoppedMark,
        "start",
      ),
    ]),
    ...(why === undefined
      ? []
      : [
          text(
            frame.x + 8,
            frame.y + frame.height - 5,
            shortened(why, frame.width - 12, 10),
            "start",
            { "font-size": 10, fill: colours.stoppedEdge },
          ),
        ]),
  ];
}

function arrowsOf({ evidence: { placement } }: Situation): Arrow[] {
  const each = (
    kind: Arrow["kind"],
    constraint: string,
    from: string,
    to: string,
  ): Arrow[] =>
    resolve(placement, from).flatMap((one) =>
      resolve(placement, to).map((other) => ({
        ...{ kind, constraint, from: one, to: other },
      })),
    );
  return [
    ...orders(placement).flatMap(({ id, first, then }) =>
      each("order", id, first, then),
    ),
    ...colocations(placement).flatMap(({ id, dependent, primary, score }) =>
      each(score < 0 ? "apart" : "with", id, dependent, primary),
    ),
  ];
}

type PlacedBox = Box & { readonly id: string; readonly column: number };

/** Finds the boxes that an id has: its line, its frame, or one in each column where a clone runs. */
function indexBoxes({ units }: Layout): Lookup<PlacedBox> {
  return indexById(
    units.flatMap((one): PlacedBox[] => [
      one,
      ...one.lines
        .filter((line) => line.id !== one.id)
        .map((line) => ({ ...line, column: one.column })),
    ]),
  );
}

/** From side to side; within a column, around what lies between. Each is bent a little more than the one before. */
function line(boxes: Lookup<PlacedBox>, arrow: Arrow, at: number): string[] {
  const starts = boxes([arrow.from]);
  const ends = boxes([arrow.to]);
  const pairs = starts.flatMap((start) => ends.map((end) => ({ start, end })));
  const [nearest] = pairs.sort(
    (one, other) =>
      distance(one.start, one.end) - distance(other.start, other.end),
  );
  if (!nearest) return [];
  const { start, end } = nearest;
  const shift = (at % 4) * 5 - 7;
  const y = (one: Box): number => one.y + Math.min(one.height / 2, 11) + shift;
  const isLeft = end.column < start.column;
  const side = (one: Box, left: boolean): number =>
    left ? one.x : one.x + one.width;
  const from = side(start, isLeft);
  const to = side(end, !isLeft && end.column !== start.column);
  const bend = gutter * (0.5 + (at % 4) * 0.12);
  const out = from + (isLeft ? -bend : bend);
  const back =
    end.column === start.column ? to + bend : to + (isLeft ? bend : -bend);
  const { colour, words } = arrows[arrow.kind];
  const dashes = arrow.kind === "order" ? "" : ` stroke-dasharray="5 3"`;
  return [
    `<path d="M${from} ${y(start)} C${out} ${y(start)} ${back} ${y(end)} ${to} ${y(end)}" fill="none" stroke="${colour}" ` +
      `stroke-width="1.5"${dashes} marker-end="url(#${arrow.kind})">` +
      `<title>${escapeXml(`${arrow.constraint}: ${arrow.from} ${words} ${arrow.to}`)}</title></path>`,
  ];
}

const distance = (one: { column: number }, other: { column: number }): number =>
  Math.abs(one.column - other.column);

function head(kind: keyof typeof arrows): string {
  return (
    `<marker id="${kind}" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto">` +
    `<path d="M0 0 L8 4 L0 8 z" fill="${arrows[kind].colour}"/></marker>`
  );
}

/** Of one arrow's words. */
const legendWidth = 190;

function legend(kind: keyof typeof arrows, x: number, y: number): string[] {
  const { colour, words } = arrows[kind];
  const dashes = kind === "order" ? "" : ` stroke-dasharray="5 3"`;
  return [
    `<line x1="${x}" y1="${y - 4}" x2="${x + 34}" y2="${y - 4}" stroke="${colour}" stroke-width="1.5"${dashes} marker-end="url(#${kind})"/>`,
    text(x + 42, y, words, "start"),
  ];
}
