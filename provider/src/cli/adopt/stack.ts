/** Recognizes groups of a floating IP and Postfix that can be declared as an SmtpStack. */
import { isDeepStrictEqual } from "node:util";
import { hasStickiness } from "../../pacemaker/marks/stickiness";
import type { Cib } from "../../pacemaker/model/cib";
import { quorumOnly } from "../../pacemaker/model/earlyTakeover";
import { indexBy, indexById, type Lookup } from "../../pacemaker/model/lookup";
import { stickiness } from "../../pacemaker/model/markNames";
import { networkAgents } from "../../pacemaker/model/networkMembers";
import { networkMembersIn, stackAgentId } from "../../pacemaker/model/stackAgents";
import { hotStandbyMeta } from "../../mail/model/listening";
import { defaultMonitorInterval } from "../../resources/commonSchema";
import { withInputs, type Declaration, type Inputs } from "./declaration";
import { findGateObjects } from "./gate";
import { asHealthCheck, checkedServiceId, isHealthCheckDeclaration, type AdoptedHealthCheck } from "./healthCheck";
import { toRequiresEntry, trailingServices } from "./requiredServices";
import { asStackAgents, type AdoptedAgents } from "./stackAgents";

/** An SmtpStack, and the separate declarations that it replaces. */
export interface AdoptedSmtpStack {
  /** The Pulumi name of the component, which is also the prefix of its default CIB ids. */
  readonly name: string;
  /** The inputs of the SmtpStack. */
  readonly inputs: Inputs;
  readonly address: Declaration;
  readonly service: Declaration;
  readonly group: Declaration;
  /** The services in `requires`. */
  readonly required: readonly Declaration[];
  /** All replaced declarations: the address, the services, the group, and the objects of our agents. */
  readonly parts: readonly Declaration[];
}

/** The inputs that an SmtpStack gives its service and its group by default. */
const defaultServiceInputs = { unit: "postfix", followWrapper: true };
const defaultPorts = [25];

const isPostfix = ({ inputs }: Declaration) => /^postfix(@|$)/.test(String(inputs.unit));

/**
 * Returns a function that gives a service or group the inputs that an SmtpStack would give it (`unit`, `followWrapper`,
 * `listeningPorts`, `requires`, `requiredBy`, and `sticky` for the address), if an SmtpStack can express its group. Other declarations are returned
 * unchanged.
 */
export function createSmtpStackAdjuster(
  cib: Cib,
  declarations: readonly Declaration[],
): (declaration: Declaration) => Declaration {
  const hasSinglePostfix = declarations.filter(isPostfix).length === 1;
  const adjustedById = new Map(
    findStackCandidates(declarations).flatMap(({ address, service, group, required, check, agents, network }) => {
      // If the cluster has several Postfix instances, each stack must name its unit.
      const usesDefaultUnit = hasSinglePostfix && ["postfix", "postfix@-"].includes(String(service.inputs.unit));
      const parts = [
        withInputs(service, usesDefaultUnit ? defaultServiceInputs : { followWrapper: false }),
        withInputs(group, { listeningPorts: agents.ports ?? check?.ports ?? defaultPorts, ...requiresInput(required) }),
      ] as const;
      if (!toSmtpStackInputs(address, ...parts, required, check, network)) return [];
      const services = required.map((part) => withInputs(part, { requiredBy: service.id }));
      // The stack adds no stickiness to a cluster that has one, so the program need not turn that default off.
      const isSticky = hasStickiness(cib, address.id) && !(stickiness in Object(group.inputs.meta));
      return [...parts, ...services, ...(isSticky ? [withInputs(address, { sticky: true })] : [])].map(
        (part) => [part.id, part] as const,
      );
    }),
  );
  return (declaration) => {
    const adjusted = adjustedById.get(declaration.id);
    return adjusted?.kind === declaration.kind ? adjusted : declaration;
  };
}

const requiresInput = (required: readonly Declaration[]): Inputs =>
  required.length > 0 ? { requires: required.map(({ id }) => id) } : {};

