import { PacemakerError } from "../../common/errors";
import type { FileBuild, ObservedFile, DesiredFile } from "../../model/files";
import { findPython, pythonCommand } from "../../common/python";
import { readNodeScript } from "../../common/nodeScripts";
import type { Host } from "../../ssh";
import { refuseOldPacemaker } from "../nodes/version";
import { indent } from "../../common/reporter";

/** What a command on a node said, and how it ended. */
export interface Report {
  readonly code: number;
  readonly words: string;
}

/** A command that failed. */
export interface Failed extends Report {
  readonly argv: readonly string[];
}

/** What a trial of the service has found. */
export interface Finding {
  readonly kind: string;
  /** The part of the service that it is about, or empty. */
  readonly subject: string;
  /** Quoted replies and log lines, without the words of files that only some may read. */
  readonly lines: readonly string[];
}

export interface Probed {
  readonly findings: readonly Finding[];
  readonly state?: unknown;
}

/** Why a file cannot be what it shall be on a node. */
export interface Problem {
  readonly kind: string;
  readonly path: string;
  readonly detail: string;
}

export interface Looked {
  readonly node: string;
  readonly hostName: string;
  /** What crm_mon printed; empty where Pacemaker did not answer. */
  readonly status: string;
  /** What `crm_mon --version` printed. */
  readonly version?: string;
  readonly files: Readonly<Record<string, ObservedFile>>;
  readonly problems: readonly Problem[];
  readonly reports: readonly Report[];
}

export interface LookRequest {
  readonly paths: readonly string[];
  /** Folders that staging will create: a file in one that is missing counts as absent. */
  readonly folders?: readonly string[] | undefined;
  /** Those of the paths whose text is to come along. */
  readonly texts: readonly string[];
  /** Whose owners and groups have to be known there. */
  readonly owners: readonly Pick<DesiredFile, "path" | "owner" | "group">[];
  /** Commands whose words are to come along. */
  readonly reports: readonly (readonly string[])[];
}

export interface StageRequest {
  readonly files: readonly DesiredFile[];
  /** What is to be put beside the files that it will replace. */
  readonly paths: readonly string[];
  /** Folders that are created if they are missing. */
  readonly folders?: readonly string[] | undefined;
  readonly builds: readonly FileBuild[];
  readonly checks: readonly (readonly string[])[];
  readonly reports: readonly (readonly string[])[];
  /** The command that tries out the copy once the checks have passed. */
  readonly trial?: readonly string[] | undefined;
  /** Only checks: nothing is left beside any file. */
  readonly isTrial: boolean;
}

export interface Staged {
  readonly failed: readonly Failed[];
  readonly reports: readonly Report[];
  readonly findings?: readonly Finding[];
}

export interface ActivateRequest {
  /** What only some may read of these is hidden in the words of a command that fails. */
  readonly files: readonly DesiredFile[];
  readonly paths: readonly string[];
  readonly activate: readonly (readonly string[])[];
}

export interface CommitRequest extends ActivateRequest {
  /** By path: the digest that the look told, or null where there was no file. One that has changed since is refused. */
  readonly seen: Readonly<Record<string, string | null>>;
  /** The paths beside which remains lie of a rollout that had come to its end: they count no more. */
  readonly ended: readonly string[];
}

/** How long a command that activates may take, in seconds. */
const activateSeconds = 120;

/** Prints the interpreter for sudo. Existing sudoers rules name /usr/bin/python3, so that one comes first. */
const findPythonForSudo = `PATH=/usr/sbin:/usr/bin:/sbin:/bin
command -v /usr/bin/python3 && exit
${findPython}
`;

/** The text that is given to Python on a node: what is asked comes first, so that it stands in no arguments. */
export function scriptFor(request: object): string {
  const script = readNodeScript(__dirname, "node.py");
  const text = Buffer.from(JSON.stringify(request), "utf8").toString("base64");
  return `import base64, json\nrequest = json.loads(base64.b64decode("${text}"))\n${script}`;
}

/** A node, and on whose behalf it is worked on. */
export interface Who {
  readonly host: Host;
  /** The login user: of root, nobody has to ask what it may do. */
  readonly user: string;
  /** The id in the names beside a file. */
  readonly resource: string;
  /** The interpreter that sudo runs, once the node has named it. */
  python?: string;
}

export async function lookAt(who: Who, request: LookRequest): Promise<Looked> {
  const found = await run<Partial<Looked> & Refusal>(
    who,
    { do: "look", ...request },
    ...([true, 60] as const),
  );
  // What the node could not even begin has no answer but that.
  if (found.hostName === undefined)
    refuseProblems(who.resource, [
      { node: who.host.label, problems: found.problems ?? [] },
    ]);
  const looked = found as Looked;
  refuseOldPacemaker(who.host, looked);
  return looked;
}

export async function stageFiles(
  who: Who,
  node: string,
  request: StageRequest,
): Promise<Staged> {
  const answer = await run<Staged & Refusal>(
    who,
    { do: "stage", ...request },
    request.isTrial,
    180,
  );
  refuseProblems(who.resource, [{ node, problems: answer.problems ?? [] }]);
  return answer;
}

