/** Recognizes a hot-standby SmtpStack in a CIB: a Postfix clone, and a floating IP that constraints tie to it. */
import { isDeepStrictEqual } from "node:util";
import type { Cib } from "../model/cib";
import { indexById } from "../model/lookup";
import { desiredStandbyConstraints, hotStandbyCloneId, matchesStandbyConstraint } from "../model/hotStandby";
import { primitiveUtilization } from "../plan/primitive";
import { hotStandbyMeta } from "../postfix/hotStandby";
import type { ConvertedObject } from "./declaration";
import { fitDeclaration } from "./fit";
import type { AgentActions } from "./operations";
import { describeUndeclaredParts } from "./parts";
import { asAddressOrService } from "./resources";
import { toTypedValues } from "../model/typedValues";

export interface HotStack {
  /** The CIB ids of the address, the service, the clone and the constraints. */
  readonly ids: readonly string[];
  /** The id of the clone. The stack's declarations take the clone's position in the program. */
  readonly clone: string;
  /** The address, the service and the group that declare the stack. */
  readonly declarations: readonly ConvertedObject[];
}

/**
 * Finds the clones whose ids, meta attributes and constraints match what an SmtpStack with `standby: "hot"` creates.
 * Each is declared as an address, a service and a hot-standby ResourceGroup, although the CIB has no such group.
 */
export function findHotStacks(cib: Cib, agentActions: AgentActions): HotStack[] {
  const constraintsById = indexById(cib.constraints);
  return [...cib.clones.values()].flatMap((cloneResource) => {
    const { id: clone, content, meta } = cloneResource;
    const [, name] = /^(.+)_service$/.exec(content) ?? [];
    const service = cib.primitives.get(content);
    const address = cib.primitives.get(`${name}_ip`);
    if (name === undefined || !service || !address?.isAlone) return [];
    const bindings = desiredStandbyConstraints([address.id], clone);
    const matchesSmtpStack =
      clone === hotStandbyCloneId(content) &&
      isDeepStrictEqual(toTypedValues(meta), { interleave: true }) &&
      service.agent.startsWith("systemd:postfix") &&
      isDeepStrictEqual(toTypedValues(service.meta), hotStandbyMeta) &&
      Object.keys(address.meta).length === 0 &&
      bindings.every((binding) =>
        constraintsById([binding.id]).some((constraint) => matchesStandbyConstraint(constraint, binding)),
      );
    const [addressCandidate, serviceCandidate] = [address, service].map((primitive) => {
      const candidate = asAddressOrService(cib, primitive, agentActions);
      return (
        candidate && {
          ...candidate,
          left: [
            ...[...candidate.left, ...describeUndeclaredParts(primitive)],
            ...Object.keys(primitiveUtilization(primitive)).map((name) => `utilization.${name}`),
          ],
        }
      );
    });
    if (!matchesSmtpStack || !addressCandidate || !serviceCandidate) return [];
    const group = `${name}-stack`;
    const standby = "hot";
    const members = [address.id, content];
    const hotInputs = { meta: hotStandbyMeta, addresses: [addressCandidate.inputs.ip], standby };
    return [
      {
        ids: [...members, clone, ...bindings.map(({ id }) => id)],
        clone,
        declarations: [
          fitDeclaration(address.id, [withInputs(addressCandidate, { group })]),
          fitDeclaration(content, [withInputs(serviceCandidate, { group, ...hotInputs })]),
          fitDeclaration(group, [
            { kind: "resourceGroup", inputs: { members, standby }, left: describeUndeclaredParts(cloneResource) },
          ]),
        ],
      },
    ];
  });
}

const withInputs = (candidate: NonNullable<ReturnType<typeof asAddressOrService>>, inputs: object) => ({
  ...candidate,
  inputs: { ...candidate.inputs, ...inputs },
});
