/** Parses the command line of the soak. */
import { parseArgs } from "node:util";
import { standbys, type Standby } from "../harness/postfix/standby";
import { suites, type Suite } from "../lab";
import { faultKinds, type FaultKind } from "./chaos/faults";

export const parts = ["chaos", "properties", "preview", "mail", "gateway", "corosync", "machines"] as const;
export type Part = (typeof parts)[number];

const mailKinds = ["network", "delivery", "changes", "refusals", "intake", "operations", "splits"] as const;

export interface SoakOptions {
  readonly help: boolean;
  readonly part: Part;
  /** The requested suite, or the default suites of this soak. */
  readonly suites: readonly Suite[];
  readonly standbys: readonly Standby[];
  /** The kinds of round of "mail". */
  readonly mailKinds: readonly (typeof mailKinds)[number][];
  /** The numbers of nodes of the splits rounds. */
  readonly sizes: readonly number[];
  readonly seed: number;
  readonly messages: number;
  readonly from: number;
  readonly rounds: number;
  /** The faults of "chaos"; undefined: all. */
  readonly kinds?: FaultKind[];
  readonly isQuick: boolean;
  readonly lab?: string;
  readonly keep: boolean;
  readonly log?: string;
  readonly path?: string;
}

export const usage = `Usage: npm run soak -- chaos|properties|preview|mail|gateway|corosync|machines [OPTIONS]
       npm run soak -- scenarios [--suite NAME] [PART_OF_A_PATH...]

chaos        changes two stacks with the Pulumi CLI while it injects faults, and checks the cluster after each round
properties   runs the handlers on random CIB files, and checks that the configuration and the state of unrelated
             resources do not change
preview      changes a random program at random, after an operator has changed the cluster, and compares what
             "npx pulumi-pacemaker preview" predicts with what Pacemaker then does. Both chaos and preview check in Pacemaker's
             log that no resource starts where the programs forbid it
mail         composes configurations of Postfix and draws faults from them, cold and then hot. "explain --check" must agree with
             remote clients, the check may not move the address from a node that takes mail, and no message may be lost.
             Its delivery rounds draw planned moves, power cuts and faults of the delivery under ten clients. No client may
             see an error in a planned move, and each accepted message must reach a relay. Its network rounds draw a link,
             a port, a route or an address that fails. A client behind a router must be served whenever a node could do so.
             Its rounds of changes draw settings that only work together, and change them under numbered mail. No client may
             see an error, and each message must reach a next hop of the old or the new configuration.
             Its rounds of refusals draw next hops that refuse a node, a login or a recipient, with moves, power cuts and blips
             of a link under systemd-networkd. Each accepted message must be delivered, or returned because of its recipient.
             Its operations rounds follow the production guide, and draw routine steps and an outage. If the alerts or the
             check then claim a standby, a client must be served after a power cut of the active node. Its splits rounds draw
             splits, stalls, power cuts, boots and updates for a stack with "waitForQuorum: false". Mail must be taken whenever
             a node could take it, none may be lost, and each round must end with one holder and OK, without a repair
gateway      submits mail to examples/mail-gateway, cold and then hot, through each kind of failover and a killed milter. No
             message may be lost or delivered unfiltered, and none may be unsigned unless the milter was killed
corosync     changes the options, the nodes and the quorum device of a Cluster, in valid and invalid ways. After each "up" the
             service must not have stopped, and corosync must start from the file of every node
machines     draws faults of two virtual machines with a watchdog and a replicated spool, singly and in pairs. No message may be
             lost without the user's consent, two nodes may never be primary, and no node that has kept quorum may be reset
scenarios    runs the test files of soak/scenarios, which are too long or too heavy for the test suite

  --seed N       the random seed: the same seed gives the same rounds (a new one, which is printed)
  --rounds N     the number of rounds (100; mail, corosync, machines: 20)
  --from K       the first round: with --rounds 1, only that round is repeated (1)
  --suite NAME   bookworm or trixie (bookworm; preview, gateway, machines, mail without operations: both)
  --standby KIND mail, gateway: only cold or only hot (both)
  --only KIND    mail: only the network, delivery, changes, refusals, intake, operations or splits rounds (the first five)
  --nodes N      mail with --only splits: 2 or 3 nodes (both)
  --messages N   gateway: the minimum number of messages for each fault (200)
  --path PATH    properties: the path that fast-check printed for a failed case
  --fault NAME   chaos: only this fault; may be repeated (all: ${faultKinds.join(", ")})
  --quick        chaos: one short fault in each round
  --lab NAME     use this lab and leave it up, instead of one of its own (not for corosync, operations and splits)
  --keep         leave the lab up
  --log FILE     chaos, preview, corosync: the log file, with a line of JSON for each round
                 (soak-PART-SEED.log in the system's folder for temporary files)`;

