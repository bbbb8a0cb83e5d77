/** Lint rules for what the fence agents say about the devices. */
import { describeFailure, faultsOf } from "../../fencing/trial";
import { describeSharedMachine, findSharedMachines } from "../../model/fenceAgent";
import type { LintRule } from "../evidence";

export const fencingDeviceRules = {
  "same-machine": ({ deviceTrials = [], placement }) =>
    findSharedMachines(
      deviceTrials.map(({ device }) => device),
      placement.nodes.map(({ name }) => name),
    ).map((shared) => {
      const { problem, advice } = describeSharedMachine(shared);
      return {
        object: shared.devices[0]!.id,
        why: `${problem}: fencing one of these nodes may switch off another one, and counts as a success.`,
        otherwise: advice,
      };
    }),

  "power-status": ({ deviceTrials = [] }) =>
    deviceTrials.flatMap((trial) =>
      faultsOf(trial)
        .filter(({ isRoot }) => isRoot)
        .map((fault) => ({
          object: trial.device.id,
          why: `It could not fence ${fault.node} now: ${describeFailure(trial.device, fault)}.`,
          otherwise: trial.isDown
            ? "Check the device, the network to it, and its address and password."
            : `Check the plug of ${fault.node}: in "hosts" of a StonithDevice, or in pcmk_host_map.`,
        })),
    ),
} satisfies Record<string, LintRule>;
