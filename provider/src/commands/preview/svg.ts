/** The report as a picture: nodes as columns, resources as rows, before and after. */
import { box, label, picture, text, widthOf } from "../format/svg";
import { summaryOf, type Report } from "./report";

const rowHeight = 22;
const top = 64;
const gap = 40;
/** Beside a name. */
const padding = 20;

const colours = {
  stays: "#c9d6c2",
  restarts: "#d9a441",
  gone: "#e9b4ab",
  come: "#9cc48a",
} as const;

/** Of a column with these names: longer ones than the widest are shortened. */
function widthFor(names: readonly string[], least: number): number {
  const widest = Math.max(0, ...names.map((name) => widthOf(name)));
  return Math.ceil(Math.min(340, Math.max(least, widest + padding)));
}

export function asPicture(report: Report): string {
  const { nodes, before, after, effects } = report;
  const ids = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  const labelWidth = widthFor(ids, 190);
  const nodeWidth = widthFor(nodes, 110);
  const half = nodes.length * nodeWidth;
  const width = labelWidth + 2 * half + gap + 20;
  const height = top + ids.length * rowHeight + 20;
  const halves = [
    { left: labelWidth, title: "before", places: before },
    { left: labelWidth + half + gap, title: "after", places: after },
  ];
  const rows = ids.flatMap((id, row) => {
    const y = top + row * rowHeight;
    const mine = effects.filter(({ resource }) => resource === id);
    const title = mine.map(({ words }) => words).join("; ") || "stays as it is";
    const restarts = mine.some(({ what }) => what === "restarts");
    return [
      label(labelWidth - 10, y + 15, id, labelWidth - padding, "end"),
      ...halves.flatMap(({ left, places }, at) =>
        (places[id] ?? []).map((node) => {
          const other = (at === 0 ? after : before)[id] ?? [];
          const colour = other.includes(node)
            ? restarts
              ? colours.restarts
              : colours.stays
            : at === 0
              ? colours.gone
              : colours.come;
          const x = left + nodes.indexOf(node) * nodeWidth + 4;
          return box(
            { x, y: y + 2, width: nodeWidth - 8, height: rowHeight - 4 },
            colour,
            `${id}: ${title}`,
            { rx: 3 },
          );
        }),
      ),
    ];
  });
  return picture(width, height, [
    text(10, 20, summaryOf(report), "start"),
    ...halves.flatMap(({ left, title }) => [
      text(left + half / 2, 40, title),
      ...nodes.map((node, at) =>
        label(
          left + at * nodeWidth + nodeWidth / 2,
          56,
          node,
          nodeWidth - padding,
        ),
      ),
    ]),
    ...rows,
  ]);
}
