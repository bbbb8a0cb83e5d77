/** Plans which files to replace or rebuild on a node. */
import {
  buildDifferences,
  fileDifferences,
  type FileBuild,
  type FileCheck,
  type ObservedFiles,
  type DesiredFile,
} from "../model/files";

/** The desired files of a node, with the commands that build and check them. */
export interface DesiredFiles {
  readonly files: readonly DesiredFile[];
  readonly builds: readonly FileBuild[];
  readonly checks?: readonly FileCheck[];
  /** For the preview: the settings that the files gain although the program does not declare them. */
  readonly additions?: readonly string[];
}

/** The file changes that a node needs. */
export interface FilesPlan {
  /** The paths of the files to replace, including the outputs of `builds`. */
  readonly paths: readonly string[];
  /** The build commands to run again, because their input or output file differs. */
  readonly builds: readonly FileBuild[];
  /**
   * Whether an earlier rollout was interrupted after it replaced files, so that their service has yet to be notified.
   */
  readonly isUnfinished: boolean;
  /** By path, a description of how the file differs from the desired one. It never includes file content. */
  readonly differences: Readonly<Record<string, string>>;
}

/** Compares the desired files with those found on a node, and returns the changes that the node needs. */
export function planFiles({ files, builds }: DesiredFiles, actualFiles: ObservedFiles): FilesPlan {
  const differingFiles = [
    ...files.map((file) => [file.path, fileDifferences(file, actualFiles[file.path])] as const),
    ...builds.map((build) => [build.makes, buildDifferences(build, actualFiles)] as const),
  ].filter(([, descriptions]) => descriptions.length > 0);
  const changedPaths = new Set(differingFiles.map(([path]) => path));
  const staleBuilds = builds.filter(({ makes, from }) => changedPaths.has(makes) || changedPaths.has(from));
  return {
    paths: [...new Set([...changedPaths, ...staleBuilds.map(({ makes }) => makes)])],
    builds: staleBuilds,
    isUnfinished: Object.values(actualFiles).some((file) => file.isUnfinished),
    differences: Object.fromEntries(differingFiles.map(([path, descriptions]) => [path, descriptions.join(", ")])),
  };
}

/** Whether the node needs no work: it has no file to replace, and no interrupted rollout to finish. */
export function isFilesPlanEmpty({ paths, isUnfinished }: FilesPlan): boolean {
  return paths.length === 0 && !isUnfinished;
}

/** Returns the check commands, as argument lists, that cover at least one file that the plan replaces. */
export function checkCommandsForPlan({ checks = [] }: DesiredFiles, plan: FilesPlan): (readonly string[])[] {
  return checks.filter(({ paths }) => paths.some((path) => plan.paths.includes(path))).map(({ argv }) => argv);
}
