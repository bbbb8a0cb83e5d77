/** Finds out what a rollout changes for Postfix and what a preview may show of that, and enforces `maxDisruption`. */
import { z } from "zod";
import { posix } from "node:path";
import { pythonCommand } from "../../common/python";
import type { FilesNode } from "../../engine/files/inspect";
import type { NodeRollout } from "../../engine/files/nodeRollout";
import type { Activation } from "../../engine/files/rollout";
import type { CommandReport } from "../../engine/files/script";
import type { SecretPaths } from "../../engine/lifecycle/stateSecrets";
import { digestOf, type DesiredFile } from "../../pacemaker/model/files";
import { postfixFilePaths, resolvePostfixPath, mapSourcePaths, type DeclaredPostfix } from "./model/desiredFiles";
import {
  findSettingChanges,
  findSecretLines,
  hiddenValue,
  type SettingChange,
  type SettingTexts,
} from "./model/secretSettings";
import { disruptionError, effectiveDisruptionLimit } from "../../engine/preview/disruption/violations";
import { exceedsLimit } from "../../engine/preview/effects";
import {
  entryChangesSchema,
  mergeNodes,
  showEntriesVariable,
  type Change,
  type FileChanges,
  type EntryChanges,
} from "../../engine/preview/fileChanges";
import { programOf } from "../../node/program";
import type { DeclaredFiles } from "../../resources/files/rolloutPlan";
import { isPasswordMaps, secrecyOf } from "../../common/secrecy";
import { findTableUses, formatOfTableType, formatOfUse } from "./model/tableUses";

/** The most entries that a preview lists for one table. */
const maxEntries = 20;

export interface MailRollout {
  readonly postfix: DeclaredPostfix;
  /** The cluster resource of Postfix. */
  readonly service: string | undefined;
  readonly maxDisruption: unknown;
  readonly secretPaths: SecretPaths;
  readonly isServing: (node: FilesNode) => boolean;
  readonly hold: (node: NodeRollout) => Activation["hold"];
  /** The stored inputs, in which a table may have been marked as a secret. */
  readonly previous:
    Readonly<Partial<Record<"maps" | "files", Readonly<Record<string, object>> | undefined>>> | undefined;
}

/** The output of the module rollout.review. */
const answerSchema = z.object({ resetsSessions: z.boolean(), tables: z.record(z.string(), entryChangesSchema) });

type Effect = FileChanges["effects"][number];

interface Review {
  readonly node: NodeRollout;
  /** Undefined if the node was not asked, or if the program has failed. */
  readonly answer: z.output<typeof answerSchema> | undefined;
  readonly effect: Effect["what"] | undefined;
}

