/** Finds the parts that can get a fault in what a node has: its configuration, its processes and its queue. */
import type { Lab } from "../../../lab";
import { sh } from "../../../harness/postfix/stack";
import { tableFolder } from "../../../harness/intake/compose";
import { queue } from "../../../harness/intake/nodes";
import { isShared, serverAt, unitOf, type Server } from "../../../harness/intake/servers";

export type Target =
  | { readonly kind: "file" | "queue"; readonly name: string }
  | { readonly kind: "server"; readonly name: string; readonly server: Server }
  /** `services` are those of master.cf that run the program, as NAME/TYPE. The master has none. */
  | { readonly kind: "daemon"; readonly name: string; readonly services: readonly string[] };

/** What was read on a node. */
export interface Survey {
  /** The output of `postconf -nx`. */
  readonly main: string;
  /** The output of `postconf -M`. */
  readonly master: string;
  /** The text of the tables, which can name servers too. */
  readonly tables: string;
  readonly resolver: string;
  /** The names of the master and of its children. */
  readonly processes: readonly string[];
  readonly activeUnits: readonly string[];
}

const separator = "=== next";

export async function surveyNode(lab: Lab, node: string): Promise<Survey> {
  const commands = [
    "postconf -nx",
    "postconf -M",
    `grep -rIh '' ${tableFolder}`,
    "cat /etc/resolv.conf",
    `master=$(pgrep -xo master) && ps -o comm= -p "$master" --ppid "$master"`,
    "systemctl list-units --state=active --plain --no-legend 'soak-*' | cut -d. -f1",
  ];
  const printed = await sh(lab, node, commands.map((command) => `${command} || :; echo ${separator}`).join("\n"));
  const [main = "", master = "", tables = "", resolver = "", processes = "", units = ""] = printed.split(separator);
  const words = (text: string): string[] => text.split(/\s+/).filter(Boolean);
  return { main, master, tables, resolver, processes: words(processes), activeUnits: words(units) };
}

const unique = (names: readonly string[]): string[] => [...new Set(names)].sort();

/** Postfix reads the built file of an indexed table, and not its source. */
function filesIn(settings: string): string[] {
  const paths = [...settings.replace(/^\w+_(path|directory) =.*/gm, "").matchAll(/(?:(\w+):|[\s=])(\/[^\s,}]+)/g)];
  return unique(paths.map(([, type, path]) => (type === "hash" || type === "btree" ? `${path}.db` : path!)));
}

function serversIn({ main, master, tables, resolver }: Survey): Server[] {
  const endpoints = [
    ...([main, master, tables].join("\n").match(/(?<=(inet|tcp):)[\d.]+:\d+|(?<=unix:)\/[^\s,}]+/g) ?? []),
    ...(resolver.match(/(?<=^nameserver )\S+/gm) ?? []).map((address) => `${address}:53`),
  ];
  return [...new Set(unique(endpoints).flatMap((endpoint) => serverAt(endpoint) ?? []))];
}

function servicesOf(master: string, program: string): string[] {
  const rows = master.split("\n").map((line) => line.split(/\s+/));
  return rows.filter((fields) => fields[7] === program).map(([name, type]) => `${name}/${type}`);
}

export function targetsOf(survey: Survey): Target[] {
  // The other paths in master.cf are the programs of delivery services, most of which are not installed.
  const overrides = survey.master.match(/(?<= -o )\S+/g) ?? [];
  return [
    ...filesIn([survey.main, ...overrides].join("\n")).map((name): Target => ({ kind: "file", name })),
    ...serversIn(survey)
      .filter((server) => isShared(server) || survey.activeUnits.includes(unitOf(server)))
      .map((server): Target => ({ kind: "server", name: unitOf(server), server })),
    ...unique(survey.processes).map((name): Target => ({
      kind: "daemon",
      name,
      services: servicesOf(survey.master, name),
    })),
    { kind: "queue", name: queue },
  ];
}
