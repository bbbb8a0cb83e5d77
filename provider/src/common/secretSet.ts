/** The secrets that a run knows, and how they are found in a text. */

/** A shorter value would match almost any text. */
const minLength = 3;

/** A shorter value may occur by chance inside a word, and is masked only where it stands alone. */
const minLengthInWord = 8;

export class SecretSet {
  private readonly values = new Set<string>();
  private readonly unread = new Map<unknown, () => Iterable<string>>();

  /**
   * Adds secrets. Most runs quote no output, so `find` is called only when a text is masked.
   *
   * @param origin replaces an earlier function with the same origin, if that has not been called yet
   */
  add(find: () => Iterable<string>, origin: unknown = find): void {
    this.unread.set(origin, find);
  }

  list(): string[] {
    for (const find of this.unread.values()) for (const value of find()) this.values.add(value);
    this.unread.clear();
    return [...this.values];
  }
}

/** Replaces each secret by "[secret]". A secret of several lines is masked line by line. */
export function maskSecrets(text: string, secrets: readonly string[]): string {
  const isMasked = new Uint8Array(text.length);
  for (const secret of secrets) {
    const lines = secret.trim().split(/\s*\n\s*/);
    for (const line of lines.filter(({ length }) => length >= (lines.length > 1 ? minLengthInWord : minLength)))
      for (const spelling of spellings(line))
        for (let start = text.indexOf(spelling); start >= 0; start = text.indexOf(spelling, start + 1)) {
          const end = start + spelling.length;
          const isInWord = /[A-Za-z\d]/.test(`${text[start - 1] ?? ""}${text[end] ?? ""}`);
          if (line.length >= minLengthInWord || !isInWord) isMasked.fill(1, start, end);
        }
  }
  // All secrets are looked up in the original text, because two of them may overlap.
  return text.replace(/[^]/g, (unit, at: number) => (!isMasked[at] ? unit : isMasked[at - 1] ? "" : "[secret]"));
}

const xmlEntities: Readonly<Record<string, string>> = { "&": "amp", "<": "lt", ">": "gt", '"': "quot", "'": "apos" };

/** Returns the secret as it is, and as a tool may quote it in XML, JSON, Python, a shell or a URL. */
function spellings(secret: string): Set<string> {
  const hex = (character: string): string => character.codePointAt(0)!.toString(16);
  const inXml = [/[&<>]/g, /[&<>"]/g, /[&<>"']/g].map((special) =>
    secret.replace(special, (character) => `&${xmlEntities[character]};`),
  );
  const inJson = JSON.stringify(secret).slice(1, -1);
  return new Set([
    secret,
    ...inXml,
    ...inXml.map((xml) => xml.replace(/\P{ASCII}/gu, (character) => `&#x${hex(character).toUpperCase()};`)),
    inJson,
    inJson.replace(/[^ -~]/g, (unit) => `\\u${hex(unit).padStart(4, "0")}`),
    secret.replace(/['\\]/g, "\\$&"),
    secret.replaceAll("\\", "\\\\"),
    secret.replaceAll("'", `'\\''`),
    secret.replaceAll("'", `'"'"'`),
    // The detour replaces a lone surrogate, on which the encoder throws.
    encodeURIComponent(Buffer.from(secret).toString()),
  ]);
}