/** Returns the rollout with a summary of its changes, and with the limit of `maxDisruption`. */
export function withMailChanges(declared: DeclaredFiles, mail: MailRollout): DeclaredFiles {
  const { session, resource } = declared;
  const { postfix, service = resource } = mail;
  const isPreview = session.pulumi.engine?.isUpdating() !== true;
  const showsEntries = process.env[showEntriesVariable] === "1";
  const reviews = new Map<string, Review>();
  const effectOn = (what: Effect["what"], nodes: string[]): Effect => ({
    resource: service,
    what,
    from: what === "starts" ? [] : nodes,
    to: nodes,
  });
  return {
    ...declared,
    nodeReports(node) {
      const limit = effectiveDisruptionLimit(mail.maxDisruption);
      const forbidsReset = limit !== undefined && exceedsLimit({ what: "resets sessions" }, limit);
      if (!isPreview && !forbidsReset) return [];
      // A reset needs the hold, which a change of one table does not get.
      const asksForReset = mail.isServing(node.at) && mail.hold(node) !== undefined;
      const tables = (isPreview ? changedTables(postfix, node) : []).map(({ path, hasPatterns, isSecret }) => ({
        path,
        hasPatterns,
        listed: showsEntries && !isSecret ? maxEntries : 0,
      }));
      if (!asksForReset && tables.length === 0) return [];
      const request = JSON.stringify({ tables, replaced: asksForReset ? node.paths : [] });
      const program = programOf("rollout.review", session.connection);
      return [pythonCommand("-c", program, postfix.folder, `{${postfix.folder}}`, request)];
    },
    activation(node, reports) {
      const activation = declared.activation(node, reports);
      const report = reports[declared.reports?.length ?? 0];
      const answer = parseAnswer(report);
      // A failed question counts as the worse answer.
      const resetsSessions = answer?.resetsSessions ?? report !== undefined;
      reviews.set(node.at.node, {
        node,
        answer,
        effect: findEffect(activation, mail.isServing(node.at), resetsSessions),
      });
      return activation;
    },
    permit({ node }) {
      const limit = effectiveDisruptionLimit(mail.maxDisruption);
      const what = reviews.get(node)?.effect;
      if (limit !== undefined && what !== undefined && exceedsLimit({ what }, limit))
        throw disruptionError([{ ids: [resource], limit, effects: [effectOn(what, [node])] }]);
    },
    summarize(nodes, outdated) {
      const found = outdated.flatMap((node) => reviews.get(node) ?? []);
      if (!isPreview || found.length < outdated.length) return undefined;
      const secrets = session.secrets.list();
      const settings = findSettingChanges(
        found.map(({ node }) => settingsOf(postfix, node)),
        secrets,
        findMarkedSettings(mail),
      );
      const describeTable = (table: Table, { entries, ...counts }: z.output<typeof entryChangesSchema>): Change => {
        const isSecret = table.isSecret || isMarkedSecret(mail, table.path, secrets);
        const listing = isSecret ? { isSecret } : { entries: maskEntries(entries ?? [], secrets) };
        return { kind: "table", name: table.path, ...counts, ...(showsEntries && listing) };
      };
      const changes = found.flatMap((review, index) =>
        listChanges(postfix, review, settings[index]!, describeTable).map(
          (change) => [review.node.at.node, change] as const,
        ),
      );
      const effects = found.flatMap(({ node, effect }) => (effect ? [[node.at.node, effect] as const] : []));
      return {
        reader: "Postfix",
        nodes: [...nodes].sort(),
        changes: mergeNodes(changes)
          .map(([change, on]) => ({ ...change, nodes: on }))
          .sort((one, other) => rank(one) - rank(other) || one.name.localeCompare(other.name, "en")),
        effects: mergeNodes(effects).map(([what, on]) => effectOn(what, on)),
      };
    },
  };
}

function findMarkedSettings({ postfix, secretPaths }: MailRollout): string[] {
  return secretPaths.flatMap(([input, name]) =>
    input === "main" || input === "master" ? (name ?? Object.keys(postfix[input])) : [],
  );
}

/** Whether the program passes the table as a secret, or did so in the last update. */
function isMarkedSecret({ postfix, previous }: MailRollout, path: string, secrets: readonly string[]): boolean {
  return [postfix, previous]
    .flatMap((inputs) => Object.entries({ ...inputs?.maps, ...inputs?.files }))
    .filter(([name]) => resolvePostfixPath(postfix.folder, name) === path)
    .some(([, file]) =>
      Object.entries(file).some(([field, text]) => isSource(field) && secrets.includes(String(text))),
    );
}

const isSource = (field: string): boolean => field === "content" || field === "path";

const rank = ({ kind }: Change): number => ["parameter", "service", "table", "file"].indexOf(kind);

function parseAnswer(report: CommandReport | undefined): Review["answer"] {
  try {
    // Warnings of Postfix's tools may come first.
    return report?.code === 0 ? answerSchema.parse(JSON.parse(report.words.trim().split("\n").at(-1)!)) : undefined;
  } catch {
    return undefined;
  }
}

function findEffect(
  { argv, hold, byCluster, isRestart }: Activation,
  isServing: boolean,
  resetsSessions: boolean,
): Review["effect"] {
  // The cluster's step for a Postfix that does not run completes an interrupted restart.
  if (!isServing) return byCluster && "starts";
  if (byCluster || isRestart) return "restarts";
  if (hold && resetsSessions) return "resets sessions";
  // The hold is a reload too.
  return hold || argv.length > 0 ? "reloads" : undefined;
}

/** Returns the files that the node replaces. If `files` declares main.cf or master.cf as a whole, that one counts. */
function changedFiles({ files, paths }: NodeRollout): DesiredFile[] {
  return [...new Map(files.map((file) => [file.path, file])).values()].filter(({ path }) => paths.includes(path));
}

function settingsOf({ folder }: DeclaredPostfix, node: NodeRollout): [old: SettingTexts, next: SettingTexts] {
  const { main, master } = postfixFilePaths(folder);
  const old = (path: string): string => node.at.inspection.files[path]?.text ?? "";
  const next = (path: string): string => changedFiles(node).find((file) => file.path === path)?.content ?? old(path);
  return [
    { main: old(main), master: old(master) },
    { main: next(main), master: next(master) },
  ];
}

