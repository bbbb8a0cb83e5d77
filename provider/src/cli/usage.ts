/**
 * An invalid command line, or one that names something that does not exist. The CLI prints the message and exits with
 * code 2.
 */
export class UsageError extends Error {}
