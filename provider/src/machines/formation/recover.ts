/** Starts a cluster that an earlier run has left stopped, or with a file from which corosync cannot start. */
import { isDeepStrictEqual } from "node:util";
import { runAction } from "../setup/scripts";
import { CorosyncConf, findStartRefusal } from "../../pacemaker/model/corosync/conf";
import { declaredOptions, selectOptions, wantedOptions } from "../../pacemaker/model/corosync/options";
import type { MachineFacts } from "../../pacemaker/model/machine";
import { checkStartable } from "./plan/checks";
import { isStepFailure, type LiveCluster } from "./daemons";
import { needsReaddressing } from "./readdress";
import { isRestartFailure, restartDaemons, startCorosync, startPacemaker, writeForRestart } from "./restart";
import { formerOptions, memberMachines, type Survey } from "./survey";

const memberFacts = (survey: Survey): MachineFacts[] => [...memberMachines(survey).values()].map(({ facts }) => facts);

const runsCorosync = ({ activeUnits }: MachineFacts): boolean => activeUnits.has("corosync");

/**
 * Whether a run has left the cluster anywhere between up and down, in maintenance mode. If the mode has ended since, the
 * restart is planned as a step like any other.
 */
function isHalfRestarted(survey: Survey): boolean {
  const facts = memberFacts(survey);
  return facts.some(({ pending }) => pending === "restart") && facts.every(({ isInMaintenance }) => isInMaintenance);
}

/** Whether nodes have to be started before a change can be planned. */
export function needsRecovery(survey: Survey): boolean {
  if (!survey.conf || needsReaddressing(survey)) return false;
  const isLockedOut = findStartRefusal(survey.conf) !== undefined && !memberFacts(survey).every(runsCorosync);
  // A cluster that is not yet in the state is changed only if the program allows that.
  const mayChange = survey.record !== undefined || survey.isOwned || survey.spec.adopt === "update";
  return isHalfRestarted(survey) || (isLockedOut && mayChange);
}

/**
 * Returns the files to start the nodes from, in the order in which to try them: the present one, the one from before
 * the unfinished restart, and the present one with the program's quorum options.
 *
 * @throws PacemakerError (conflict) if votequorum would refuse all of them.
 */
export async function planRecovery(survey: Survey, conf: CorosyncConf): Promise<CorosyncConf[]> {
  const { spec } = survey;
  const restarting = [...memberMachines(survey).values()].filter(({ facts }) => facts.pending === "restart");
  const previous = await Promise.all(restarting.map((machine) => runAction(machine, ["previous"])));
  const votersOf = ({ nodes, device }: CorosyncConf): unknown => [nodes.map(({ name, id }) => [name, id]), device];
  const options = wantedOptions(declaredOptions(spec), formerOptions(survey));
  const declared = conf.withOptions(selectOptions(options, "quorum"));
  const candidates = [...new Set([conf.text, ...previous, declared.text])]
    .flatMap(parseIfValid)
    .filter((one) => isDeepStrictEqual(votersOf(one), votersOf(conf)) && !findStartRefusal(one));
  if (candidates.length === 0) checkStartable(spec.clusterName, declared);
  return candidates;
}

function parseIfValid(text: string): CorosyncConf[] {
  try {
    return [new CorosyncConf(text)];
  } catch {
    return [];
  }
}

export async function recoverCluster(cluster: LiveCluster): Promise<void> {
  const { survey, conf, members } = cluster;
  // Without one of its nodes nothing is stopped, because the rest may not regain quorum. Nor is it outside maintenance mode.
  const mayStop =
    conf.nodes.every(({ name }) => members.has(name)) &&
    (isHalfRestarted(survey) || !memberFacts(survey).some(runsCorosync));
  const candidates = await planRecovery(survey, conf);
  for (const candidate of candidates)
    try {
      return await (mayStop ? restartDaemons : startStoppedNodes)(cluster, candidate);
    } catch (error) {
      const mayBeTheFile = mayStop ? isRestartFailure(error) : isStepFailure(error);
      if (!mayBeTheFile || candidate === candidates.at(-1)) throw error;
    }
}

/** The mark of the restart stays, so that the nodes that kept running get the file's options later. */
async function startStoppedNodes(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  await writeForRestart(cluster, conf);
  await startCorosync(cluster);
  await startPacemaker(cluster);
}
