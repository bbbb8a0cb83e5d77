/**
 * Runs node.py, which inspects and changes files on a node. The request and response types mirror the JSON that it
 * exchanges.
 */
import { PacemakerError } from "../../common/errors";
import type { FileBuild, ObservedFile, DesiredFile } from "../../pacemaker/model/files";
import { findPythonForSudo, pythonCommand } from "../../common/python";
import { readNodeScript } from "../../common/nodeScripts";
import type { Host } from "../../ssh/exec";
import { assertSupportedPacemaker } from "../../pacemaker/nodes/version";
import { timeoutAdvice } from "../../common/timeoutFactor";
import { quoteOutput, withPrintable } from "../../common/toolOutput";
import { undoUnit } from "./undo";

/** The exit code and output of a command that ran on a node. */
export interface CommandReport {
  readonly code: number;
  /** The combined standard output and standard error. */
  readonly words: string;
}

/** A command that exited with a nonzero code. */
export interface FailedCommand extends CommandReport {
  readonly argv: readonly string[];
}

/** A problem that a trial of the service has detected. */
export interface TrialFinding {
  readonly kind: string;
  /** The part of the service that the finding concerns, or an empty string. */
  readonly subject: string;
  /** Quoted replies and log lines. Words from files that are not world-readable are masked. */
  readonly lines: readonly string[];
}

/** The result of probing the running service. */
export interface ServiceProbeResult {
  readonly findings: readonly TrialFinding[];
  /** A record of the service's responses, which a later probe compares against. */
  readonly state?: unknown;
}

/** A reason why a file cannot be managed as declared on a node. `problemFormatters` lists the kinds. */
export interface FileProblem {
  readonly kind: string;
  readonly path: string;
  readonly detail: string;
}

/** The result of inspecting the files on one node. */
export interface FileInspection {
  /** The output of `crm_node --name`, or an empty string if that failed. */
  readonly node: string;
  readonly hostName: string;
  /** The XML output of crm_mon, or an empty string if Pacemaker did not answer. */
  readonly status: string;
  /** The output of `crm_mon --version`. */
  readonly version?: string;
  readonly files: Readonly<Record<string, ObservedFile>>;
  readonly problems: readonly FileProblem[];
  readonly reports: readonly CommandReport[];
  /** Who has the node's lock, if the target has a lock and could not take it. */
  readonly lockedBy?: string;
}

/** A declared file as a node gets it. Without a content and an upload, the node has that content at the path. */
export interface SentFile extends Pick<DesiredFile, "path" | "owner" | "group" | "mode" | "digest"> {
  readonly content?: string;
  /** The path that `uploadPieces` has returned. */
  readonly upload?: string;
}

/** With a lock, each request takes or renews it first. See lock.ts. */
export interface NodeLock {
  readonly path: string;
  readonly token: string;
  /** Names the run to one that waits. */
  readonly holder: string;
}

export interface FileInspectionRequest {
  readonly paths: readonly string[];
  /**
   * Folders that staging will create. If such a folder is missing, its files count as absent, which is not an error.
   */
  readonly folders?: readonly string[] | undefined;
  /** The paths whose content is returned as well. */
  readonly texts: readonly string[];
  /** The files whose owner and group must exist on the node. */
  readonly owners: readonly Pick<DesiredFile, "path" | "owner" | "group">[];
  /** Commands to run on the node, whose output is returned. */
  readonly reports: readonly (readonly string[])[];
}

/** Makes the builds, checks and reports see the copies of some files at their real paths. */
export interface StagedView {
  /** The program. It gets the root of the copy, the paths, "--" and the command. */
  readonly argv: readonly string[];
  readonly paths: readonly string[];
}

export interface StageRequest {
  readonly files: readonly SentFile[];
  /** Every path that the resource manages. A large one is left out of the copy, unless it changes or a command names it. */
  readonly all?: readonly string[];
  /** What large files add to the time limits. */
  readonly extraSeconds?: number;
  /** The paths to replace. Each new file is written next to the existing one, under a temporary name. */
  readonly paths: readonly string[];
  /** Folders that are created if they are missing. */
  readonly folders?: readonly string[] | undefined;
  readonly builds: readonly FileBuild[];
  readonly checks: readonly (readonly string[])[];
  readonly reports: readonly (readonly string[])[];
  readonly view?: StagedView | undefined;
  /** The command that tests the service on the temporary copy, after the checks have passed. */
  readonly trial?: readonly string[] | undefined;
  /** Whether to run only the checks, without leaving staged files on the node. */
  readonly isTrial: boolean;
}

export interface StageResponse {
  readonly failed: readonly FailedCommand[];
  readonly reports: readonly CommandReport[];
  readonly findings?: readonly TrialFinding[];
}

