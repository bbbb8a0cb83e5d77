/**
 * What a rollout of files changes for the service that reads them. The provider finds that out on the nodes. It prints
 * it for `pulumi preview`, and passes it as data to `pulumi-pacemaker preview`.
 */
import { z } from "zod";
import { groupEntries } from "../../common/groups";
import { printableName } from "../../common/toolOutput";
import { formatEffect, type Effect } from "./effects";

/** With this environment variable set to "1", a preview lists the entries of tables that differ. */
export const showEntriesVariable = "PACEMAKER_SHOW_ENTRIES";

const nodes = z.array(z.string());
/** Null if it is not set. */
const value = z.string().nullable();

export const entryChangesSchema = z.object({
  /** The number of entries in the present table. */
  before: z.number(),
  gained: z.number(),
  lost: z.number(),
  changed: z.number(),
  /** The first of these entries, if they were asked for. */
  entries: z.array(z.object({ key: z.string(), old: value, new: value })).optional(),
});

const changeSchema = z.union([
  z.object({ kind: z.enum(["parameter", "service"]), name: z.string(), old: value, new: value }),
  entryChangesSchema.extend({ kind: z.literal("table"), name: z.string(), isSecret: z.literal(true).optional() }),
  z.object({
    kind: z.literal("file"),
    name: z.string(),
    what: z.enum(["installed", "replaced", "rebuilt", "permissions"]),
  }),
]);

const fileChangesSchema = z.object({
  /** The name of the program that reads the files. */
  reader: z.string(),
  /** The nodes that were asked. */
  nodes,
  changes: z.array(z.intersection(changeSchema, z.object({ nodes }))),
  effects: z.array(
    z.object({
      resource: z.string(),
      what: z.enum(["starts", "reloads", "resets sessions", "restarts"]),
      from: nodes,
      to: nodes,
    }),
  ),
});

export type EntryChanges = z.output<typeof entryChangesSchema>;
export type Change = z.output<typeof changeSchema>;
/** `preview --json` prints this, so its field names are public. Secrets are masked already. */
export type FileChanges = z.output<typeof fileChangesSchema>;

/** Returns each distinct item once, with the nodes that have it. */
export function mergeNodes<Item>(byNode: readonly (readonly [node: string, item: Item])[]): [Item, string[]][] {
  const groups = groupEntries(byNode.map((entry) => [JSON.stringify(entry[1]), entry]));
  return [...groups.values()].map((entries) => [entries[0]![1], entries.map(([node]) => node).sort()]);
}

/** Returns the text of a message. It is in base64, because Pulumi masks any word that equals the value of a secret. */
export const encodeFileChanges = (changes: FileChanges): string =>
  `data of the file changes: ${Buffer.from(JSON.stringify(changes)).toString("base64")}`;

/** Returns undefined for a message that is not from `encodeFileChanges`. */
export function decodeFileChanges(message: string): FileChanges | undefined {
  const [, text] = /data of the file changes: (\S+)/.exec(message) ?? [];
  try {
    return text ? fileChangesSchema.parse(JSON.parse(Buffer.from(text, "base64").toString("utf8"))) : undefined;
  } catch {
    return undefined;
  }
}

const formatValue = (text: string | null): string => (text === null ? "(not set)" : text === "" ? "(empty)" : text);

const fileWords = {
  installed: "is installed",
  replaced: "is replaced",
  rebuilt: "is built again from its source",
  permissions: "gets another owner, group or mode",
};

function formatTable({ before, gained, lost, changed, entries, isSecret }: Extract<Change, { kind: "table" }>) {
  const total = gained + lost + changed;
  if (total === 0) return ["only the order, the comments or the spacing change"];
  const lines = (entries ?? []).map(({ key, old, new: next }) =>
    old === null ? `+ ${key} ${next}` : next === null ? `- ${key} ${old}` : `~ ${key} ${old} => ${next}`,
  );
  return [
    `gains ${gained}, loses ${lost} and changes ${changed} of ${before} ${before === 1 ? "entry" : "entries"}`,
    ...lines,
    ...(entries && total > entries.length ? [`and ${total - entries.length} more`] : []),
    ...(isSecret ? ["its entries are secret"] : []),
  ];
}

function formatChange(change: Change): string[] {
  if (change.kind === "table") return formatTable(change);
  if (change.kind === "file") return [fileWords[change.what]];
  return [`${formatValue(change.old)} => ${formatValue(change.new)}`];
}

const formatActivation = (reader: string, effects: readonly Effect[]): string =>
  `${reader} ${effects.map(formatEffect).join(", and ") || "is neither reloaded nor restarted"}.`;

/** Returns the lines that both previews print. A line names nodes only if it does not apply to all of them. */
export function formatFileChanges({ reader, nodes: all, changes, effects }: FileChanges): string[] {
  const lines = changes.flatMap((change) => {
    const [first, ...details] = formatChange(change);
    const place = change.nodes.length < all.length ? ` on ${change.nodes.join(", ")}` : "";
    return [`${change.kind} ${change.name}${place}: ${first}`, ...details.map((line) => `    ${line}`)];
  });
  return [...(lines.length > 0 ? lines : ["No file changes."]), formatActivation(reader, effects)].map(printableName);
}
