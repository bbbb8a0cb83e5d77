/** Turns the declared content of a file into the text that Postfix must get in order to read it as it was meant. */
import { PacemakerError } from "../../../common/errors";
import { recoverText } from "../../../common/textEncoding";
import type { DesiredFile } from "../../../pacemaker/model/files";
import { normalizeMapText } from "./mapText";
import { withPlainLines, withPlainSeparators } from "./separators";
import type { TextFormat } from "./textFormats";

/**
 * Returns the content for the nodes. A file that Postfix reads correctly as it is does not change.
 *
 * @param isMap Whether the file is in `maps`, which lose their shared indentation in every format.
 * @throws PacemakerError (validation) if the content is not text any more.
 */
export function textForPostfix(resource: string, file: DesiredFile, format: TextFormat, isMap = false): string {
  const { text, problem } = recoverText(file.content);
  if (problem !== undefined)
    throw new PacemakerError("validation", `${resource}: the content of ${file.path} ${problem}. Nothing was changed.`);
  return isMap || format === "table" || format === "patterns"
    ? normalizeMapText(text, format)
    : withPlainSeparators(withPlainLines(text, format), format);
}

/** Returns a key or a certificate as OpenSSL reads it. A lost character can only be outside of its PEM blocks. */
export const normalizePem = (given: string): string => `${withPlainLines(recoverText(given).text, "text").trimEnd()}\n`;
