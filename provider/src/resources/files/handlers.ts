/** The resource type behind `SynchronizedFiles`. */
import type { z } from "zod";
import type { SynchronizedFilesArgs, SynchronizedFilesOutputs } from "./synchronizedFiles";
import { PacemakerError } from "../../common/errors";
import { maxDisruptionSchema } from "../commonSchema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { filesLifecycle, limitRolloutDisruption, removeFiles, type DeclaredFiles, isServiceStopped } from "./lifecycle";
import { id, connection, flag } from "../../engine/lifecycle/schema";
import { checkPlaceholders, command, fileMap, folderList } from "./schema";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { isLauncher, packageOfLauncher, reprobedIds, withSource } from "../agents/files";
import { findInheritedLaunchers, removeFormerLibraries, reprobesOn } from "../agents/upgrade";
import { describeKeptFiles, reportingLeftovers, type Leftovers } from "./leftovers";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { isPackageFile } from "../../pacemaker/model/files";
import { changeKey } from "../../engine/lifecycle/context";
import { keepCopies } from "../../engine/files/copies";
import type { FilesNode } from "../../engine/files/inspect";
import { fileDefaults } from "../../pacemaker/plan/permissions";
import { findForeignFiles } from "./foreignContent";
import { permittedFile, withDeclaredModes, withoutFormerDefaults } from "./permissions";

const schema = inputsOf<SynchronizedFilesArgs>()({
  connection,
  resourceId: id,
  files: fileMap,
  folders: folderList.optional(),
  removeOnDelete: flag.optional(),
  check: command.optional(),
  activate: command.optional(),
  service: id.optional(),
  ...maxDisruptionSchema,
}).superRefine(checkPlaceholders);

type Inputs = z.output<typeof schema>;

const { delete: removeRecords, ...lifecycle } = reportingLeftovers(
  "synchronizedFiles",
  findLeftovers,
  filesLifecycle(declareFiles, (status, { activate, service }) =>
    isServiceStopped(status, service) || activate === undefined || reprobedIds(activate).length > 0 ? "none" : "reload",
  ),
);

export const synchronizedFiles = define<SynchronizedFilesOutputs>()({
  name: "synchronizedFiles",
  schema,
  hasCibId: false,
  providedFiles: ({ files }) => Object.keys(files ?? {}),
  normalize: (inputs) => ({ ...inputs, files: withDeclaredModes(inputs.files, fileDefaults) }),
  declaredInputs: (state, news) => ({ ...state, files: withoutFormerDefaults(state.files, news?.files, fileDefaults) }),
  ...lifecycle,
  outsideCib: { ...lifecycle.outsideCib!, installedAgents: ({ activate }) => reprobedIds(activate) },
  async preflight(request) {
    const { session, inputs, previous } = request;
    if (reprobedIds(inputs.activate).length === 0) return lifecycle.preflight?.(request);
    // The rollout of the agents follows at once, makes the same checks, and ends before Postfix is touched.
    if (session.pulumi.engine?.isUpdating()) return;
    await lifecycle.preflight?.(request).catch((error: unknown) => {
      throw previous ? error : refusalWithoutRoot(inputs.resourceId, error);
    });
  },
  async previewChange(request) {
    await lifecycle.previewChange(request);
    const { session, inputs, previous } = request;
    const paths = inputs.removeOnDelete ? findDroppedPaths({ ...previous }, [{ ...inputs }]) : [];
    if (paths.length > 0) session.reporter.preview(inputs.resourceId, `this change will delete ${paths.join(", ")}.`);
  },
  async apply({ session, inputs, previous }) {
    const applied = await lifecycle.apply({ session, inputs, previous });
    if (previous && inputs.removeOnDelete) await removeUndeclaredFiles(session, inputs, previous, inputs);
    return applied;
  },
  async delete(request) {
    const { session, state } = request;
    await removeRecords(request);
    if (!state.removeOnDelete) return;
    const inherited = await findInheritedLaunchers(session, state.resourceId, state.files);
    // In an upgrade from 0.3.0 or earlier, the new resource has already replaced or removed all of these files.
    if (inherited.some((path) => packageOfLauncher(state.files[path]!.content) === undefined)) return;
    const files = Object.fromEntries(inherited.map((path) => [path, state.files[path]!]));
    await removeUndeclaredFiles(session, state, state, { files });
  },
});

