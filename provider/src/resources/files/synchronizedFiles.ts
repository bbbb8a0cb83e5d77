import type { z } from "zod";
import { clusterOf } from "../../cluster/nodes/nodeSet";
import type {
  SynchronizedFilesArgs,
  SynchronizedFilesOutputs,
} from "../../sdk/synchronizedFiles";
import { gateSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import {
  filesLife,
  permitUpTo,
  removeFiles,
  type DeclaredFiles,
} from "./lifecycle";
import { id, connection, flag } from "../../lifecycle/schema";
import {
  checkPlaceholders,
  command,
  fileMap,
  folderList,
  withFullModes,
} from "./schema";

const schema = inputsOf<SynchronizedFilesArgs>()({
  connection,
  resourceId: id,
  files: fileMap,
  folders: folderList.optional(),
  removeOnDelete: flag.optional(),
  check: command.optional(),
  activate: command.optional(),
  service: id.optional(),
  ...gateSchema,
}).superRefine(checkPlaceholders);

type Inputs = z.output<typeof schema>;

const life = filesLife(declared);

export const synchronizedFiles = define<SynchronizedFilesOutputs>()({
  name: "synchronizedFiles",
  schema,
  isOutside: true,
  normalise: (inputs) => ({ ...inputs, files: withFullModes(inputs.files) }),
  ...life,
  async apply(inputs, previous) {
    const applied = await life.apply(inputs, previous);
    if (previous && inputs.removeOnDelete)
      await removeDropped(inputs, previous, inputs);
    return applied;
  },
  async remove(state) {
    if (state.removeOnDelete) await removeDropped(state, state, { files: {} });
  },
});

/** Deletes the files and folders that `before` declares and `after` does not. */
async function removeDropped(
  { connection, resourceId, activate }: Inputs,
  before: Pick<Inputs, "files" | "folders">,
  after: Pick<Inputs, "files" | "folders">,
): Promise<void> {
  const paths = Object.keys(before.files).filter(
    (path) => !(path in after.files),
  );
  const folders = (before.folders ?? []).filter(
    (path) => !after.folders?.includes(path),
  );
  if (paths.length + folders.length === 0) return;
  await removeFiles(clusterOf(connection), resourceId, {
    paths,
    folders,
    activate: activate ? [activate] : [],
  });
}

function declared(inputs: Inputs): DeclaredFiles {
  const { check, activate, service, resourceId, folders } = inputs;
  const files = Object.entries(inputs.files)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([path, file]) => ({ path, ...file }));
  return {
    cluster: clusterOf(inputs.connection),
    resource: resourceId,
    active: service,
    folders,
    look: {
      folders,
      paths: files.map(({ path }) => path),
      texts: [],
      owners: files.map(({ path, owner, group }) => ({ path, owner, group })),
      reports: [],
    },
    wanted: () => ({ files, builds: [] }),
    checks: check ? [check] : [],
    activation: () => ({ argv: activate ? [activate] : [] }),
    permit: permitUpTo(resourceId, inputs.maxDisruption, service),
  };
}
