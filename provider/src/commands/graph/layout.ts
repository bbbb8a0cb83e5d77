/** Where everything stands in the picture of a cluster. */
import { widthOf, type Box } from "../format/svg";
import { nodesOf, partsOf, usableNodes } from "../../diagnosis/causes/evidence";
import type { Situation } from "../../diagnosis/inspectCluster";
import { isClone } from "../../model/inherited";
import { answersTo, type Answer } from "../explain/answer";
import { placesOf } from "../../diagnosis/locations";
import { formatSummary } from "../../diagnosis/diagnostic";

export interface Column extends Pick<Box, "x" | "width"> {
  /** The node's; undefined: what runs nowhere stands there. */
  readonly node: string | undefined;
  readonly label: string;
  /** Whether the node may run something. */
  readonly isReady: boolean;
}

/** A line in a box: a primitive. */
export interface Line extends Box {
  readonly id: string;
  readonly label: string;
  readonly runs: boolean;
}

/** A resource that stands by itself, a group or an instance of a clone: its frame, and what is in it. */
export interface Unit extends Box {
  readonly id: string;
  readonly column: number;
  /** Of a group or a clone. */
  readonly title?: string;
  readonly lines: readonly Line[];
  readonly state: Answer["state"];
  /** Why it does not run: below what is in it. */
  readonly why?: string;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly columns: readonly Column[];
  readonly units: readonly Unit[];
}

const margin = 20;
const top = 56;
const rowHeight = 22;
const between = 18;
/** Between two columns: the arrows need it. */
export const gutter = 70;
/** Beside the words in a box. */
const padding = 24;

/** Behind what does not run. */
export const stoppedMark = "  ✗";

export function layoutOf(situation: Situation): Layout {
  const { answers } = answersTo(situation);
  const pieces = answers.flatMap((answer) => piecesOf(situation, answer));
  const usable = usableNodes(situation.evidence);
  const nodes = situation.evidence.simulated.nodes.map(({ name }) => ({
    ...{ node: name, isReady: usable.includes(name) },
    label: usable.includes(name)
      ? name
      : `${name} (${pieces.some(({ node }) => node === name) ? "not ready" : "runs nothing"})`,
  }));
  const labels = [
    ...nodes.map(({ label }) => label),
    ...pieces.flatMap(({ title = "", lines }) => [
      title,
      ...lines.map(({ label, runs }) => label + (runs ? "" : stoppedMark)),
    ]),
  ];
  const widest = labels.reduce(
    (most, label) => Math.max(most, widthOf(label)),
    0,
  );
  const width = Math.min(340, Math.max(190, widest + padding));
  const isNowhere = pieces.some(({ node }) => node === undefined);
  const columns = [
    ...nodes,
    ...(isNowhere
      ? [{ node: undefined, label: "runs nowhere", isReady: false }]
      : []),
  ].map((column, at) => ({
    ...column,
    x: margin + at * (width + gutter),
    width,
  }));
  const filled = columns.map(() => top);
  const units = pieces.map(({ node, title, lines, ...rest }): Unit => {
    const column = columns.findIndex((one) => one.node === node);
    const { x } = columns[column]!;
    const y = filled[column]!;
    const head = title === undefined ? 0 : rowHeight;
    const inset = title === undefined ? 0 : 6;
    const foot = rest.why === undefined ? 0 : rowHeight - 6;
    const height = head + lines.length * rowHeight + inset + foot;
    filled[column] = y + height + between;
    return {
      ...rest,
      ...{ column, x, y, width, height },
      ...(title === undefined ? {} : { title }),
      lines: lines.map((line, at) => ({
        ...line,
        x: x + inset,
        y: y + head + at * rowHeight,
        width: width - 2 * inset,
        height: rowHeight - 2,
      })),
    };
  });
  return {
    width: 2 * margin + columns.length * (width + gutter) - gutter / 2,
    height: filled.reduce((most, y) => Math.max(most, y), top + rowHeight) + 30,
    columns,
    units,
  };
}

type Piece = Omit<Unit, keyof Box | "column" | "lines"> & {
  readonly node: string | undefined;
  readonly lines: readonly Omit<Line, keyof Box>[];
};

/** One for each node where any of it runs; one that runs nowhere where none does. */
function piecesOf(
  situation: Situation,
  { id, kind, state, nodes, causes }: Answer,
): Piece[] {
  const { evidence, status, cib } = situation;
  const parts = partsOf(evidence, id);
  // Each container of a bundle runs once; one that runs nowhere is drawn with the first of the others.
  const isDrawn = (one: string, node: string | undefined): boolean => {
    if (cib.primitives.has(one) || node === undefined) return true;
    const places = placesOf(situation, one);
    return places.length > 0 ? places.includes(node) : node === nodes[0];
  };
  const found = evidence.placement.objects.get(id)!;
  const promoted = isClone(found) ? nodesOf(evidence, id, "Promoted") : [];
  const piece = (node: string | undefined): Piece => ({
    ...{ id, node, state },
    ...(kind === "primitive" ? {} : { title: id }),
    ...(causes[0] ? { why: formatSummary(causes[0], id) } : {}),
    lines: parts
      .filter((one) => isDrawn(one, node))
      .map((one) => {
        const { options = {} } = cib.primitives.get(one) ?? {};
        const about = [
          ...(options.ip === undefined ? [] : [options.ip]),
          ...(node !== undefined && promoted.includes(node)
            ? ["promoted"]
            : []),
        ];
        return {
          id: one,
          label: [one, ...about].join("  "),
          runs:
            node !== undefined &&
            placesOf(situation, one).includes(node) &&
            !status.resources.get(one)?.failed,
        };
      }),
  });
  return nodes.length > 0 ? nodes.map(piece) : [piece(undefined)];
}
