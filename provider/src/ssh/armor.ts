/** Repairs the text of a PEM or OpenSSH private key whose line breaks were damaged. */

/**
 * Restores the line breaks of a private key. A key that passed through a variable, a template or a form often has
 * spaces, indentation or a literal "\n" in their place. Text without a BEGIN and an END line is returned unchanged.
 */
export function restoreKeyLineBreaks(text: string): string {
  // Match only the private key block, because openssl writes a separate block of parameters before an EC key.
  const match = /(-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----)([^]+?)(-----END [A-Z ]+-----)/.exec(text);
  if (!match) return text;
  const [, beginLine = "", rawBody = "", endLine = ""] = match;
  const body = rawBody.replace(/\\[rn]/g, "\n");
  // An encrypted PEM key has headers, such as "Proc-Type: 4,ENCRYPTED" and "DEK-Info: AES-128-CBC,0123...".
  const headers = body.match(/[A-Za-z-]+: \S+/g) ?? [];
  const base64 = headers.reduce((rest, header) => rest.replace(header, ""), body);
  return [
    beginLine,
    ...(headers.length > 0 ? [...headers, ""] : []),
    ...(base64.replace(/\s/g, "").match(/.{1,64}/g) ?? []),
    endLine,
    "",
  ].join("\n");
}
