/**
 * A cluster on paper: whoever works on it works on a copy of the CIB, and what the cluster would do is computed by Pacemaker's own
 * simulation and written down as if it had happened. The very code that changes a cluster changes this one, so that what it
 * shows is what that code would do. Tools that only read run on the nodes; whatever else would run there is noted, and
 * does not run.
 */
import { randomBytes } from "node:crypto";
import { PacemakerError } from "../../common/errors";
import { createMemo } from "../../model/lookup";
import {
  splitStatusSection,
  dropOrphanHistory,
} from "../../model/resourceHistory";
import {
  parseSimulatedActions,
  type SimulatedAction,
} from "../../model/simulatedActions";
import { parseStatus, type ClusterStatus } from "../../model/status";
import type { ExecOptions, ExecResult, Host } from "../../ssh";
import { parse, type Member, type OpenHost } from "../../cluster/nodes/nodeSet";
import { indent } from "../../common/reporter";
import { observeShared } from "../../cluster/cibReader";
import { continued } from "../../cluster/transaction/stage";
import {
  advanceScript,
  advanceStaged,
  readAdvanced,
  withLost,
  withoutFailures,
} from "./scheduler";
import { withAssumedScores } from "./promotion";
import { endedOn, rewriteShown, type Aside } from "./systemd";
import type { ClusterSession } from "../../session/clusterSession";

/** How things stand on it at one moment. */
export interface Moment {
  /** The whole CIB, with its status. */
  readonly text: string;
  readonly status: ClusterStatus;
  /** The same as crm_mon prints it. */
  readonly printed: string;
}

export interface Paper {
  /** Handlers that are given this session work on the copy, and on nothing else. */
  readonly session: ClusterSession;
  /** What the cluster is about to do in any case. */
  readonly pending: readonly SimulatedAction[];
  /** How things stand once it has done that. */
  readonly first: Moment;
  /** How things stand now. */
  readonly now: () => Moment;
  /** What each change since has made the cluster do. */
  readonly turns: readonly (readonly SimulatedAction[])[];
  readonly asides: readonly Aside[];
  /** The same cluster once it has lost these nodes, on a paper of its own. */
  readonly lose: (
    nodes: readonly string[],
    isQuorate: boolean,
  ) => Promise<Paper>;
}

/** How long the simulation of one change may take, in seconds. */
const simulationSeconds = 120;

/**
 * Copies a cluster, as this process has read it for others a moment ago, or reads it now.
 *
 * @throws PacemakerError where no member of the quorate partition answers.
 */
export async function paperOf(
  real: ClusterSession,
  isMuted: boolean,
): Promise<Paper> {
  const { member, began } = await begin(real);
  return paperFrom(real, isMuted, member, await began);
}

/** Has a node compute what the cluster is about to do in any case; of what was read once, once. */
export async function begin(
  session: ClusterSession,
): Promise<{ readonly member: Member; readonly began: Promise<Advance> }> {
  const seen = await observeShared(session);
  const began =
    session.preview.baselines.get(seen) ?? advance(seen.member, seen.whole);
  session.preview.baselines.set(seen, began);
  began.catch(() => session.preview.baselines.delete(seen));
  return { member: seen.member, began };
}