/** Runs the command of a trial that asks the running service. */
export async function probeService(
  who: Who,
  node: string,
  request: Pick<ActivateRequest, "files"> & { argv: readonly string[] },
): Promise<Probed> {
  const answer = await run<Partial<Probed> & Refusal>(
    who,
    { do: "probe", ...request },
    true,
    90,
  );
  refuseProblems(who.resource, [{ node, problems: answer.problems ?? [] }]);
  return { findings: answer.findings ?? [], state: answer.state };
}

export async function commitFiles(
  who: Who,
  node: string,
  request: CommitRequest,
): Promise<readonly Failed[]> {
  return activated(who, node, { do: "commit", ...request });
}

export async function revertFiles(
  who: Who,
  node: string,
  request: ActivateRequest,
): Promise<readonly Failed[]> {
  return activated(who, node, { do: "revert", ...request });
}

/** Deletes files and then those of the folders that are empty. The commands run only if a file was deleted. */
export async function deleteFiles(
  who: Who,
  node: string,
  request: ActivateRequest & { readonly folders: readonly string[] },
): Promise<readonly Failed[]> {
  return activated(who, node, { do: "delete", ...request });
}

/** Takes away what was staged and is not to be used. */
export async function unstageFiles(
  who: Who,
  paths: readonly string[],
): Promise<void> {
  await run(who, { do: "unstage", paths }, true, 60);
}

/** Takes away what a rollout has left beside the files. */
export async function finishFiles(
  who: Who,
  paths: readonly string[],
): Promise<void> {
  await run(who, { do: "finish", paths }, true, 60);
}

interface Refusal {
  readonly problems?: readonly Problem[];
}

async function activated(
  who: Who,
  node: string,
  request: ActivateRequest & { do: string },
): Promise<readonly Failed[]> {
  const { failed, problems } = await run<
    { failed: readonly Failed[] } & Refusal
  >(who, { ...request, activateSeconds }, false, activateSeconds + 60);
  refuseProblems(who.resource, [{ node, problems: problems ?? [] }]);
  return failed;
}

/** A sudoers rule names the interpreter itself, so a user other than root has to ask for its path first. */
async function commandFor(who: Who): Promise<string[]> {
  if (who.user === "root") return pythonCommand("-");
  if (who.python === undefined) {
    const { stdout } = await who.host.exec(["/bin/sh", "-s"], {
      stdin: findPythonForSudo,
      reads: true,
    });
    // Without an answer, the attempt to run the usual interpreter reports what is wrong.
    who.python = /^\/\S+$/.exec(stdout.trim())?.[0] ?? "/usr/bin/python3";
  }
  return [who.python, "-I", "-"];
}

async function run<Answer>(
  who: Who,
  request: object,
  reads: boolean,
  timeoutSeconds: number,
): Promise<Answer> {
  const { host, user, resource } = who;
  const result = await host.exec(await commandFor(who), {
    stdin: scriptFor({ ...request, id: resource }),
    rights: user === "root" ? "none" : "root",
    reads,
    timeoutSeconds,
  });
  if (result.code === 127)
    throw new PacemakerError(
      "configuration",
      `${resource}: there is no Python on ${host.label}, which works on the files there. Install python3 on that node.`,
      host.address,
    );
  try {
    const line = result.stdout.trim().split("\n").at(-1) ?? "";
    if (result.code === 0) return JSON.parse(line) as Answer;
  } catch {
    // told below
  }
  throw new PacemakerError(
    "cluster",
    `${resource}: the files on ${host.label} could not be worked on: Python ended with exit code ${result.code}:\n` +
      // The last line of a traceback names the error, and quotes nothing of the files.
      `${indent(result.stderr.trim().split("\n").at(-1) ?? "")}\nRun this again; see whether that node has room on its disk.`,
    host.address,
  );
}

const whys: Readonly<Record<string, (problem: Problem) => string>> = {
  "no-folder": ({ detail }) =>
    `the folder ${detail} is not there: make it on each node, or correct the path`,
  "link-on-the-way": ({ detail }) =>
    `${detail}, by a symbolic link: declare the real path`,
  link: ({ detail }) =>
    `it is a symbolic link to ${detail}: declare the real path`,
  folder: () => `it is a folder: declare a file`,
  "no-file": () => `it is neither a file nor absent: choose another path`,
  "no-owner": ({ detail }) =>
    `there is no user ${detail}: make it on each node, or correct "owner"`,
  "no-group": ({ detail }) =>
    `there is no group ${detail}: make it on each node, or correct "group"`,
  "too-large": () =>
    `the folder has more than 5000 files or 64 MiB, too much to be copied for a check: move elsewhere what is not needed there, ` +
    `or have "check" name a smaller one, or a file`,
  changed: () => `it has changed meanwhile: run this again`,
  system: ({ detail }) => `${detail}: see to it on that node`,
};

/**
 * @throws PacemakerError where there is any problem.
 */
export function refuseProblems(
  resource: string,
  found: readonly {
    readonly node: string;
    readonly problems: readonly Problem[];
  }[],
): void {
  const lines = found.flatMap(({ node, problems }) =>
    problems.map(
      (problem) =>
        `- ${problem.path} on ${node}: ${whys[problem.kind]?.(problem) ?? problem.kind}`,
    ),
  );
  if (lines.length === 0) return;
  throw new PacemakerError(
    "conflict",
    `${resource}: its files cannot be what is declared. Nothing was changed.\n${lines.join("\n")}`,
  );
}
