/** Postfix that stands by hot, as an SmtpStack makes it: a clone, and an address that follows it. */
import { isDeepStrictEqual } from "node:util";
import type { Cib } from "../model/cib";
import { indexById } from "../model/lookup";
import { bindingsOf, cloneOf, isBinding } from "../model/hotStandby";
import { utilizationOf } from "../plan/primitive";
import { hotMeta } from "../postfix/hotStandby";
import type { Found } from "./declaration";
import { fitted } from "./fit";
import type { AgentActions } from "./operations";
import { partsLeft } from "./parts";
import { specialOf } from "./resources";
import { plainValues } from "./spelling";

export interface HotStack {
  /** The ids in the cluster of all that it is made of. */
  readonly ids: readonly string[];
  /** The clone's: the rest stands where that does. */
  readonly clone: string;
  readonly found: readonly Found[];
}

export function hotStacksIn(cib: Cib, agents: AgentActions): HotStack[] {
  const constraints = indexById(cib.constraints);
  return [...cib.clones.values()].flatMap((found) => {
    const { id: clone, content, meta } = found;
    const [, name] = /^(.+)_service$/.exec(content) ?? [];
    const service = cib.primitives.get(content);
    const address = cib.primitives.get(`${name}_ip`);
    if (name === undefined || !service || !address?.isAlone) return [];
    const bindings = bindingsOf([address.id], clone);
    const isWhole =
      clone === cloneOf(content) &&
      isDeepStrictEqual(plainValues(meta), { interleave: true }) &&
      service.agent.startsWith("systemd:postfix") &&
      isDeepStrictEqual(plainValues(service.meta), hotMeta) &&
      Object.keys(address.meta).length === 0 &&
      bindings.every((binding) =>
        constraints([binding.id]).some((one) => isBinding(one, binding)),
      );
    const [ofAddress, ofService] = [address, service].map((one) => {
      const special = specialOf(cib, one, agents);
      return (
        special && {
          ...special,
          left: [
            ...[...special.left, ...partsLeft(one)],
            ...Object.keys(utilizationOf(one)).map(
              (name) => `utilization.${name}`,
            ),
          ],
        }
      );
    });
    if (!isWhole || !ofAddress || !ofService) return [];
    const group = `${name}-stack`;
    const standby = "hot";
    const members = [address.id, content];
    const hot = { meta: hotMeta, addresses: [ofAddress.inputs.ip], standby };
    return [
      {
        ids: [...members, clone, ...bindings.map(({ id }) => id)],
        clone,
        found: [
          fitted(address.id, [withInputs(ofAddress, { group })]),
          fitted(content, [withInputs(ofService, { group, ...hot })]),
          fitted(group, [
            {
              kind: "resourceGroup",
              inputs: { members, standby },
              left: partsLeft(found),
            },
          ]),
        ],
      },
    ];
  });
}

const withInputs = (
  one: NonNullable<ReturnType<typeof specialOf>>,
  inputs: object,
) => ({ ...one, inputs: { ...one.inputs, ...inputs } });
