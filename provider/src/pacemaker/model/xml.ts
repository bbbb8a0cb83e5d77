/** Parses XML into a small read-only element tree, and searches and serializes that tree. */
import { SaxesParser } from "saxes";
import { escapeXml } from "../../common/escapeXml";

/** An element of an XML document. */
export interface XmlElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  /** The text content, unless it is only white space. Tool output can have text content, but a CIB never does. */
  readonly text?: string;
}

interface MutableElement {
  name: string;
  attributes: Record<string, string>;
  children: MutableElement[];
  text?: string;
}

/**
 * A cache of the most recently parsed large documents, because several callers parse the same text in turn. The trees
 * are read-only, so they can be shared.
 */
const recentDocuments: { readonly text: string; readonly root: XmlElement }[] = [];

/** The number of documents that the cache keeps. */
const maxCachedDocuments = 4;
/** The minimum length, in characters, of a document that is cached. */
const minCachedLength = 4096;

/**
 * The maximum nesting depth of elements, including the root. Code that walks a parsed document may recurse this deep.
 */
export const maxXmlDepth = 256;

/** Thrown if a document is well-formed but nested deeper than `maxXmlDepth`. */
export class XmlDepthError extends Error {
  override readonly name = "XmlDepthError";
}

/**
 * Parses a complete XML document strictly, and returns its root element.
 *
 * @throws Error if the text is not well-formed XML, for example because it is truncated.
 * @throws XmlDepthError if its elements are nested deeper than `maxXmlDepth`.
 */
export function parseXml(text: string): XmlElement {
  if (text.length < minCachedLength) return parseUncached(text);
  const cached = recentDocuments.find((document) => document.text === text);
  if (cached) return cached.root;
  const root = parseUncached(text);
  recentDocuments.unshift({ text, root });
  recentDocuments.length = Math.min(recentDocuments.length, maxCachedDocuments);
  return root;
}

function parseUncached(text: string): XmlElement {
  const parser = new SaxesParser();
  const openElements: MutableElement[] = [];
  let root: MutableElement | undefined;
  parser.on("error", (error) => {
    throw error;
  });
  parser.on("opentag", (tag) => {
    if (openElements.length === maxXmlDepth) throw createDepthError(openElements);
    const element: MutableElement = { name: tag.name, attributes: { ...tag.attributes }, children: [] };
    const parent = openElements.at(-1);
    if (parent) parent.children.push(element);
    else root = element;
    openElements.push(element);
  });
  const addText = (text: string): void => {
    const element = openElements.at(-1);
    if (element && text.trim() !== "") element.text = (element.text ?? "") + text;
  };
  parser.on("text", addText);
  parser.on("cdata", addText);
  parser.on("closetag", () => {
    openElements.pop();
  });
  parser.write(text).close();
  if (!root) throw new Error("the document holds no element");
  return root;
}

/**
 * Creates the error for XML that is nested too deeply. It names the outermost element with an id, such as the
 * constraint that contains a rule.
 */
function createDepthError(openElements: readonly XmlElement[]): XmlDepthError {
  const identified = openElements.find(({ attributes }) => attributes.id !== undefined);
  const place = identified ? `<${identified.name} id="${identified.attributes.id}">` : `<${openElements[0]!.name}>`;
  return new XmlDepthError(`the XML in ${place} is nested deeper than the limit of ${maxXmlDepth} elements`);
}

/** Returns the first child element with this name. */
export function child(element: XmlElement | undefined, name: string): XmlElement | undefined {
  return element?.children.find((candidate) => candidate.name === name);
}

/** Returns all child elements with this name, in document order. */
export function children(element: XmlElement | undefined, name: string): XmlElement[] {
  return element?.children.filter((candidate) => candidate.name === name) ?? [];
}

/** Yields all elements below this one, in document order. The element itself is not included. */
export function* descendants(element: XmlElement): Generator<XmlElement> {
  for (const inner of element.children) {
    yield inner;
    yield* descendants(inner);
  }
}

/** Serializes an element with its attributes and children. Text content is omitted. */
export function renderXml({ name, attributes, children }: XmlElement): string {
  const renderedAttributes = Object.entries(attributes).map(([key, value]) => ` ${key}="${escapeXml(value)}"`);
  return children.length > 0
    ? `<${name}${renderedAttributes.join("")}>${children.map(renderXml).join("")}</${name}>`
    : `<${name}${renderedAttributes.join("")}/>`;
}
