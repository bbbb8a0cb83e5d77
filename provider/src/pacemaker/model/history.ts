/** Reads and edits the operation history of resources in the status section of the CIB. */
import { child, children, parseXml, type XmlElement } from "./xml";
import { withoutInstanceNumber } from "./status";

/**
 * An entry of a node's operation history. For each resource, a node keeps the last start or stop, the monitors, and the
 * last failure.
 */
export interface PastOperation {
  readonly node: string;
  readonly resource: string;
  /** The name of the operation, such as "start", "stop" or "monitor". */
  readonly task: string;
  /** The interval in milliseconds, or 0 for a non-recurring operation. */
  readonly interval: number;
  readonly exitCode: number;
  readonly exitReason: string;
  /** The start time, in milliseconds since the Unix epoch. Pacemaker records only whole seconds. */
  readonly began: number;
  readonly ended: number;
  /** Whether the entry is the resource's last recorded failure on this node. */
  readonly isFailure: boolean;
}

/**
 * Returns the operation history of all nodes, sorted by end time.
 *
 * @param root The `<cib>` element, including the status section.
 */
export function readOperationHistory(root: XmlElement): PastOperation[] {
  return children(child(root, "status"), "node_state")
    .flatMap((state) => {
      const resources = child(child(state, "lrm"), "lrm_resources");
      return children(resources, "lrm_resource").flatMap((resource) =>
        children(resource, "lrm_rsc_op").map((operation) =>
          parseHistoryEntry(state.attributes.uname ?? "", resource, operation),
        ),
      );
    })
    .filter(({ ended }) => ended > 0)
    .sort((a, b) => a.ended - b.ended);
}

export function parseOperationHistory(text: string): PastOperation[] {
  return readOperationHistory(parseXml(text));
}

/** PCMK_OCF_UNKNOWN: the exit code that is recorded while an operation is still running. */
const pendingExitCode = 193;

export const isPending = ({ exitCode }: PastOperation): boolean => exitCode === pendingExitCode;

/** A start or a stop of a systemd unit that is in progress, or a stop that has failed and so may still go on. */
export interface UnsettledUnit extends PastOperation {
  readonly unit: string;
  /** Whether the resource has a recorded failure on this node. */
  readonly hasFailed: boolean;
}

/** Returns the unsettled units of the nodes that have not left the cluster. */
export function readUnsettledUnits(root: XmlElement): UnsettledUnit[] {
  return children(child(root, "status"), "node_state")
    .filter(({ attributes }) => attributes.crmd !== "offline" && attributes.crmd !== "0")
    .flatMap((state) =>
      children(child(child(state, "lrm"), "lrm_resources"), "lrm_resource")
        .filter(({ attributes }) => attributes.class === "systemd")
        .flatMap((resource) => {
          const operations = children(resource, "lrm_rsc_op").map((operation) =>
            parseHistoryEntry(state.attributes.uname ?? "", resource, operation),
          );
          const hasFailed = operations.some(({ isFailure }) => isFailure);
          return operations
            .filter((one) => !one.isFailure)
            .filter((one) => (one.task === "stop" && one.exitCode !== 0) || (one.task === "start" && isPending(one)))
            .map((one) => ({ ...one, unit: resource.attributes.type ?? "", hasFailed }));
        }),
    );
}

/** Whether the node has recorded the result of any operation on the resource, such as a probe. */
export function hasFinishedOperation(history: readonly PastOperation[], resource: string, node: string): boolean {
  return history.some(
    (operation) => operation.resource === resource && operation.node === node && operation.exitCode !== pendingExitCode,
  );
}

/** OCF_ERR_INSTALLED: the agent, or the software that it manages, is not installed. */
const notInstalledExitCode = 5;

/** Returns the nodes on which the last operation of the resource was a probe that returned "not installed". */
export function nodesWithoutAgent(history: readonly PastOperation[], id: string): string[] {
  const operations = history.filter(({ resource }) => resource === id);
  return operations
    .filter(
      ({ node, task, interval, exitCode }, index) =>
        task === "monitor" &&
        interval === 0 &&
        exitCode === notInstalledExitCode &&
        // A later operation on the node means that the software may have been installed since.
        operations.findLastIndex((operation) => operation.node === node) === index,
    )
    .map(({ node }) => node)
    .sort();
}

function parseHistoryEntry(node: string, resource: XmlElement, { attributes }: XmlElement): PastOperation {
  const task = attributes.operation ?? "";
  const exitCode = Number(attributes["rc-code"] ?? "0");
  const recordedAtMs = Number(attributes["last-rc-change"] ?? "0") * 1000;
  const durationMs = Number(attributes["exec-time"] ?? "0");
  // For a successful systemd start or stop, `last-rc-change` is the time when Pacemaker last polled systemd, that is,
  // the end of the operation. For all other operations it is the start time.
  const isRecordedAtEnd = resource.attributes.class === "systemd" && exitCode === 0 && /^(start|stop)$/.test(task);
  const interval = Number(attributes.interval ?? "0");
  // A probe that finds the resource stopped (exit code 7) is not a failure, even if it is stored as "last_failure".
  const isStoppedProbe = task === "monitor" && interval === 0 && exitCode === 7;
  return {
    node,
    task,
    exitCode,
    interval,
    resource: withoutInstanceNumber(resource.attributes.id ?? ""),
    exitReason: attributes["exit-reason"] ?? "",
    began: isRecordedAtEnd ? recordedAtMs - durationMs : recordedAtMs,
    ended: isRecordedAtEnd ? recordedAtMs : recordedAtMs + durationMs,
    isFailure: attributes.id?.endsWith("_last_failure_0") === true && !isStoppedProbe,
  };
}

/**
 * Splits the text of a CIB at the start of its status section. Searching for the tag is safe, because "<" is escaped as
 * "&lt;" in attribute values.
 */
export function splitStatusSection(text: string): [configuration: string, status: string] {
  const start = text.lastIndexOf("<status>");
  return start < 0 ? [text, ""] : [text.slice(0, start), text.slice(start)];
}

/** Matches each `<lrm_resource>` element, which is the history of one resource on one node, and captures its id. */
export const resourceHistoryPattern = /<lrm_resource id="([^"]*)"(?:[^>]*\/>|[\s\S]*?<\/lrm_resource>)/g;

/**
 * Returns the CIB without the history of resources that are no longer in the configuration. Implicit resources (the
 * containers and addresses of a bundle, and the connection to a guest node) have no element of their own, so their
 * history is kept as long as the bundle or guest node is configured.
 */
export function dropOrphanHistory(text: string): string {
  const [configuration, status] = splitStatusSection(text);
  const findInConfiguration = (pattern: RegExp): string[] =>
    [...configuration.matchAll(pattern)].map(([, name]) => name ?? "");
  const ids = new Set([
    ...findInConfiguration(/ id="([^"]*)"/g),
    ...findInConfiguration(/ name="remote-node" value="([^"]*)"/g),
  ]);
  const bundles = findInConfiguration(/<bundle id="([^"]*)"/g);
  const isConfigured = (id: string): boolean => ids.has(id) || bundles.some((bundle) => id.startsWith(`${bundle}-`));
  return (
    configuration +
    status.replace(resourceHistoryPattern, (entry, id: string) => (isConfigured(id.split(":")[0]!) ? entry : ""))
  );
}