const hasOtherContent = ({ at }: NodeRollout, file: DesiredFile): boolean =>
  at.inspection.files[file.path]?.sha256 !== digestOf(file);

function changedTables(postfix: DeclaredPostfix, node: NodeRollout): Table[] {
  const files = changedFiles(node).filter((file) => hasOtherContent(node, file));
  return findTables(postfix, files, settingsOf(postfix, node));
}

/** Returns the changes of one node. A table that could not be counted is listed as a file. */
function listChanges(
  postfix: DeclaredPostfix,
  { node, answer }: Review,
  settings: readonly SettingChange[],
  describeTable: (table: Table, counts: z.output<typeof entryChangesSchema>) => Change,
): Change[] {
  const { main, master } = postfixFilePaths(postfix.folder);
  const tables = changedTables(postfix, node).flatMap((table) => {
    const counts = answer?.tables[table.path];
    return counts ? describeTable(table, counts) : [];
  });
  const described = [
    ...settings.map(({ kind }) => (kind === "parameter" ? main : master)),
    ...tables.map(({ name }) => name),
  ];
  const files = changedFiles(node)
    .filter(({ path }) => !described.includes(path))
    .map((file): Change => {
      const exists = node.at.inspection.files[file.path]?.sha256 !== undefined;
      const what = !exists ? "installed" : hasOtherContent(node, file) ? "replaced" : "permissions";
      return { kind: "file", name: file.path, what };
    });
  const rebuilt = node.builds
    .filter(({ from }) => !node.paths.includes(from))
    .map(({ makes }): Change => ({ kind: "file", name: makes, what: "rebuilt" }));
  return [...settings, ...tables, ...files, ...rebuilt];
}

export interface Table {
  readonly path: string;
  readonly hasPatterns: boolean;
  /** Whether its use, its name or its mode says that it has passwords or keys. */
  readonly isSecret: boolean;
}

/** Returns the tables among the files. Both the present and the new settings count. */
function findTables(
  postfix: DeclaredPostfix,
  files: readonly DesiredFile[],
  settings: readonly SettingTexts[],
): Table[] {
  const { folder } = postfix;
  const allUses = settings.flatMap(({ main, master }) => findTableUses(main, master, { config_directory: folder }));
  const types = new Map(
    Object.entries(postfix.maps).map(([name, map]) => [resolvePostfixPath(folder, name), map.type]),
  );
  return files.flatMap(({ path, mode, secrecy }) => {
    const uses = allUses.filter((use) => use.path === path);
    const formats = [formatOfTableType(types.get(path) ?? ""), ...uses.map(formatOfUse)];
    const hasPatterns = formats.includes("patterns");
    const isTable = hasPatterns || formats.includes("table") || mapSourcePaths(postfix).includes(path);
    if (!isTable || formats.includes("settings")) return [];
    const isSecret =
      uses.some(({ parameter }) => isPasswordMaps(parameter) || parameter === "tls_server_sni_maps") ||
      secrecyOf({ kind: "file", name: posix.basename(path), value: "" }) !== "none" ||
      secrecy !== undefined ||
      (parseInt(mode, 8) & 0o044) === 0;
    return [{ path, hasPatterns, isSecret }];
  });
}

/** Hides each entry that has a secret in its key or in one of its values. */
function maskEntries(
  entries: NonNullable<EntryChanges["entries"]>,
  secrets: readonly string[],
): NonNullable<EntryChanges["entries"]> {
  const linesOf = ({ key, old, new: next }: (typeof entries)[number]): string[] =>
    [old, next].flatMap((value) => (value === null ? [] : `${key} ${value}`));
  const secretLines = findSecretLines(entries.flatMap(linesOf), secrets);
  const isSecret = (value: string): boolean =>
    secretLines.has(value) || secrecyOf({ kind: "file", name: "", value }) !== "none";
  // A line is cut only now, because a part of a secret would not be found.
  const cut = (text: string): string => (text.length > 200 ? `${text.slice(0, 200)}...` : text);
  return entries.map((entry) => {
    const show = linesOf(entry).some(isSecret) ? () => hiddenValue : cut;
    return { key: show(entry.key), old: entry.old && show(entry.old), new: entry.new && show(entry.new) };
  });
}
