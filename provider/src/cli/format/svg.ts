/** Builds the SVG elements that the CLI's pictures share, as strings. */
import { escapeXml } from "../../common/escapeXml";

type Anchor = "start" | "middle" | "end";

/** Additional attributes of an element, by name. */
type Attributes = Readonly<Record<string, string | number>>;

/** Returns a `<text>` element. The content is escaped. */
export function svgText(
  x: number,
  y: number,
  content: string,
  anchor: Anchor = "middle",
  attributes: Attributes = {},
): string {
  return `<text x="${round(x)}" y="${round(y)}" text-anchor="${anchor}"${formatAttributes(attributes)}>${escapeXml(content)}</text>`;
}

/** Returns a `<text>` element with a name that is truncated to `maxWidth` pixels. Its tooltip shows the full name. */
export function svgLabel(x: number, y: number, name: string, maxWidth: number, anchor: Anchor = "middle"): string {
  return (
    `<text x="${round(x)}" y="${round(y)}" text-anchor="${anchor}"><title>${escapeXml(name)}</title>` +
    `${escapeXml(truncateToWidth(name, maxWidth))}</text>`
  );
}

/** The average width of a character in pixels, by font size. */
const characterWidths = { 12: 7.2, 10: 5.7 } as const;
type FontSize = keyof typeof characterWidths;

/** Estimates the rendered width of a text in pixels. Capitals and other wide characters count a quarter more. */
export function estimateTextWidth(content: string, size: FontSize = 12): number {
  const wideCount = content.match(/[A-Zmw@%]/g)?.length ?? 0;
  return (content.length + wideCount / 4) * characterWidths[size];
}

/** Truncates a text with an ellipsis, so that it fits into `maxWidth` pixels. */
export function truncateToWidth(content: string, maxWidth: number, size: FontSize = 12): string {
  const width = estimateTextWidth(content, size);
  if (width <= maxWidth) return content;
  const fitting = Math.floor((content.length * maxWidth) / width);
  return `${content.slice(0, Math.max(1, fitting - 1))}…`;
}

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** Returns a `<rect>` element with a tooltip. */
export function svgRect(
  { x, y, width, height }: Box,
  fill: string,
  tooltip: string,
  attributes: Attributes = {},
): string {
  return (
    `<rect x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}" fill="${fill}"${formatAttributes(attributes)}>` +
    `<title>${escapeXml(tooltip)}</title></rect>`
  );
}

/** Returns a complete SVG document with a white background. */
export function svgDocument(width: number, height: number, elements: readonly string[]): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12">`,
    `<rect width="${width}" height="${height}" fill="white"/>`,
    ...elements,
    `</svg>\n`,
  ].join("\n");
}

const round = (value: number): number => Number(value.toFixed(1));

function formatAttributes(attributes: Attributes): string {
  return Object.entries(attributes)
    .map(([name, value]) => ` ${name}="${escapeXml(String(value))}"`)
    .join("");
}