/** Returns the network members around the address, or undefined if another kind of member starts before it. */
function findNetworkMembers(
  { inputs }: Declaration,
  address: string,
  service: string,
  lookUpById: Lookup<Declaration>,
): string[] | undefined {
  const members = inputs.members as string[];
  const [drain] = lookUpById([stackAgentId(service, "drain")]);
  const declared = (inputs.networkMembers as string[] | undefined) ?? networkMembersIn(drain?.inputs.meta);
  const isKnown = (id: string): boolean => lookUpById([id]).some((one) => networkAgents.test(String(one.inputs.agent)));
  const position = members.indexOf(address);
  const end = members.findIndex(
    (id, index) => id !== address && !declared.includes(id) && (index > position || !isKnown(id)),
  );
  return end > position ? members.slice(0, end).filter((id) => id !== address) : undefined;
}

/** Finds the groups that begin with a floating IP and its network members, and contain a Postfix service. */
function findStackCandidates(declarations: readonly Declaration[]): (Pick<
  AdoptedSmtpStack,
  "address" | "service" | "group" | "required"
> & {
  readonly check: AdoptedHealthCheck | undefined;
  readonly agents: AdoptedAgents;
  readonly network: readonly string[];
})[] {
  const lookUpById = indexById(declarations);
  const checksByService = indexBy(declarations.filter(isHealthCheckDeclaration), (check) => [checkedServiceId(check)]);
  return declarations.flatMap((group) => {
    if (group.kind !== "resourceGroup") return [];
    const members = (group.inputs.members as string[]).map((member) =>
      lookUpById([member]).find(({ kind }) => ["floatingIp", "systemdResource"].includes(kind)),
    );
    const address = members.find((member) => member?.kind === "floatingIp");
    const service = members.find((member) => member && isPostfix(member));
    if (!address || !service) return [];
    const network = findNetworkMembers(group, address.id, service.id, lookUpById);
    if (!network) return [];
    const [checkPrimitive] = checksByService([service.id]);
    const isHot = group.inputs.standby === "hot";
    const found = checkPrimitive && asHealthCheck(checkPrimitive, address, isHot, lookUpById);
    const required = trailingServices(members.slice(network.length, members.indexOf(service)));
    const ownIds = [address, service, ...required].map(({ id }) => id);
    const furtherMembers = (group.inputs.members as string[]).filter((id) => !ownIds.includes(id));
    const waitForFencing = address.inputs.waitForFencing !== false;
    const owner = { address: address.id, service: service.id, isHot, furtherMembers, network, waitForFencing };
    const agents = asStackAgents(owner, lookUpById);
    // A check that keeps a gate cannot be declared without it.
    const gate = found?.hasGate ? findGateObjects(owner, found.id, lookUpById) : [];
    const check = found && gate && { ...found, parts: [...found.parts, ...gate] };
    return [{ address, service, group, required, check, agents, network }];
  });
}

/** Returns an SmtpStack for each group whose declarations are exactly what that component would create. */
export function findSmtpStacks(declarations: readonly Declaration[]): AdoptedSmtpStack[] {
  const groupIds = new Set(declarations.filter(({ kind }) => kind === "resourceGroup").map(({ id }) => id));
  return findStackCandidates(declarations).flatMap(({ address, service, group, required, check, agents, network }) => {
    const inputs = toSmtpStackInputs(address, service, group, required, check, network);
    // An SmtpStack gives its `listeningPorts` to the agents too.
    const differs = (ports?: readonly number[]): boolean =>
      !!ports && !isDeepStrictEqual(ports, group.inputs.listeningPorts);
    if (!inputs || differs(agents.ports) || differs(check?.ports)) return [];
    const baseName = group.id.replace(/(?<=.)-stack$/, "");
    const name = groupIds.has(baseName) ? group.id : baseName;
    const ids = {
      ...(address.id === `${name}_ip` ? {} : { ip: address.id }),
      ...(service.id === `${name}_service` ? {} : { service: service.id }),
      ...(group.id === `${name}-stack` ? {} : { group: group.id }),
      ...(!check || check.id === `${name}_check` ? {} : { check: check.id }),
    };
    return [
      {
        name,
        address,
        service,
        group,
        required,
        inputs: {
          ...inputs,
          ...agents.inputs,
          ...(required.length > 0 && {
            requires: required.map((part) => toRequiresEntry(part, name, { ...inputs, standby: group.inputs.standby })),
          }),
          ...(Object.keys(ids).length > 0 && { ids }),
        },
        parts: [address, ...required, service, group, ...(check?.parts ?? []), ...agents.parts],
      },
    ];
  });
}

