/** Recognizes the settings that a node adds to its own main.cf for a time. postfix/temporary.py writes them. */

export const temporarySettings = String.raw`^# pulumi-pacemaker, while [^:\n]+: (.*)\n(?:\1\n)?`;

export const withoutTemporarySettings = (main: string): string => main.replace(new RegExp(temporarySettings, "gm"), "");
