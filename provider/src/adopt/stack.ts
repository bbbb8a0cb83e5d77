/** Postfix and its address, as an SmtpStack declares them. */
import { isDeepStrictEqual } from "node:util";
import { indexBy, indexById } from "../model/lookup";
import { hotMeta } from "../postfix/hotStandby";
import { usualInterval } from "../lifecycle/commonSchema";
import type { Declaration, Inputs } from "./declaration";
import {
  asHealthCheck,
  checkedBy,
  isCheck,
  type HealthCheck,
} from "./healthCheck";

export interface Stack {
  /** What Pulumi calls it, and what its usual ids begin with. */
  readonly name: string;
  /** The component's own. */
  readonly inputs: Inputs;
  readonly address: Declaration;
  readonly service: Declaration;
  readonly group: Declaration;
  readonly parts: readonly Declaration[];
}

/** What the component says of its parts, where the program does not. */
const usualService = { unit: "postfix", followWrapper: true };
const usualPorts = [25];

const isPostfix = ({ inputs }: Declaration) =>
  /^postfix(@|$)/.test(String(inputs.unit));

/** Returns a function that declares a group that an SmtpStack could have made just as that does; the others stay as they are. */
export function asStacks(
  declarations: readonly Declaration[],
): (one: Declaration) => Declaration {
  const isOnly = declarations.filter(isPostfix).length === 1;
  const changed = new Map(
    partsIn(declarations).flatMap(({ address, service, group, check }) => {
      // Of several instances, which one it is must be said.
      const isUsual =
        isOnly &&
        ["postfix", "postfix@-"].includes(String(service.inputs.unit));
      const parts = [
        withInputs(service, isUsual ? usualService : { followWrapper: false }),
        withInputs(group, { listeningPorts: usualPorts }),
      ] as const;
      return inputsOf(address, ...parts, check)
        ? parts.map((one) => [one.id, one] as const)
        : [];
    }),
  );
  return (one) => {
    const other = changed.get(one.id);
    return other?.kind === one.kind ? other : one;
  };
}

const withInputs = (one: Declaration, inputs: Inputs): Declaration => ({
  ...one,
  inputs: { ...one.inputs, ...inputs },
});

/** The groups that begin with an address and have Postfix after it, under whatever ids. */
function partsIn(declarations: readonly Declaration[]): (Pick<
  Stack,
  "address" | "service" | "group"
> & {
  readonly check: HealthCheck | undefined;
})[] {
  const withId = indexById(declarations);
  const checksOf = indexBy(declarations.filter(isCheck), (one) => [
    checkedBy(one),
  ]);
  return declarations.flatMap((group) => {
    if (group.kind !== "resourceGroup") return [];
    const members = (group.inputs.members as string[]).map((member) =>
      withId([member]).find(({ kind }) =>
        ["floatingIp", "systemdResource"].includes(kind),
      ),
    );
    const [address] = members;
    const service = members.find((one) => one && isPostfix(one));
    if (address?.kind !== "floatingIp" || !service) return [];
    const [found] = checksOf([service.id]);
    const check = found && asHealthCheck(found, address, withId);
    return [{ address, service, group, check }];
  });
}

/** The groups that are declared as an SmtpStack declares its own. */
export function stacksIn(declarations: readonly Declaration[]): Stack[] {
  const groups = new Set(
    declarations
      .filter(({ kind }) => kind === "resourceGroup")
      .map(({ id }) => id),
  );
  return partsIn(declarations).flatMap(({ address, service, group, check }) => {
    const inputs = inputsOf(address, service, group, check);
    if (!inputs) return [];
    const short = group.id.replace(/(?<=.)-stack$/, "");
    const name = groups.has(short) ? group.id : short;
    const ids = {
      ...(address.id === `${name}_ip` ? {} : { ip: address.id }),
      ...(service.id === `${name}_service` ? {} : { service: service.id }),
      ...(group.id === `${name}-stack` ? {} : { group: group.id }),
      ...(!check || check.id === `${name}_check` ? {} : { check: check.id }),
    };
    return [
      {
        ...{ name, address, service, group },
        inputs: Object.keys(ids).length > 0 ? { ...inputs, ids } : inputs,
        parts: [address, service, group, ...(check?.parts ?? [])],
      },
    ];
  });
}

/** The component's inputs; undefined where it cannot say all that is declared. */
function inputsOf(
  address: Declaration,
  service: Declaration,
  group: Declaration,
  check: HealthCheck | undefined,
): Inputs | undefined {
  const {
    ip,
    cidrNetmask,
    nic,
    monitorInterval: own,
    ...ofAddress
  } = address.inputs;
  const { unit, followWrapper, monitorInterval, timeouts, ...ofService } =
    service.inputs;
  const { members, standby, listeningPorts, ...ofGroup } = group.inputs as {
    members: readonly string[];
    standby?: string;
    listeningPorts?: readonly number[];
  };
  const common = { group: group.id };
  const at = members.indexOf(service.id);
  const isWhole =
    cidrNetmask !== undefined &&
    isDeepStrictEqual(ofAddress, common) &&
    isDeepStrictEqual(ofService, {
      ...common,
      ...(check ? { reportCrashes: true } : {}),
      ...(standby === undefined
        ? {}
        : { standby, meta: hotMeta, addresses: [ip] }),
    }) &&
    listeningPorts !== undefined &&
    isDeepStrictEqual(ofGroup, {});
  if (!isWhole) return undefined;
  const further = [
    ...members.slice(1, at).map((id) => ({ id, place: "before" })),
    ...members.slice(at + 1),
  ];
  return Object.fromEntries(
    Object.entries({
      ...{ ip, cidrNetmask, nic },
      unit: followWrapper === true ? undefined : unit,
      ...{ standby, monitorInterval },
      ipMonitorInterval:
        own === monitorInterval ? undefined : (own ?? usualInterval),
      timeouts,
      listeningPorts: isDeepStrictEqual(listeningPorts, usualPorts)
        ? undefined
        : listeningPorts,
      members: further.length > 0 ? further : undefined,
      healthCheck: check?.inputs,
    }).filter(([, value]) => value !== undefined),
  );
}
