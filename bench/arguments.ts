/** The command line of the measurements, as data. */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { suites, type Suite } from "../lab";
import type { Family } from "../lab/serviceNetwork";
import { forms, groups, languages, type DailyOptions } from "./daily/options";
import { twoNodeFaults, twoNodeSides, type TwoNodeFault, type TwoNodeSide } from "./twoNodesFigures";

export const parts = [
  "failover",
  "drill",
  "requires",
  "intake",
  "moves",
  "idle-move",
  "two-nodes",
  "keepalived",
  "hang",
  "smtp",
  "cost",
  "scale",
  "clusters",
  "formation",
  "replication",
  "fencing",
  "placement",
  "writers",
  "preview",
  "preview-changes",
  "size",
  "daily",
] as const;
export type Part = (typeof parts)[number];

export interface BenchOptions {
  help: boolean;
  /** Nothing is measured: the files are written again from results.json. */
  report: boolean;
  suite: Suite;
  /** How often each thing is measured. */
  rounds: number;
  /** The same for the parts "drill", "intake", "moves", "two-nodes", "replication" and "fencing", whose rounds are long. */
  drillRounds: number;
  only: Part[];
  /** What the part "two-nodes" measures. */
  faults: readonly TwoNodeFault[];
  sides: readonly TwoNodeSide[];
  /** With this, our side has the times that pacemaker/model/timing.ts derives, in place of those of the guide. */
  toleratedPauseMs: number | undefined;
  /** The family of the floating address in the part "two-nodes", and whether keepalived has short times there. */
  family: Family;
  isKeepalivedFast: boolean;
  /** How many primitives, in groups of five. */
  sizes: number[];
  /** How many clusters at once. */
  clusters: number;
  /** How many rounds of concurrent writers. */
  writerRounds: number;
  daily: DailyOptions;
  /** The lab is left up at the end, and one that is up is used. */
  keep: boolean;
  /** Where results.json and results.svg go. */
  out: string;
}

export const usage = `Usage: npm run bench -- [OPTIONS]

Measures on a lab of its own, which it brings up and takes down again. After each part it writes results.json,
results.svg and the tables of docs/internals/measurements.md.

  --only PART      may be repeated (default: all). The figures of the other parts stay as they were
                     failover         a planned failover with timeouts of 5 s
                     drill            every kind of fault, cold and hot, with and without healthCheck (slow)
                     requires         a planned failover with and without required services, cold and hot
                     intake           a full queue and a hung policy server, beside a hung Postfix (slow)
                     moves            a planned move, a kill, a hang and a power cut, without and with gracePeriod (slow)
                     idle-move        how long clients wait in a planned move beside an idle connection
                     two-nodes        the guide's program on two nodes beside keepalived: faults, bad days, idle cost (slow)
                     keepalived       moves, crashes and dead links, with default and fast values, beside keepalived (slow)
                     hang             the same for a hung Postfix
                     smtp             up and destroy of an SmtpStack, beside pcs and Ansible
                     cost             processor time, up and state of the cold program, beside only an address
                     scale            many addresses (slow)
                     clusters         many clusters in one program (slow)
                     formation        from machines without a cluster to a greeting, beside pcs; a power cut (slow)
                     replication      a dead node of examples/replicated-mail, beside a planned move (slow)
                     fencing          a power cut of the guide's program, with each kind of fencing, on virtual machines (slow)
                     placement        whether Postfix ever runs without its address
                     writers          whether concurrent writers lose changes (slow)
                     preview          a preview of new addresses
                     preview-changes  a preview of changed addresses (slow)
                     size             lint, status, graph and adopt of 300 and 3000 primitives (needs no lab)
                     daily            updates and commands of a MailRelay with large tables, queues and logs. Its
                                      figures are only printed, and a row that fails gives the exit code 1 (slow)
  --rounds N       how often each is measured (5; "drill", "intake", "moves", "two-nodes", "replication" and
                   "fencing": 3)
  --rows LIST      for "two-nodes", with --out: only the faults whose names contain one of these texts (all)
                     ${twoNodeFaults.join("\n                     ")}
  --side NAME      for "two-nodes", with --out: only ours, or only keepalived (both)
  --pause MS       for "two-nodes", with --out: derive our times from this tolerated pause (the default of a MailRelay)
  --ipv6           for "two-nodes", with --out: the floating address is an IPv6 address
  --fast-keepalived  for "two-nodes", with --out: keepalived has advert_int 0.1, and checks each second
  --sizes LIST     numbers of addresses, in groups of five (10,100,300). The previews take the largest. Above 100,
                   "scale" creates them once, and with Pulumi alone
  --clusters N     for "clusters" (10)
  --writers N      rounds of "writers" (200)
  --groups LIST    for "daily": only these groups of rows (all)
                     line        one new line among 5,000, by path and as text, beside Ansible
                     updates     each kind of update and preview, with 5,000, 50,000 and 500,000 entries
                     commands    status, explain --check and lint, with the same tables
                     large       one new line among 5,000, 200,000 and 2,000,000, by path
                     large-text  one new line among 5,000 and 200,000, as text
                     standby     standby and unstandby of the active node
                     queues      queues, queues --list and explain, with 1,000, 10,000 and 100,000 messages
                     trace       trace in 10 MB, 100 MB and 1 GB of log, beside grep
  --table FORM     for "daily": path or text, in the groups that name no form (path)
  --language NAME  for "daily": typescript or javascript, of the relay's program and the empty one (typescript)
  --shrink N       for "daily": divide every size by N (1)
  --suite NAME     bookworm or trixie (bookworm)
  --out FOLDER     where results.json and results.svg go (bench; of another suite, bench/SUITE). With any
                   folder but bench, docs/internals/measurements.md stays as it is
  --report         measure nothing, and write the files again from results.json
  --keep           leave the lab up, and use one that is`;

