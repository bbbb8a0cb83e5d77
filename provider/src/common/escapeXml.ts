/** Escapes a string for use as a double-quoted attribute value or as text content. */
export function escapeXml(value: string): string {
  return (
    value
      .replace(/&/g, "&amp;")
      .replace(/</g, "&lt;")
      .replace(/"/g, "&quot;")
      // An XML parser would normalize literal tabs and line breaks in an attribute value to spaces.
      .replace(/[\t\n\r]/g, (character) => `&#${character.charCodeAt(0)};`)
  );
}
