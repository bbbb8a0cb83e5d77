/** Formats `<rule>` elements in the rule syntax of pcs. */
import { child, type XmlElement } from "./xml";

/** Formats a rule in pcs syntax, the way `pcs resource defaults config` prints it. */
export function formatRule({ attributes, children }: XmlElement): string {
  const operator = attributes["boolean-op"] === "or" ? " or " : " and ";
  return children.map(formatCondition).join(operator);
}

function formatCondition(part: XmlElement): string {
  const { attributes } = part;
  switch (part.name) {
    case "rule":
      return `(${formatRule(part)})`;
    case "expression":
      return /defined$/.test(attributes.operation ?? "")
        ? joinWords(attributes.operation, attributes.attribute)
        : joinWords(
            attributes.attribute,
            attributes.operation,
            attributes.type,
            / /.test(attributes.value ?? "") ? `"${attributes.value}"` : attributes.value,
          );
    case "date_expression":
      return formatDateExpression(part);
    case "op_expression":
      return joinWords("op", attributes.name, attributes.interval && `interval=${attributes.interval}`);
    case "rsc_expression":
      return `resource ${[attributes.class, attributes.provider, attributes.type].map((field) => field ?? "").join(":")}`;
    default:
      return part.name;
  }
}

function formatDateExpression(part: XmlElement): string {
  const { operation, start, end } = part.attributes;
  if (operation === "date_spec") return joinWords("date-spec", formatPairs(child(part, "date_spec")));
  if (operation !== "in_range") return joinWords("date", operation, compactDate(start), compactDate(end));
  const duration = child(part, "duration");
  return joinWords(
    "date in_range",
    compactDate(start),
    "to",
    compactDate(end),
    duration && `duration ${formatPairs(duration)}`,
  );
}

function formatPairs(element: XmlElement | undefined): string {
  return Object.entries(element?.attributes ?? {})
    .filter(([name]) => name !== "id")
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${value}`)
    .join(" ");
}

/**
 * Removes the spaces from a date so that it is one word: "2026-01-01 12:00 +01:00" becomes "2026-01-01T12:00+01:00".
 */
function compactDate(date: string | undefined): string | undefined {
  return date?.replace(/\s*([TZ:.+-])\s*/g, "$1").replace(/\s+/, "T");
}

function joinWords(...words: (string | undefined)[]): string {
  return words.filter((word) => word !== undefined && word !== "").join(" ");
}

/** Whether two rule texts are equal, ignoring differences in white space and in the case of "and" and "or". */
export function sameRuleText(left: string | undefined, right: string | undefined): boolean {
  const normalize = (text: string | undefined) =>
    text
      ?.trim()
      .replace(/\s+/g, " ")
      .replace(/\( /g, "(")
      .replace(/ \)/g, ")")
      .replace(/ (and|or) /gi, (word) => word.toLowerCase());
  return normalize(left) === normalize(right);
}