export function parseArguments(words: readonly string[]): SoakOptions {
  const { values, positionals } = parseArgs({
    args: [...words],
    allowPositionals: true,
    options: {
      help: { type: "boolean", short: "h", default: false },
      seed: { type: "string" },
      rounds: { type: "string" },
      from: { type: "string" },
      suite: { type: "string" },
      standby: { type: "string" },
      only: { type: "string" },
      nodes: { type: "string" },
      messages: { type: "string", default: "200" },
      fault: { type: "string", multiple: true },
      quick: { type: "boolean", default: false },
      lab: { type: "string" },
      keep: { type: "boolean", default: false },
      log: { type: "string" },
      path: { type: "string" },
    },
  });
  const part = parts.find((name) => name === positionals[0]);
  if (!values.help && (!part || positionals.length > 1)) throw new Error(`Specify one of ${parts.join(", ")}.`);
  if ((part === "corosync" || values.only === "operations" || values.only === "splits") && values.lab !== undefined)
    throw new Error(`The ${part} soak needs new machines, so it cannot use --lab.`);
  const suite = suites.find((name) => name === values.suite);
  if (values.suite !== undefined && !suite) throw new Error(`"${values.suite}" is not a suite.`);
  if (part === "machines" && values.lab !== undefined && !suite)
    throw new Error("With --lab, the machines soak needs the --suite of that lab.");
  const standby = standbys.find((name) => name === values.standby);
  if (values.standby !== undefined && !standby)
    throw new Error(`--standby takes cold or hot, not "${values.standby}".`);
  const only = mailKinds.find((name) => name === values.only);
  if (values.only !== undefined && !only)
    throw new Error(`--only takes one of ${mailKinds.join(", ")}, not "${values.only}".`);
  const sizes = [2, 3].filter((size) => String(size) === (values.nodes ?? String(size)));
  if (sizes.length === 0) throw new Error(`--nodes takes 2 or 3, not "${values.nodes}".`);
  if (values.nodes !== undefined && only !== "splits") throw new Error("--nodes needs --only splits.");
  const kinds = values.fault?.map((word) => {
    const kind = faultKinds.find((name) => name === word);
    if (!kind) throw new Error(`"${word}" is not one of ${faultKinds.join(", ")}.`);
    return kind;
  });
  return {
    help: values.help,
    part: part ?? "chaos",
    suites: suite
      ? [suite]
      : (part === "mail" && only !== "operations") || part === "gateway" || part === "preview" || part === "machines"
        ? suites
        : ["bookworm"],
    standbys: standby ? [standby] : standbys,
    mailKinds: only ? [only] : mailKinds.filter((kind) => kind !== "operations" && kind !== "splits"),
    sizes,
    messages: parseInteger("--messages", values.messages),
    seed: values.seed === undefined ? Math.floor(Math.random() * 1_000_000) : parseInteger("--seed", values.seed, 0),
    from: parseInteger("--from", values.from ?? "1"),
    rounds: parseInteger(
      "--rounds",
      values.rounds ?? (part === "corosync" || part === "mail" || part === "machines" ? "20" : "100"),
    ),
    ...(kinds === undefined ? {} : { kinds }),
    isQuick: values.quick,
    ...(values.lab === undefined ? {} : { lab: values.lab }),
    keep: values.keep,
    ...(values.path === undefined ? {} : { path: values.path }),
    ...(values.log === undefined ? {} : { log: values.log }),
  };
}

function parseInteger(option: string, text: string, least = 1): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < least)
    throw new Error(`${option} takes an integer of at least ${least}, not "${text}".`);
  return number;
}
