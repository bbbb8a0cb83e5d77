/** Draws a drill as an SVG timeline: when the client was served, and the phases of the failover. */
import { svgRect, svgDocument, truncateToWidth, svgText } from "../format/svg";
import { findServedIntervals, type ClientProbe } from "./outage";
import {
  describeFailover,
  downHeading,
  formatSeconds,
  outageDurationMs,
  totalOutageMs,
  type DrillReport,
} from "./report";

const width = 900;
const leftMargin = 90;
const rightMargin = 20;

const phaseColours: Readonly<Record<string, string>> = {
  detect: "#8c6d1f",
  stop: "#a6402f",
  address: "#3b6ea5",
  start: "#5b7f3a",
  banner: "#6b5b95",
};

/**
 * Returns the SVG timeline of a drill, from one second before the fault or outage to one second after the last outage.
 *
 * @param probes All connection attempts of the client during the drill.
 */
export function formatDrillSvg(report: DrillReport, probes: readonly ClientProbe[]): string {
  const { fault, outage, gaps, phases } = report;
  const shown = [...gaps, ...(outage ? [outage] : [])];
  const begin = Math.min(fault, ...shown.map(({ from }) => from)) - 1000;
  const end = Math.max(fault, ...shown.map(({ to }) => to), ...phases.map((phase) => phase.to * 1000)) + 1000;
  const timeToX = (timeMs: number): number =>
    leftMargin +
    ((Math.min(Math.max(timeMs, begin), end) - begin) / (end - begin)) * (width - leftMargin - rightMargin);
  const bar = (fromMs: number, toMs: number, y: number, fill: string, title: string) =>
    svgRect({ x: timeToX(fromMs), y, width: Math.max(1, timeToX(toMs) - timeToX(fromMs)), height: 24 }, fill, title);
  const tickSeconds = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 60, 120, 300, 600, 1800, 3600].find(
    (candidate) => (end - begin) / 1000 / candidate <= 12,
  )!;
  const ticks: string[] = [];
  for (
    let second = Math.ceil((begin - fault) / 1000 / tickSeconds) * tickSeconds;
    fault + second * 1000 <= end;
    second += tickSeconds
  ) {
    const tickX = timeToX(fault + second * 1000);
    ticks.push(
      `<line x1="${tickX.toFixed(1)}" y1="44" x2="${tickX.toFixed(1)}" y2="132" stroke="#ddd"/>`,
      svgText(tickX, 148, `${Number(second.toFixed(1))} s`),
    );
  }
  // Gaps up to this length are drawn as served. Keep it below the reported outage, so that a short outage stays
  // visible.
  const maxGapMs = Math.min(250, Math.max(50, (outageDurationMs(outage) || 250) - 1));
  const served = findServedIntervals(probes, maxGapMs).filter((interval) => interval.to > begin && interval.from < end);
  return svgDocument(width, 160, [
    svgText(leftMargin, 16, titleOf(report), "start"),
    ...ticks,
    svgText(leftMargin - 10, 69, "client", "end"),
    bar(begin, end, 52, "#e9b4ab", "not served"),
    ...served.map((interval) => bar(interval.from, interval.to, 52, "#9cc48a", "served")),
    ...gaps.map((gap) => bar(gap.from, gap.to, 52, "#e9b4ab", `no answer: ${formatSeconds(outageDurationMs(gap))}`)),
    svgText(leftMargin - 10, 109, "cluster", "end"),
    ...phases.flatMap(({ name, from: fromSeconds, to: toSeconds }) => {
      const title = `${name}: ${(toSeconds - fromSeconds).toFixed(2)} s`;
      const middle = (timeToX(fromSeconds * 1000) + timeToX(toSeconds * 1000)) / 2;
      const fitsLabel = timeToX(toSeconds * 1000) - timeToX(fromSeconds * 1000) > 45;
      return [
        bar(fromSeconds * 1000, toSeconds * 1000, 92, phaseColours[name] ?? "#888", title),
        ...(fitsLabel ? [svgText(middle, 108, name, "middle", { fill: "white" })] : []),
      ];
    }),
    `<line x1="${timeToX(fault).toFixed(1)}" y1="36" x2="${timeToX(fault).toFixed(1)}" y2="132" stroke="#a6402f" stroke-width="2"/>`,
    svgText(timeToX(fault), 34, report.kind),
  ]);
}

function titleOf(report: DrillReport): string {
  const { kind, target, gaps, outage, downAtEnd } = report;
  const subject = `${downAtEnd === undefined ? "" : `${downHeading(report)}. `}${kind}: ${target} ${describeFailover(report)}`;
  const [durationMs, count, reservedWidth] =
    gaps.length > 1 ? [totalOutageMs(gaps), ` in ${gaps.length} gaps`, 290] : [outageDurationMs(outage), "", 200];
  return `${truncateToWidth(subject, width - leftMargin - reservedWidth)}, ${formatSeconds(durationMs)} without an answer${count}`;
}
