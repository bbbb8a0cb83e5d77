/** What our pictures have in common: SVG as text. */
import { escapeXml } from "../../model/xml";

type Anchor = "start" | "middle" | "end";

/** Further attributes of an element, by name. */
type Attributes = Readonly<Record<string, string | number>>;

export function text(
  x: number,
  y: number,
  words: string,
  anchor: Anchor = "middle",
  more: Attributes = {},
): string {
  return `<text x="${round(x)}" y="${round(y)}" text-anchor="${anchor}"${spelled(more)}>${escapeXml(words)}</text>`;
}

/** A name in the room that it has. A browser shows all of it where the pointer rests. */
export function label(
  x: number,
  y: number,
  name: string,
  room: number,
  anchor: Anchor = "middle",
): string {
  return (
    `<text x="${round(x)}" y="${round(y)}" text-anchor="${anchor}"><title>${escapeXml(name)}</title>` +
    `${escapeXml(shortened(name, room))}</text>`
  );
}

/** Of a letter, in pixels, by the size of the font. */
const letters = { 12: 7.2, 10: 5.7 } as const;
type FontSize = keyof typeof letters;

/** How wide words are drawn, or a little less. Capitals take more room. */
export function widthOf(words: string, size: FontSize = 12): number {
  const wide = words.match(/[A-Zmw@%]/g)?.length ?? 0;
  return (words.length + wide / 4) * letters[size];
}

/** As much of the words as there is room for. */
export function shortened(
  words: string,
  room: number,
  size: FontSize = 12,
): string {
  const width = widthOf(words, size);
  if (width <= room) return words;
  const fitting = Math.floor((words.length * room) / width);
  return `${words.slice(0, Math.max(1, fitting - 1))}…`;
}

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** @param title what a browser shows where the pointer rests */
export function box(
  { x, y, width, height }: Box,
  fill: string,
  title: string,
  more: Attributes = {},
): string {
  return (
    `<rect x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}" fill="${fill}"${spelled(more)}>` +
    `<title>${escapeXml(title)}</title></rect>`
  );
}

/** The whole document, on white. */
export function picture(
  width: number,
  height: number,
  elements: readonly string[],
): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12">`,
    `<rect width="${width}" height="${height}" fill="white"/>`,
    ...elements,
    `</svg>\n`,
  ].join("\n");
}

const round = (value: number): number => Number(value.toFixed(1));

function spelled(attributes: Attributes): string {
  return Object.entries(attributes)
    .map(([name, value]) => ` ${name}="${escapeXml(String(value))}"`)
    .join("");
}