function paperFrom(
  real: ClusterSession,
  isMuted: boolean,
  member: Member,
  began: Advance,
): Paper {
  let now = began.moment;
  const turns: (readonly SimulatedAction[])[] = [];
  const asides: Aside[] = [];
  let last: Promise<unknown> = Promise.resolve();
  let staged: StagedAhead | undefined;

  const memo = createMemo();
  const endedSinceFirst = ({ status }: Moment) => {
    const byNode = new Map(
      status.nodes.map(({ name }) => [
        name,
        endedOn(began.moment.status, status, name),
      ]),
    );
    return (node: string): Aside[] => byNode.get(node) ?? [];
  };

  /** Changes come one after the other, each to what the one before has left. */
  const turn = (
    change: (text: string) => string,
    patch?: string,
  ): Promise<ExecResult> => {
    const result = last.then(async () => {
      const { moment, actions, refused } =
        comingOf(staged, now, patch) ??
        (await advance(member, change(now.text), patch));
      if (refused) return refused;
      const scored = withAssumedScores(began.moment, moment);
      const promoted =
        scored === undefined ? undefined : await advance(member, scored);
      now = promoted?.moment ?? moment;
      turns.push([...actions, ...(promoted?.actions ?? [])]);
      return ok();
    });
    last = result.catch(() => undefined);
    return result;
  };

  /** The cleanups that wait for their turn share it: each turn simulates the whole cluster. */
  let cleanups:
    | { ids: string[]; done: Promise<ExecResult>; after: typeof last }
    | undefined;
  const cleanUp = (id: string): Promise<ExecResult> => {
    if (!cleanups || cleanups.after !== last) {
      const ids: string[] = [];
      const done = turn((text) => {
        if (cleanups?.ids === ids) cleanups = undefined;
        return withoutFailures(text, ...ids);
      });
      cleanups = { ids, done, after: last };
    }
    cleanups.ids.push(id);
    return cleanups.done;
  };

  const answer = async (
    host: Host,
    node: string,
    argv: readonly string[],
    options: ExecOptions,
  ): Promise<ExecResult> => {
    const [program = "", first] = argv;
    const tool = program.split("/").at(-1);
    if (tool === "crm_mon") return ok(now.printed);
    if (tool === "cibadmin" && first === "--query") return ok(now.text);
    if (tool === "cibadmin" && first === "--patch")
      return turn((text) => text, options.stdin ?? "");
    if (tool === "crmadmin") return ok("in state S_IDLE: ok\n");
    if (tool === "crm_resource" && first === "--cleanup")
      return cleanUp(argv[argv.indexOf("--resource") + 1] ?? "");
    if (options.reads !== true && program !== "/usr/sbin/crm_simulate") {
      asides.push({ node, argv });
      return ok();
    }
    // What is asked about the live cluster is asked about this one.
    if (argv.includes("--live-check"))
      return host.exec(
        argv.map((word) => (word === "--live-check" ? "--xml-pipe" : word)),
        { ...options, stdin: now.text },
      );
    const boundary = newBoundary();
    const script =
      program === "/bin/sh" && isOf(options.stdin, now)
        ? continued(options.stdin ?? "", advanceStaged(now.text, boundary))
        : undefined;
    if (script !== undefined) {
      const from = now;
      const { timeoutSeconds = 0 } = options;
      const result = await host.exec(argv, {
        ...options,
        stdin: script,
        timeoutSeconds: timeoutSeconds + simulationSeconds,
      });
      const at = `${result.stdout}${boundary} `.indexOf(`${boundary} `);
      const [stdout, rest] = [
        result.stdout.slice(0, at),
        result.stdout.slice(at),
      ];
      const coming = advanceIn(member, rest, boundary);
      staged = coming && { from, said: stdout, coming };
      return { ...result, stdout };
    }
    const result = await host.exec(argv, options);
    return tool === "systemctl" && first === "show"
      ? {
          ...result,
          stdout: rewriteShown(result.stdout, node, [
            ...memo(endedSinceFirst, now)(node),
            ...asides,
          ]),
        }
      : result;
  };

  const open: OpenHost = async (connection, address) => {
    const host = await real.nodes.open(connection, address);
    return {
      ...host,
      exec: async (argv, options = {}) =>
        answer(
          host,
          (await real.nodes.names.get(address)) ?? "",
          argv,
          options,
        ),
    };
  };
  const session = real.fork(open, { isMuted });
  return {
    session,
    pending: began.actions,
    first: began.moment,
    now: () => now,
    turns,
    asides,
    lose: async (nodes, isQuorate) =>
      paperFrom(
        real,
        isMuted,
        member,
        await advance(member, withLost(now.text, nodes, isQuorate)),
      ),
  };
}

const ok = (stdout = ""): ExecResult => ({ code: 0, stdout, stderr: "" });

export interface Advance {
  readonly moment: Moment;
  readonly actions: readonly SimulatedAction[];
  /** Where the patch was refused: in cibadmin's words. */
  readonly refused?: ExecResult;
}

/** What would come of the change that was staged last: the same script has computed it. */
interface StagedAhead {
  readonly from: Moment;
  /** What staging has printed, the difference included. */
  readonly said: string;
  readonly coming: Advance;
}

/** The same, where it is that change which is made, and nothing has come between. */
function comingOf(
  staged: StagedAhead | undefined,
  now: Moment,
  patch: string | undefined,
): Advance | undefined {
  if (!staged || staged.from !== now || patch === undefined) return undefined;
  const changes = /<\/version>([^]*)<\/diff>/.exec(patch)?.[1];
  const all = /<diff\b[^>]*>([^]*)<\/diff>/.exec(staged.said)?.[1];
  return changes !== undefined && changes === all ? staged.coming : undefined;
}

/** Whether a script works on the configuration of this moment. */
const isOf = (script = "", { text }: Moment): boolean =>
  script !== "" && script.includes(`${splitStatusSection(text)[0]}<status/>`);

const newBoundary = (): string => `paper-${randomBytes(12).toString("hex")}`;

/** Has a node compute what becomes of a configuration, once a patch is applied to it. */
async function advance(
  member: Member,
  text: string,
  patch?: string,
): Promise<Advance> {
  const boundary = newBoundary();
  const { stdout, stderr } = await member.host.exec(["/bin/sh", "-s"], {
    stdin: advanceScript(text, patch, boundary),
    timeoutSeconds: simulationSeconds,
    reads: true,
  });
  const found = advanceIn(member, stdout, boundary);
  if (!found)
    throw new PacemakerError(
      "cluster",
      `what the cluster would do could not be computed on ${member.node}: the script ended early and printed\n` +
        `${indent(`${stdout}${stderr}`.slice(-2000))}\nNothing was changed.`,
      member.host.address,
    );
  return found;
}

/** Reads what such a script has printed; undefined where it ended early. */
function advanceIn(
  member: Member,
  stdout: string,
  boundary: string,
): Advance | undefined {
  const advanced = readAdvanced(stdout, boundary);
  if (!advanced) return undefined;
  const moment: Moment = {
    text: dropOrphanHistory(advanced.cib),
    status: parse(member, "crm_mon", advanced.mon, parseStatus),
    printed: advanced.mon,
  };
  return {
    moment,
    actions: advanced.simulations.flatMap((one) =>
      parse(member, "crm_simulate", one, parseSimulatedActions),
    ),
    ...(advanced.refused ? { refused: advanced.refused } : {}),
  };
}
