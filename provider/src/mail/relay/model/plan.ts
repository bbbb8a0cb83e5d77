/** The pure functions from the inputs of a MailRelay to those of its children. */
import { isIPv6 } from "node:net";
import { parseDuration } from "../../../pacemaker/model/values";
import { defaultToleratedPauseMs, timingOf } from "../../../pacemaker/model/timing";
import type { MainValue } from "../../configuration/model/desiredFiles";
import type { Expectation } from "../../configuration/model/policy";
import { parseNetwork, type FileContents, type GivenPostfix, type MachineInputs, type RelayInputs } from "./inputs";
import { findInputProblems, findMachineProblems, findContradictions } from "./checkInputs";
import { dkimFiles, dkimRecords } from "./dkim";
import { deriveExpectations, partsOf, type Part } from "./parts";
import { loginFiles } from "./logins";
import { splitList } from "../../configuration/model/syntax";

export type Planned<Plan> = { readonly plan: Plan } | { readonly problems: readonly string[] };

export interface MachinePlan extends ReturnType<typeof timingOf> {
  readonly hosts: string[];
  /** The nodes that have more than an ssh address. */
  readonly nodes: { readonly host: string }[] | undefined;
  readonly ip: string;
  readonly cidrNetmask: number;
}

export function planMachines(inputs: MachineInputs): Planned<MachinePlan> {
  const problems = findMachineProblems(inputs);
  if (problems.length > 0) return { problems };
  const { nodes, address, toleratedPause } = inputs;
  const detailed = nodes.filter((node) => typeof node !== "string");
  const { ip, prefix } = parseNetwork(address)!;
  const timing = timingOf({
    toleratedPauseMs: toleratedPause === undefined ? defaultToleratedPauseMs : parseDuration(toleratedPause)!,
    nodes: nodes.length,
    links: Math.max(1, ...detailed.map(({ addresses = [] }) => addresses.length)),
  });
  const hosts = nodes.map((node) => (typeof node === "string" ? node : node.host));
  return { plan: { ...timing, hosts, nodes: detailed.length > 0 ? detailed : undefined, ip, cidrNetmask: prefix } };
}

export interface MailPlan {
  readonly main: Record<string, MainValue>;
  readonly master: Record<string, string | null>;
  readonly maps: Record<string, unknown>;
  /** Those that follow from the inputs. */
  readonly expect: Expectation[];
  /** Empty without the input that they serve. */
  readonly dkimFiles: FileContents;
  readonly loginFiles: FileContents;
  readonly dnsRecords: { name: string; type: string; value: string }[];
}

/** Returns a list of the program with the relay's own items around it. */
function withItems(first: readonly string[], given: MainValue | undefined, last: readonly string[]): MainValue {
  if (typeof given === "object" && given !== null && "perNode" in given) {
    const entries = Object.entries(given.perNode).map(
      ([node, value]) => [node, withItems(first, value, last)] as const,
    );
    return { perNode: Object.fromEntries(entries) };
  }
  const own = [given ?? []]
    .flat()
    .map(String)
    .filter((item) => item.trim() !== "");
  const isNew = (item: string): boolean => !own.flatMap(splitList).includes(item);
  return [...first.filter(isNew), ...own, ...last.filter(isNew)].join(", ");
}

const definedIn = <Value>(values: Readonly<Record<string, Value | undefined>> = {}): Record<string, Value> =>
  Object.fromEntries(Object.entries(values).filter((entry): entry is [string, Value] => entry[1] !== undefined));

function configurationOf(
  parts: readonly Part[],
  postfix: GivenPostfix = {},
): Pick<MailPlan, "main" | "master" | "maps"> {
  const all = (kind: "fixed" | "defaults" | "first" | "last" | "master"): Record<string, string> =>
    Object.fromEntries(parts.flatMap((part) => Object.entries(part[kind] ?? {})));
  const itemsOf = (kind: "first" | "last", name: string): string[] => parts.flatMap((part) => part[kind]?.[name] ?? []);
  const lists = Object.keys({ ...all("first"), ...all("last") }).map(
    (name) => [name, withItems(itemsOf("first", name), postfix.main?.[name], itemsOf("last", name))] as const,
  );
  const maps = parts
    .flatMap((part) => Object.entries(part.maps ?? {}))
    .map(([name, map]) => [name, { ...(typeof map === "string" ? { content: map } : map), mode: "0640" }] as const);
  return {
    main: { ...all("defaults"), ...definedIn(postfix.main), ...all("fixed"), ...Object.fromEntries(lists) },
    master: { ...definedIn(postfix.master), ...all("master") },
    maps: { ...postfix.maps, ...Object.fromEntries(maps) },
  };
}

export function planMail(inputs: RelayInputs): Planned<MailPlan> {
  const invalid = findInputProblems(inputs);
  if (invalid.length > 0) return { problems: invalid };
  const parts = partsOf(inputs);
  const problems = findContradictions(inputs, parts);
  if (problems.length > 0) return { problems };
  const { address, hostname, relayFrom, submission, dkim, postfix } = inputs;
  const { ip } = parseNetwork(address)!;
  const ofAddress = hostname === undefined ? [] : [{ name: hostname, type: isIPv6(ip) ? "AAAA" : "A", value: ip }];
  return {
    plan: {
      ...configurationOf(parts, postfix),
      expect: deriveExpectations(inputs),
      dkimFiles: dkim ? dkimFiles(dkim, relayFrom) : {},
      loginFiles: submission ? loginFiles(submission.users, hostname ?? address) : {},
      dnsRecords: [...ofAddress, ...dkimRecords(dkim ?? {})],
    },
  };
}