export interface ActivateRequest {
  /** The declared files. Words from those that are not world-readable are masked in the output of a failed command. */
  readonly files: readonly SentFile[];
  readonly paths: readonly string[];
  readonly activate: readonly (readonly string[])[];
  /**
   * A command that holds the service while the files are replaced. It gets a line of JSON that has, by path, the file
   * that will take its place, or null. It prints a line once it holds the service, and ends after the next line of input.
   * If the service has not survived the new files, it prints a `FailedCommand` as JSON before it ends.
   * If it prints "refused: " and a cause instead of its first line, or fails or hangs before it, a commit replaces nothing.
   */
  readonly hold?: readonly string[] | undefined;
}

export interface CommitRequest extends ActivateRequest {
  /**
   * By path: the digest at inspection, or null if the file did not exist. The commit is refused if a file has changed
   * since.
   */
  readonly seen: Readonly<Record<string, string | null>>;
  /** A file may differ from its text at inspection in the lines that match this pattern. */
  readonly temporary?:
    { readonly lines: string; readonly texts: Readonly<Record<string, string | undefined>> } | undefined;
  /**
   * The paths whose backups belong to a completed rollout. Those backups are deleted first, so that a rollback does not
   * restore them.
   */
  readonly ended: readonly string[];
  /** Every path that may have a backup. A boot after a power cut between the renames restores these. */
  readonly all: readonly string[];
}

/** The timeout of each activation command, in seconds. */
const activateSeconds = 120;
/** How long the command `hold` may take to begin, and to end, in seconds. */
const holdSeconds = 45;

/**
 * Returns node.py with the request embedded at the top. The text is sent on standard input, so that file contents never
 * appear in a process's arguments. The request's `environment` is added to that of the commands that the script runs.
 */
export function buildFileScript(request: object): string {
  const script = readNodeScript(__dirname, "node.py");
  const encodedRequest = Buffer.from(JSON.stringify({ ...request, timeoutAdvice }), "utf8").toString("base64");
  return [
    "import base64, json, os",
    `request = json.loads(base64.b64decode("${encodedRequest}"))`,
    `os.environ.update(request.get("environment", {}))`,
    script,
  ].join("\n");
}

/** The host on which node.py runs, and the resource whose files it works on. */
export interface FileScriptTarget {
  readonly host: Host;
  /** The login user. Any user other than root needs sudo. */
  readonly user: string;
  /** The id of the resource. It is part of the names of the staged and backup files. */
  readonly resource: string;
  /** The host's node name in Pacemaker, if an earlier `crm_node --name` has returned it. */
  readonly node?: string | undefined;
  readonly lock?: NodeLock | undefined;
  /** The path of the interpreter that sudo runs. It is looked up on first use. */
  python?: string;
}

/**
 * Returns the state of the files on a node, together with the node's name and its view of the cluster. Changes nothing.
 */
export async function inspectFiles(target: FileScriptTarget, request: FileInspectionRequest): Promise<FileInspection> {
  // The script runs `crm_node --name`, which asks pacemaker-controld unless OCF_RESKEY_CRM_meta_on_node is set.
  // On the DC, pacemaker-controld can take a second or more to answer after this provider has changed crm_config.
  const environment = target.node === undefined ? {} : { OCF_RESKEY_CRM_meta_on_node: target.node };
  const response = await runFileScript<Partial<FileInspection> & ProblemResponse>(
    target,
    { do: "look", environment, ...request },
    true,
    60,
  );
  // If the script failed before it could inspect anything, the response contains only `problems`.
  if (response.hostName === undefined)
    assertNoFileProblems(target.resource, [{ node: target.host.label, problems: response.problems ?? [] }]);
  const inspection = response as FileInspection;
  assertSupportedPacemaker(target.host, inspection);
  return inspection;
}

/**
 * Builds and checks the files in a temporary copy on a node. If the checks pass and this is not a trial, stages the new
 * files next to the existing ones.
 */
export async function stageFiles(
  target: FileScriptTarget,
  node: string,
  request: StageRequest,
): Promise<StageResponse> {
  const response = await runFileScript<StageResponse & ProblemResponse>(
    target,
    { do: "stage", ...request },
    request.isTrial,
    250 + (request.extraSeconds ?? 0),
  );
  assertNoFileProblems(target.resource, [{ node, problems: response.problems ?? [] }]);
  return response;
}

/** A file on a node that is being uploaded, and how many bytes it has. */
export interface Upload {
  readonly upload?: string;
  readonly offset: number;
}

/** Adds pieces, each compressed by zlib and in base64, to an upload. The first call makes its file. */
export async function uploadPieces(
  target: FileScriptTarget,
  node: string,
  request: Upload & { readonly pieces: readonly string[] },
): Promise<Required<Upload>> {
  const response = await runFileScript<Required<Upload> & ProblemResponse>(
    target,
    { do: "upload", ...request },
    true,
    120,
  );
  assertNoFileProblems(target.resource, [{ node, problems: response.problems ?? [] }]);
  return response;
}

