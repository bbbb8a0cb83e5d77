/** The ways in which editors and shells save a text. */

const crlf = (text: string): string => text.replaceAll("\n", "\r\n");
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

export const savedAsUtf8: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-8 with a mark": (text) => Buffer.from(`\uFEFF${text}`),
  "UTF-8 with a mark and CRLF": (text) => Buffer.from(`\uFEFF${crlf(text)}`),
  "UTF-8 with CR alone": (text) => Buffer.from(text.replaceAll("\n", "\r")),
};

export const savedAs: typeof savedAsUtf8 = {
  ...savedAsUtf8,
  "UTF-16 LE with a mark and CRLF": (text) => utf16(`\uFEFF${crlf(text)}`),
  "UTF-16 BE with a mark and CRLF": (text) => utf16(`\uFEFF${crlf(text)}`).swap16(),
};

/** Returns the strings that a program gets of such a file: from `readFileSync`, and from `pulumi config set`. */
export function readAsUtf8(bytes: Buffer): string[] {
  return [bytes.toString(), bytes.toString().replace(/\r?\n$/, "")];
}
