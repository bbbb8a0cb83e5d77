/**
 * Reads pacemaker.log of Pacemaker 2.1 and 3.0. For each transition, the scheduler on the DC logs the tickets and what is
 * to become of every resource. The DC's controller then logs each action when it begins and when it is confirmed.
 */
import { logTime } from "../../harness/life/logTime";
import type { Action, Instance, Situation } from "./allowed";

/** A start or a promotion that the DC has initiated. */
export interface LoggedAction extends Action {
  /** When the scheduler began to compute the transition, in milliseconds. */
  readonly decidedAt: number;
  readonly situation: Situation;
  /** The scheduler's lines about the transition, and the line that initiates the action. */
  readonly lines: readonly string[];
}

/** A change of the CIB's configuration. */
export interface LoggedChange {
  readonly what: "constraint removed" | "disabled" | "primitive added";
  readonly id: string;
  /** The agent of an added primitive. */
  readonly agent?: string;
  readonly at: number;
  readonly line: string;
}

export interface History {
  readonly actions: readonly LoggedAction[];
  readonly changes: readonly LoggedChange[];
}

/** An extended regular expression for grep that keeps every line that `readLogs` needs. */
export const relevantLines = [
  "pacemaker-schedulerd.*(Actions: |Leave |have ticket|Calculated transition)",
  "pacemaker-controld.*(Processing graph|Initiating (start|promote) |_(start|promote)_0 on .* confirmed)",
  "pacemaker-based.*info: (\\+|--) ?.*(/cib/configuration|<(primitive|group|clone) |target-role)",
].join("|");

/** @param logs the text of each node's log */
export function readLogs(logs: readonly string[]): History {
  const lines = logs.map((text) => text.split("\n"));
  return {
    actions: lines.flatMap(actionsIn).sort((a, b) => a.decidedAt - b.decidedAt),
    changes: lines.flatMap(changesIn).sort((a, b) => a.at - b.at),
  };
}

/** "db:1" is an instance of the cloned primitive "db". */
const withoutInstance = (name: string): string => name.replace(/:\d+$/, "");

interface Transition {
  readonly placed: Instance[];
  readonly running: Instance[];
  readonly tickets: string[];
  readonly lines: string[];
}

function actionsIn(lines: readonly string[]): LoggedAction[] {
  const actions: LoggedAction[] = [];
  const calculated = new Map<string, Transition>();
  let pending: string[] = [];
  let current: Transition | undefined;
  for (const line of lines) {
    if (line.includes("pacemaker-schedulerd")) {
      const [, number] = /Calculated transition (\d+)/.exec(line) ?? [];
      if (/Actions: |Leave |have ticket/.test(line)) pending.push(line);
      if (number === undefined) continue;
      calculated.set(number, transitionOf([...pending, line]));
      pending = [];
      continue;
    }
    const [, graph] = /Processing graph (\d+)/.exec(line) ?? [];
    if (graph !== undefined) current = calculated.get(graph);
    // A transition that was calculated before the first line belongs to whatever came before.
    if (!current) continue;
    const confirmed = /\((\S+)_(start|promote)_0 on (\S+)\) confirmed: ok/i.exec(line);
    if (confirmed) {
      const { id, node, task } = actionOf(confirmed);
      current.running.push({ id, node, isPromoted: task === "promote" });
    }
    const initiated = /Initiating \w+ operation (\S+)_(start|promote)_0 (?:locally )?on (\S+)/.exec(line);
    if (!initiated) continue;
    const { placed, running, tickets } = current;
    actions.push({
      ...actionOf(initiated),
      decidedAt: logTime(current.lines[0]!),
      situation: { placed, running: [...running], tickets },
      lines: [...current.lines, line],
    });
  }
  return actions;
}

function actionOf([, name = "", task, node = ""]: RegExpExecArray): Action {
  return { id: withoutInstance(name), task: task as Action["task"], node };
}

/**
 * Reads lines such as these:
 *
 *     Leave   db:1    (Unpromoted node-01)
 *     Actions: Move       web     ( node-01 -> node-02 )
 *     Actions: Promote    db:0    ( Stopped -> Promoted node-03 )
 */
function transitionOf(lines: string[]): Transition {
  const found: Transition = { placed: [], running: [], tickets: [], lines };
  for (const line of lines) {
    const [, ticket] = /We have ticket '([^']+)'/.exec(line) ?? [];
    if (ticket !== undefined) found.tickets.push(ticket);
    const [, verb = "", name, details = ""] = /(?:Actions|info): +([A-Z][\w-]+)\s+(\S+)\s+\(([^)]*)\)/.exec(line) ?? [];
    if (name === undefined || verb === "Stop") continue;
    const [from = [], to = from] = details.split("->").map((side) => side.trim().split(/\s+/));
    // The role may stand before or after the node.
    const node = to.filter((word) => !/^(Promoted|Unpromoted)$/.test(word)).at(-1)!;
    if (to.includes("Stopped")) continue;
    const instance = {
      id: withoutInstance(name),
      node,
      // A move that keeps the role names it only on the left.
      isPromoted: (to.length > 1 ? to : from).includes("Promoted"),
    };
    found.placed.push(instance);
    if (["Leave", "Reload"].includes(verb)) found.running.push(instance);
    else if (["Promote", "Demote"].includes(verb) && !from.includes("Stopped"))
      found.running.push({ ...instance, isPromoted: false });
  }
  return found;
}

/** Reads the differences that the CIB manager logs. An added element continues over several lines. */
function changesIn(lines: readonly string[]): LoggedChange[] {
  const changes: LoggedChange[] = [];
  let resource = "";
  for (const line of lines) {
    const [, sign, text = ""] = /pacemaker-based.*?info: (\+\+?|--) +(.*)/.exec(line) ?? [];
    if (sign === undefined) continue;
    const add = (change: Omit<LoggedChange, "at" | "line">): void =>
      void changes.push({ ...change, at: logTime(line), line });
    if (sign === "--") {
      const [, id] = /\/constraints\/rsc_\w+\[@id='([^']+)'\]$/.exec(text) ?? [];
      if (id !== undefined) add({ what: "constraint removed", id });
      continue;
    }
    const attribute = (name: string): string | undefined => new RegExp(`<[^>]* ${name}="([^"]*)"`).exec(text)?.[1];
    const path = [...text.matchAll(/\/(?:primitive|group|clone)\[@id='([^']+)'/g)];
    resource = /<(primitive|group|clone) /.test(text) ? (attribute("id") ?? "") : (path.at(-1)?.[1] ?? resource);
    if (text.includes("<primitive ")) {
      const agent = ["class", "provider", "type"].map(attribute).join(":");
      add({ what: "primitive added", id: resource, agent });
    }
    if (/target-role/.test(text) && /value="?Stopped/.test(text)) add({ what: "disabled", id: resource });
  }
  return changes;
}