/** Takes or releases the lock of the target. Returns who else has it. */
export async function changeLock(target: FileScriptTarget, action: "lock" | "unlock"): Promise<string | undefined> {
  return (await runFileScript<Pick<FileInspection, "lockedBy">>(target, { do: action }, true, 30)).lockedBy;
}

/** Runs the trial command that probes the running service. */
export async function probeService(
  target: FileScriptTarget,
  node: string,
  request: Pick<ActivateRequest, "files"> & { argv: readonly string[] },
): Promise<ServiceProbeResult> {
  const response = await runFileScript<Partial<ServiceProbeResult> & ProblemResponse>(
    target,
    { do: "probe", ...request },
    true,
    90,
  );
  assertNoFileProblems(target.resource, [{ node, problems: response.problems ?? [] }]);
  return { findings: response.findings ?? [], state: response.state };
}

/** Runs a command that is safe to repeat. Secret words of the files and of their backups are masked in its output. */
export async function runCensored(
  target: FileScriptTarget,
  node: string,
  request: Pick<ActivateRequest, "files"> & { argv: readonly string[] },
): Promise<CommandReport> {
  const response = await runFileScript<CommandReport & ProblemResponse>(target, { do: "censor", ...request }, true, 90);
  assertNoFileProblems(target.resource, [{ node, problems: response.problems ?? [] }]);
  return response;
}

/**
 * Moves the staged files into place, keeps the old ones as backups, and runs the activation commands. Returns the
 * command that failed, if any.
 *
 * @throws PacemakerError if the service could not be held. The node then keeps its files.
 */
export async function commitFiles(
  target: FileScriptTarget,
  node: string,
  request: CommitRequest,
): Promise<readonly FailedCommand[]> {
  return runAndActivate(target, node, { do: "commit", ...request });
}

/**
 * Restores the backups, and runs the activation commands if a file was restored. Returns the command that failed, if
 * any.
 */
export async function revertFiles(
  target: FileScriptTarget,
  node: string,
  request: ActivateRequest,
): Promise<readonly FailedCommand[]> {
  return runAndActivate(target, node, { do: "revert", ...request });
}

/** Deletes the files, and then the folders that are empty. The activation commands run only if a file was deleted. */
export async function deleteFiles(
  target: FileScriptTarget,
  node: string,
  request: ActivateRequest & { readonly folders: readonly string[] },
): Promise<readonly FailedCommand[]> {
  return runAndActivate(target, node, { do: "delete", ...request });
}

/** Copies files into a new folder below `copyFolder`, and returns the path of each copy. An equal copy is used again. */
export async function copyFiles(
  target: FileScriptTarget,
  node: string,
  request: { readonly paths: readonly string[]; readonly copyFolder: string },
): Promise<Readonly<Record<string, string>>> {
  const { copies = {}, problems = [] } = await runFileScript<{ copies?: Record<string, string> } & ProblemResponse>(
    target,
    { do: "preserve", ...request },
    true,
    120,
  );
  assertNoFileProblems(target.resource, [{ node, problems }]);
  return copies;
}

/** Removes the staged copies of the files. */
export async function unstageFiles(target: FileScriptTarget, paths: readonly string[]): Promise<void> {
  await runFileScript(target, { do: "unstage", paths }, true, 60);
}

/** Removes the backups and staged copies that a rollout has left next to the files. */
export async function finishFiles(target: FileScriptTarget, paths: readonly string[]): Promise<void> {
  await runFileScript(target, { do: "finish", paths, undo: undoUnit(target.resource, paths) }, true, 60);
}

interface ProblemResponse {
  readonly problems?: readonly FileProblem[];
}

interface ActivateResponse extends ProblemResponse {
  readonly failed: readonly FailedCommand[];
  /** Why the command `hold` has not held the service. */
  readonly refusal?: { readonly words: string };
}

async function runAndActivate(
  target: FileScriptTarget,
  node: string,
  request: ActivateRequest & { do: string; all?: readonly string[] },
): Promise<readonly FailedCommand[]> {
  const { failed, problems, refusal } = await runFileScript<ActivateResponse>(
    target,
    { ...request, activateSeconds, holdSeconds, undo: undoUnit(target.resource, request.all ?? request.paths) },
    false,
    activateSeconds + 60 + (request.hold ? 2 * holdSeconds : 0),
  );
  assertNoFileProblems(target.resource, [{ node, problems: problems ?? [] }]);
  if (refusal)
    throw new PacemakerError(
      "cluster",
      `${target.resource}: the files on ${node} were not replaced, because the service could have read a mixture of old and new ones: ` +
        `${refusal.words.replace(/\.$/, "")}. Run this again. If the cause remains, put ${node} in standby for the update, so that the service does not run there.`,
      target.host.address,
    );
  return failed;
}

