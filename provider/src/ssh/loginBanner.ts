/** Recognizes the forced command with which a cloud image refuses a user, usually root. */

/** The exit code of the forced command that cloud-init writes into authorized_keys. Old versions exit with 0. */
export const REFUSED_LOGIN_EXIT_CODE = 142;

/** The banner has to be the whole output, so that a command which prints authorized_keys does not match. */
const BANNER_PATTERN = /^Please log ?in as (?:the user "?([^\s"]+)"?|the "?([^\s"]+)"? user) rather than [^\n]*$/;

export function isLoginBanner(output: string): boolean {
  return BANNER_PATTERN.test(output.trim());
}

/** Returns the text of the error for a user whose commands are answered with `output`. */
export function describeRefusedLogin(user: string, output: string): string {
  const [, first, second] = BANNER_PATTERN.exec(output.trim()) ?? [];
  const named = first ?? second;
  // cloud-init writes NONE if the image has no default user.
  const advised = named === undefined || named === "NONE" ? "the login user of the machine's image" : `"${named}"`;
  return (
    `the machine runs no commands for "${user}", and answers ${JSON.stringify(output.trim().slice(0, 200))}. ` +
    `Set \`user\` in the connection to ${advised}.`
  );
}