export function parseArguments(words: readonly string[]): BenchOptions {
  const { values } = parseArgs({
    args: [...words],
    options: {
      help: { type: "boolean", short: "h", default: false },
      report: { type: "boolean", default: false },
      only: { type: "string", multiple: true, default: [] },
      rounds: { type: "string" },
      rows: { type: "string" },
      side: { type: "string" },
      pause: { type: "string" },
      ipv6: { type: "boolean" },
      "fast-keepalived": { type: "boolean" },
      sizes: { type: "string", default: "10,100,300" },
      clusters: { type: "string", default: "10" },
      writers: { type: "string", default: "200" },
      groups: { type: "string", default: groups.join(",") },
      table: { type: "string", default: "path" },
      language: { type: "string", default: "typescript" },
      shrink: { type: "string", default: "1" },
      suite: { type: "string", default: "bookworm" },
      out: { type: "string" },
      keep: { type: "boolean", default: false },
    },
  });
  const suite = suites.find((name) => name === values.suite);
  if (!suite) throw new Error(`"${values.suite}" is no suite.`);
  const only = values.only.flatMap((names) => names.split(","));
  for (const name of only)
    if (!(parts as readonly string[]).includes(name)) throw new Error(`"${name}" is none of ${parts.join(", ")}.`);
  const sides = twoNodeSides.filter((name) => name === (values.side ?? name));
  if (sides.length === 0) throw new Error(`--side takes ${twoNodeSides.join(" or ")}, not "${values.side}".`);
  const variation = (["rows", "side", "pause", "ipv6", "fast-keepalived"] as const).find((name) => name in values);
  if (variation && values.out === undefined)
    throw new Error(`--${variation} needs --out, because the stored results come from a whole run with the defaults.`);
  return {
    help: values.help,
    report: values.report,
    suite,
    rounds: count("--rounds", values.rounds ?? "5"),
    drillRounds: count("--rounds", values.rounds ?? "3"),
    only: only.length > 0 ? (only as Part[]) : [...parts],
    faults: values.rows === undefined ? twoNodeFaults : faultsNamedBy(values.rows.split(",")),
    sides,
    family: values.ipv6 ? 6 : 4,
    isKeepalivedFast: values["fast-keepalived"] ?? false,
    toleratedPauseMs: values.pause === undefined ? undefined : count("--pause", values.pause),
    sizes: values.sizes.split(",").map((size) => count("--sizes", size)),
    clusters: count("--clusters", values.clusters),
    writerRounds: count("--writers", values.writers),
    daily: {
      groups: values.groups.split(",").map((name) => oneOf("--groups", groups, name)),
      form: oneOf("--table", forms, values.table),
      language: oneOf("--language", languages, values.language),
      shrink: count("--shrink", values.shrink),
    },
    keep: values.keep,
    out: resolve(values.out ?? folderOf(suite)),
  };
}

/** Where the repository keeps the results of a suite. */
export function folderOf(suite: Suite): string {
  return suite === "bookworm" ? __dirname : join(__dirname, suite);
}

function faultsNamedBy(texts: readonly string[]): TwoNodeFault[] {
  for (const text of texts)
    if (!twoNodeFaults.some((name) => name.includes(text)))
      throw new Error(`"${text}" is in none of ${twoNodeFaults.join(", ")}.`);
  return twoNodeFaults.filter((name) => texts.some((text) => name.includes(text)));
}

function oneOf<Name extends string>(option: string, names: readonly Name[], text: string): Name {
  const name = names.find((one) => one === text);
  if (!name) throw new Error(`${option} takes ${names.join(", ")}, not "${text}".`);
  return name;
}

function count(option: string, text: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1)
    throw new Error(`${option} takes whole numbers from 1 on, not "${text}".`);
  return number;
}