/**
 * Returns the command that runs Python on the node. A sudoers rule names the interpreter itself, so its path is looked
 * up first for a user other than root.
 */
async function resolvePythonCommand(target: FileScriptTarget): Promise<string[]> {
  if (target.user === "root") return pythonCommand("-");
  if (target.python === undefined) {
    const { stdout } = await target.host.exec(["/bin/sh", "-s"], { stdin: findPythonForSudo, reads: true });
    // If no interpreter was found, use the usual path. Running it then reports what is wrong.
    target.python = /^\/\S+$/.exec(stdout.trim())?.[0] ?? "/usr/bin/python3";
  }
  return [target.python, "-I", "-"];
}

/**
 * Runs node.py with a request, and returns the JSON response from the last line of its output.
 *
 * @param reads whether the request is safe to repeat after a lost connection
 */
async function runFileScript<Result>(
  target: FileScriptTarget,
  request: object,
  reads: boolean,
  timeoutSeconds: number,
): Promise<Result> {
  const { host, user, resource, lock } = target;
  const result = await host.exec(await resolvePythonCommand(target), {
    stdin: buildFileScript({ ...request, id: resource, lock, timeoutFactor: host.timeoutFactor }),
    rights: user === "root" ? "none" : "root",
    reads,
    timeoutSeconds,
  });
  if (result.code === 127)
    throw new PacemakerError(
      "configuration",
      `${resource}: Python is not installed on ${host.label}, but is required to manage the files there. Install python3 on that node.`,
      host.address,
    );
  try {
    const line = result.stdout.trim().split("\n").at(-1) ?? "";
    if (result.code === 0) return withPrintableOutput(host, JSON.parse(line) as Result & ScriptResponse);
  } catch {
    // Output that is not JSON is reported by the error below.
  }
  throw new PacemakerError(
    "cluster",
    `${resource}: the files on ${host.label} could not be processed: Python exited with code ${result.code}:\n` +
      // Show only the last line of the traceback. It names the error, and quotes no file contents.
      `${quoteOutput(host, result.stderr.trim().split("\n").at(-1) ?? "")}\nCheck the free disk space on that node, and run this again.`,
    host.address,
  );
}

interface ScriptResponse {
  readonly reports?: readonly CommandReport[];
}

/** Only the output of a report that has succeeded stays as it is, because it is parsed and not quoted. */
function withPrintableOutput<Response extends ScriptResponse>(host: Host, response: Response): Response {
  const { reports, ...quoted } = response;
  return {
    ...response,
    ...withPrintable(host, quoted, ["words", "lines", "detail", "lockedBy"]),
    ...(reports && { reports: reports.map((one) => (one.code === 0 ? one : withPrintable(host, one, ["words"]))) }),
  };
}

const problemFormatters: Readonly<Record<string, (problem: FileProblem) => string>> = {
  "no-folder": ({ detail }) => `the directory ${detail} does not exist: create it on each node, or correct the path`,
  "link-on-the-way": ({ detail }) => `${detail} through a symbolic link: declare the real path`,
  link: ({ detail }) => `it is a symbolic link to ${detail}: declare the real path`,
  folder: () => `it is a directory: declare a file`,
  "no-file": () => `it exists, but is not a regular file: choose another path`,
  "no-owner": ({ detail }) => `the user ${detail} does not exist: create it on each node, or correct "owner"`,
  "no-group": ({ detail }) => `the group ${detail} does not exist: create it on each node, or correct "group"`,
  "too-large": () =>
    `the directory has more than 5000 files or 64 MiB, which is too much to copy for a check: move unneeded files elsewhere, ` +
    `or name a smaller directory or a file in "check"`,
  "no-copy": ({ detail }) =>
    `it has content that this package did not write, of which no copy could be kept in ${detail}: fix this on that node`,
  changed: () => `it was modified during this operation: run this again`,
  locked: ({ detail }) => `an update by ${detail} has taken the node over: run this again when that has ended`,
  system: ({ detail }) => `${detail}: fix this on that node`,
};

/** Throws a PacemakerError (conflict) that lists the file problems of all nodes, if there are any. */
export function assertNoFileProblems(
  resource: string,
  problemsByNode: readonly { readonly node: string; readonly problems: readonly FileProblem[] }[],
): void {
  const lines = problemsByNode.flatMap(({ node, problems }) =>
    problems.map(
      (problem) => `- ${problem.path} on ${node}: ${problemFormatters[problem.kind]?.(problem) ?? problem.kind}`,
    ),
  );
  if (lines.length === 0) return;
  throw new PacemakerError(
    "conflict",
    `${resource}: its files cannot be written as declared. Nothing was changed.\n${lines.join("\n")}`,
  );
}