/**
 * Returns the SmtpStack inputs that reproduce these declarations, or undefined if the component cannot express them.
 * `ids` and `requires` are left out, because they depend on the name of the stack.
 */
function toSmtpStackInputs(
  address: Declaration,
  service: Declaration,
  group: Declaration,
  required: readonly Declaration[],
  check: AdoptedHealthCheck | undefined,
  network: readonly string[],
): Inputs | undefined {
  const {
    ip,
    cidrNetmask,
    nic,
    monitorInterval: addressInterval,
    meta: addressMeta,
    waitForFencing,
    sticky,
    ...otherAddressInputs
  } = address.inputs;
  const { unit, followWrapper, monitorInterval, timeouts, ...otherServiceInputs } = service.inputs;
  const {
    members,
    standby,
    listeningPorts,
    meta,
    everyNode = [],
    ...otherGroupInputs
  } = group.inputs as {
    members: readonly string[];
    standby?: string;
    meta?: object;
    everyNode?: readonly string[];
    listeningPorts?: readonly number[];
  };
  const common = { group: group.id };
  // An SmtpStack copies `meta` to its FloatingIp only if `standby` is set, so a group with that copy needs "cold".
  const declaredStandby = standby ?? (addressMeta === undefined ? undefined : "cold");
  const serviceIndex = members.indexOf(service.id);
  const isEarly = waitForFencing === false;
  const serviceMeta = { ...(standby !== undefined && hotStandbyMeta), ...(isEarly && quorumOnly) };
  const isExpressible =
    (!isEarly ||
      (check !== undefined &&
        check.inputs.network !== false &&
        required.every(({ inputs }) => "requires" in Object(inputs.meta)))) &&
    cidrNetmask !== undefined &&
    isDeepStrictEqual(otherAddressInputs, common) &&
    isDeepStrictEqual(addressMeta, declaredStandby && meta) &&
    isDeepStrictEqual(otherServiceInputs, {
      ...common,
      ...(check ? { reportCrashes: true } : {}),
      ...(standby === undefined ? {} : { standby, addresses: [ip] }),
      ...(Object.keys(serviceMeta).length > 0 && { meta: serviceMeta }),
    }) &&
    listeningPorts !== undefined &&
    everyNode.every((id, index) => required[index]?.id === id) &&
    isDeepStrictEqual(otherGroupInputs, {
      ...requiresInput(required),
      ...(standby === "hot" && network.length > 0 && { networkMembers: network }),
    });
  if (!isExpressible) return undefined;
  const extraMembers = [
    ...network.map((id, index) => ({
      id,
      place: index < members.indexOf(address.id) ? "beforeAddress" : "afterAddress",
    })),
    ...members.slice(network.length + 1, serviceIndex - required.length).map((id) => ({ id, place: "before" })),
    ...members.slice(serviceIndex + 1),
  ];
  return Object.fromEntries(
    Object.entries({
      ip,
      cidrNetmask,
      nic,
      unit: followWrapper === true ? undefined : unit,
      standby: check?.hasGate ? undefined : declaredStandby,
      meta: sticky ? meta : { [stickiness]: "", ...meta },
      monitorInterval,
      ipMonitorInterval: addressInterval === monitorInterval ? undefined : (addressInterval ?? defaultMonitorInterval),
      timeouts,
      listeningPorts: isDeepStrictEqual(listeningPorts, defaultPorts) ? undefined : listeningPorts,
      members: extraMembers.length > 0 ? extraMembers : undefined,
      healthCheck: check ? (Object.keys(check.inputs).length > 0 ? check.inputs : undefined) : false,
      waitForFencing,
      waitForQuorum: check?.hasGate ? false : undefined,
    }).filter(([, value]) => value !== undefined),
  );
}
