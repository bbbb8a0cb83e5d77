/** Converts the Postfix of one server to the input `postfix`, for `adopt --postfix`. */
import { carryFiles, type CarriedFile } from "./carriedFiles";
import { describeMoves, planMoves, rewriteConfiguration, rewritePaths } from "./moves";
import { readNamedFiles } from "./namedFiles";
import { describeNeeds } from "./needs";
import { note } from "./note";
import { findRelayRisks } from "./relaying";
import { findSecretSettings } from "./secrets";
import type { Server } from "./server";
import { describeServers } from "./servers";
import { declareSettings, type DeclaredSettings } from "./settings";
import { describeSurroundings } from "./surroundings";
import { defineVariables } from "./undefinedVariables";

export interface AdoptedPostfix extends DeclaredSettings {
  readonly version: string;
  /** The keys of `main` and `master` whose values are secret. */
  readonly secretSettings: ReadonlySet<string>;
  /** With the paths that they have on the nodes. */
  readonly files: readonly CarriedFile[];
}

export async function adoptPostfix(server: Server): Promise<AdoptedPostfix> {
  const settings = await server.settings();
  const named = await readNamedFiles(server, settings);
  const carried = carryFiles(named);
  const moves = await planMoves(server, carried.files);
  const configuration = rewriteConfiguration(settings, moves);
  const files = carried.files.map((file) => ({
    ...file,
    path: moves.get(file.path)?.path ?? file.path,
    content: file.namesFiles ? rewritePaths(file.content, moves) : file.content,
  }));
  const explicit = declareSettings(
    settings,
    configuration,
    files.map(({ path }) => path),
  );
  const secretSettings = findSecretSettings(configuration);
  const declared = defineVariables(explicit, await server.undefinedVariables(), secretSettings);
  const exposure = "It is a secret in the stack, but every user of a new node can read main.cf and master.cf.";
  return {
    ...declared,
    version: settings.defaults.get("mail_version") ?? "",
    secretSettings,
    files,
    notes: [
      ...(await describeServers(server, settings, named)),
      ...(await describeNeeds(server, settings, named, files)),
      ...describeSurroundings(await server.surroundings()),
      ...carried.notes,
      ...describeMoves(carried.files, moves, settings, configuration),
      ...declared.notes,
      ...findRelayRisks(settings, declared, moves),
      ...[...secretSettings].map((name) => note("check", name, exposure)),
    ],
  };
}
