/** Asks Pacemaker and systemd on one node about the cluster's resources, with one remote command. */
import { PacemakerError } from "../../common/errors";
import { indent } from "../../common/reporter";
import { unitOfAgent } from "../../pacemaker/model/managers";
import { parseUnitRuns, showUnitRunsCommand, type ServiceSample } from "../../pacemaker/model/nodeServices";
import { findCrmMonError, parseStatus } from "../../pacemaker/model/status";
import type { FilesNode } from "./inspect";
import { inspectFiles, type FileInspection } from "./script";

/** Whether Pacemaker has answered on the inspected node. */
export const hasClusterStatus = ({ status }: FileInspection): boolean =>
  status !== "" && findCrmMonError(status) === undefined;

/**
 * Reads the status, and the state of each unit that ran on any node when the rollout was planned.
 *
 * @throws PacemakerError if Pacemaker or systemd does not answer.
 */
export async function sampleServices({ target, node, resources, nodesRunning }: FilesNode): Promise<ServiceSample> {
  const running = resources.filter(({ id }) => nodesRunning(id).length > 0);
  const units = [...new Set(running.flatMap(({ agent }) => unitOfAgent(agent) ?? []))];
  const reports = [["date", "+%s.%6N"], ...(units.length > 0 ? [showUnitRunsCommand(units)] : [])];
  const inspection = await inspectFiles(target, { paths: [], texts: [], owners: [], reports });
  const failed = inspection.reports.find(({ code }) => code !== 0);
  if (failed || !hasClusterStatus(inspection))
    throw new PacemakerError(
      "cluster",
      `${target.resource}: the services on ${node} could not be checked:\n` +
        `${indent(failed?.words ?? "Pacemaker does not answer")}\nCheck that node, and run this again.`,
      target.host.address,
    );
  const [time = "", shown = ""] = inspection.reports.map(({ words }) => words.trim());
  return { node, status: parseStatus(inspection.status), units: parseUnitRuns(units, shown), time };
}
