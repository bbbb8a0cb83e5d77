/** Recognizes the settings that a node adds to its own main.cf for a time. python/…/postfix/temporary.py writes them. */

export const withoutTemporarySettings = (main: string): string =>
  main.replace(/^# pulumi-pacemaker, while [^:\n]+: (.*)\n(?:\1\n)?/gm, "");
