/** Decides whether a parameter or a service means the same on two nodes, whatever its spelling. */
import { effectiveValueOf } from "../../comparison/model/defaultDifferences";
import { parseServiceOverrides } from "./masterCf";
import type { PostfixSetup } from "../../comparison/model/sync";

/** A text, and the node that has it. */
type NodeText = readonly [text: string, setup: PostfixSetup];

/** Matches a node's host name in any domain. postfix/setup.py has the same pattern, for the content of files. */
export function ownNamePattern({ names }: Pick<PostfixSetup, "names">): RegExp {
  const hosts = names
    .map((name) => name.split(".")[0]!)
    .filter((host) => host !== "" && host !== "localhost")
    .sort((a, b) => b.length - a.length)
    .map((host) => host.replace(/\W/g, "\\$&"));
  return new RegExp(`(?<![a-z0-9])(?:${hosts.join("|") || "\0"})(?![a-z0-9])(?:\\.[a-z0-9-]+)*`, "gi");
}

/** The types of tables that postmap builds differ only in how they are stored. */
function wordsOf(value: string): string[] {
  return (value.match(/[{}]|[^\s,{}]+/g) ?? []).map((word) =>
    /^(yes|no)$/i.test(word) ? word.toLowerCase() : word.replace(/\b(btree|cdb|hash|lmdb):(?=[/$])/, "hash:"),
  );
}

/** Each word is compared as it is first, because a node may be called "mail", which occurs in many values. */
function areSameWords([text, setup]: NodeText, [otherText, otherSetup]: NodeText): boolean {
  if (text === otherText) return true;
  const [words, others] = [wordsOf(text), wordsOf(otherText)];
  const [own, otherOwn] = [ownNamePattern(setup), ownNamePattern(otherSetup)];
  return (
    words.length === others.length &&
    words.every((word, at) => word === others[at] || word.replace(own, "\0") === others[at]!.replace(otherOwn, "\0"))
  );
}

/** Debian's installer lists the names of the machine itself in mydestination, and how many depends on its domain. */
function hasOnlyOwnDomainsBeyond([text, setup]: NodeText, [otherText]: NodeText): boolean {
  const others = wordsOf(otherText);
  return wordsOf(text).every(
    (word) => others.includes(word) || /^localhost(\.|$)/.test(word) || word.replace(ownNamePattern(setup), "") === "",
  );
}

/** Returns the value that main.cf gives a parameter, directly or through a file. */
export const setValueOf = ({ indirect, main }: PostfixSetup, name: string): string | undefined =>
  indirect[name] ?? main[name];

/**
 * A parameter that is written alike is the same even if it refers to one that differs, so that only the cause is
 * reported. One that is written differently is the same if it has the same effect, as a default that is spelled out.
 */
export function isSameParameter(name: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const areSame = (one: NodeText, other: NodeText): boolean =>
    name === "mydestination"
      ? hasOnlyOwnDomainsBeyond(one, other) && hasOnlyOwnDomainsBeyond(other, one)
      : areSameWords(one, other);
  const areSameBy = (valueOf: (setup: PostfixSetup) => string | undefined): boolean => {
    const [one, other] = [valueOf(a), valueOf(b)];
    return one !== undefined && other !== undefined && areSame([one, a], [other, b]);
  };
  const isUnread = (setup: PostfixSetup): boolean =>
    name === "myorigin" && (setValueOf(setup, name) ?? "").startsWith("/");
  return (
    setValueOf(a, name) === setValueOf(b, name) ||
    ((isUnread(a) || isUnread(b)) && a.main[name] === b.main[name]) ||
    areSameBy((setup) => setValueOf(setup, name)) ||
    areSameBy((setup) => setup.indirect[name] ?? effectiveValueOf(setup, name))
  );
}

/** Spells out the defaults of the columns, and sorts the options. The name in the log does not affect mail. */
function normalizedService(line: string, { effective }: PostfixSetup): string {
  const [, , ...fields] = line.split(" ");
  const chroot = effective.compatibility_level === "0" ? "y" : "n";
  const defaults = ["y", "y", chroot, "0", effective.default_process_limit ?? "-"];
  const options = [...parseServiceOverrides(line)].filter(([name]) => name !== "syslog_name");
  return [
    ...defaults.map((value, at) => (fields[at] === "-" ? value : fields[at])),
    fields
      .slice(defaults.length)
      .join(" ")
      .replace(/\s-o\s*(?:\{.*?\}(?=\s+-|\s*$)|\S+)/g, ""),
    ...options.map(([name, value]) => `${name} = ${value}`).sort(),
  ].join(" ");
}

export function isSameService(key: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const [one, other] = [a.master[key], b.master[key]];
  if (one === other) return true;
  if (one === undefined || other === undefined) return false;
  return areSameWords([normalizedService(one, a), a], [normalizedService(other, b), b]);
}

/** The built tables decide, if both could be listed. A file that could not be read is no proof of a difference. */
export function isSameFile(path: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const [one, other] = [a.files[path], b.files[path]];
  if (!one || !other) return one === other;
  const [digests, others] = one.built && other.built ? [one.built, other.built] : [one.source, other.source];
  return !digests || !others || digests.some((digest) => others.includes(digest));
}