/** A preview only warns of missing rights. A stack gets agents unasked, so its preview must stop the update instead. */
function refusalWithoutRoot(resource: string, error: unknown): unknown {
  if (!(error instanceof PacemakerError) || error.kind !== "rights") return error;
  return new PacemakerError(
    "conflict",
    `${resource}: the stack installs resource agents on every node, which needs root. Allow that, or set "healthCheck: false" ` +
      `and "autoDrain: false". Nothing was changed.\n${error.message}`,
    error.host,
  );
}

/** Returns the paths of the user's files that only `previous` has. It is empty if the names are unknown or hidden. */
function findDroppedPaths({ files }: Properties, declared: readonly Properties[]): string[] {
  return Object.keys(isProperties(files) ? files : {}).filter(
    (path) => !isPackageFile(path) && declared.every((one) => isProperties(one.files) && !(path in one.files)),
  );
}

function findLeftovers(previous: Properties, declared: readonly Properties[]): Leftovers {
  const { removeOnDelete } = declared.find(({ resourceId }) => resourceId === previous.resourceId) ?? previous;
  const paths = removeOnDelete ? [] : findDroppedPaths(previous, declared);
  return { sentences: describeKeptFiles(paths, "unless a service reads them or another resource declares them") };
}

/** Deletes the files and folders that `before` declares and `after` does not. */
async function removeUndeclaredFiles(
  session: ClusterSession,
  { resourceId, activate }: Inputs,
  before: Inputs,
  after: Pick<Inputs, "files" | "folders">,
): Promise<void> {
  const paths = Object.keys(before.files).filter((path) => !(path in after.files));
  const folders = (before.folders ?? []).filter((path) => !after.folders?.includes(path));
  if (paths.length + folders.length === 0) return;
  await removeFiles(session, resourceId, {
    paths,
    folders,
    activate: activate && reprobedIds(activate).length === 0 ? [activate] : [],
    beforeDelete(nodes) {
      const declared = declareFiles(session, before);
      const foreign = nodes.map((at) => findForeignFiles(at, paths, { files: [], builds: [] }, declared));
      return keepCopies(session.reporter, resourceId, foreign);
    },
  });
}

/** Whether the command, or a shell script in it, asks for a restart. `try-reload-or-restart` prefers a reload. */
function restartsService(activate: readonly string[] = []): boolean {
  return /\s(try-|cond)?restart(\s|$)/.test(activate.join(" "));
}

function declareFiles(session: ClusterSession, inputs: Inputs): DeclaredFiles {
  const { check, activate, service, resourceId, folders } = inputs;
  const files = Object.entries(inputs.files)
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([path, file]) => withSource({ path, ...file }));
  const filesOn = (nodes: readonly FilesNode[]) =>
    files.map((file) =>
      permittedFile(session, [changeKey(synchronizedFiles, inputs), "files", file.path], file, fileDefaults, nodes),
    );
  const agents = reprobedIds(activate);
  // The activation of the package's own files touches no running service.
  const isFromUser = !files.every(({ path }) => isPackageFile(path));
  return {
    session,
    resource: resourceId,
    fileSet: {
      key: `synchronizedFiles-${resourceId}`,
      readers: session.service.stacks.readersOfFiles(service, Object.keys(inputs.files), activate),
    },
    isFromUser,
    active: service,
    folders,
    look: {
      folders,
      paths: files.map(({ path }) => path),
      texts: [],
      owners: filesOn([]).map(({ path, owner, group }) => ({ path, owner, group })),
      reports: [],
    },
    wanted: (node, others = []) => ({ files: filesOn([node, ...others]), builds: [] }),
    checks: check ? [check] : [],
    isUnproven: isFromUser && !check && !restartsService(activate),
    watchedCluster: isFromUser && activate ? session : undefined,
    activation: (node) => ({ argv: agents.length > 0 ? reprobesOn(node, agents) : activate ? [activate] : [] }),
    isUnused: (nodes) => agents.length > 0 && !nodes[0]?.at.resources.some((one) => agents.includes(one.id)),
    async afterRollout(nodes) {
      const launchers = files.map(({ path }) => path).filter(isLauncher);
      if (nodes.some(({ inspection }) => launchers.some((path) => inspection.files[path]?.sha256)))
        await removeFormerLibraries(session, resourceId, launchers);
    },
    permit: limitRolloutDisruption(resourceId, inputs.maxDisruption, service),
  };
}
