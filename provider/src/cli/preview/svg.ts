/** Draws the preview report as an SVG grid of resources (rows) and nodes (columns), before and after the changes. */
import { svgRect, svgLabel, svgDocument, svgText, estimateTextWidth } from "../format/svg";
import { summarizeReport, type DryRunReport } from "./report";

const rowHeight = 22;
const headerHeight = 64;
const panelGap = 40;
/** The horizontal space around a name in its column, in pixels. */
const padding = 20;

const colours = { stays: "#c9d6c2", restarts: "#d9a441", gone: "#e9b4ab", come: "#9cc48a" } as const;

/** Returns the width of a column that fits these names, up to 340 pixels. Longer names are shortened when drawn. */
function columnWidth(names: readonly string[], minWidth: number): number {
  const widest = Math.max(0, ...names.map((name) => estimateTextWidth(name)));
  return Math.ceil(Math.min(340, Math.max(minWidth, widest + padding)));
}

export function formatPreviewSvg(report: DryRunReport): string {
  const { nodes, before, after, effects } = report;
  const ids = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  const labelWidth = columnWidth(ids, 190);
  const nodeWidth = columnWidth(nodes, 110);
  const panelWidth = nodes.length * nodeWidth;
  const width = labelWidth + 2 * panelWidth + panelGap + 20;
  const height = headerHeight + ids.length * rowHeight + 20;
  const panels = [
    { left: labelWidth, title: "before", places: before },
    { left: labelWidth + panelWidth + panelGap, title: "after", places: after },
  ];
  const rows = ids.flatMap((id, row) => {
    const y = headerHeight + row * rowHeight;
    const resourceEffects = effects.filter(({ resource }) => resource === id);
    const title = resourceEffects.map(({ words }) => words).join("; ") || "not affected";
    const restarts = resourceEffects.some(({ what }) => what === "restarts");
    return [
      svgLabel(labelWidth - 10, y + 15, id, labelWidth - padding, "end"),
      ...panels.flatMap(({ left, places }, panelIndex) =>
        (places[id] ?? []).map((node) => {
          const nodesInOtherPanel = (panelIndex === 0 ? after : before)[id] ?? [];
          const colour = nodesInOtherPanel.includes(node)
            ? restarts
              ? colours.restarts
              : colours.stays
            : panelIndex === 0
              ? colours.gone
              : colours.come;
          const x = left + nodes.indexOf(node) * nodeWidth + 4;
          return svgRect({ x, y: y + 2, width: nodeWidth - 8, height: rowHeight - 4 }, colour, `${id}: ${title}`, {
            rx: 3,
          });
        }),
      ),
    ];
  });
  return svgDocument(width, height, [
    svgText(10, 20, summarizeReport(report), "start"),
    ...panels.flatMap(({ left, title }) => [
      svgText(left + panelWidth / 2, 40, title),
      ...nodes.map((node, nodeIndex) =>
        svgLabel(left + nodeIndex * nodeWidth + nodeWidth / 2, 56, node, nodeWidth - padding),
      ),
    ]),
    ...rows,
  ]);
}
