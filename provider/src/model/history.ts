import { withoutInstance } from "./simulatedStatus";
import { child, children, parseXml, type XmlElement } from "./xml";

/** An operation that a node remembers: of each resource the last start or stop, its monitors, and the last failure. */
export interface PastOperation {
  readonly node: string;
  readonly resource: string;
  /** "start", "stop", "monitor", ... */
  readonly task: string;
  /** In milliseconds; 0 where it is done once. */
  readonly interval: number;
  readonly exitCode: number;
  readonly exitReason: string;
  /** Milliseconds since the epoch; Pacemaker notes whole seconds. */
  readonly began: number;
  readonly ended: number;
  /** Whether it is kept as the resource's last failure there. */
  readonly isFailure: boolean;
}

/**
 * Reads what the nodes remember out of a whole CIB, in the order in which it happened.
 *
 * @param root the <cib>
 */
export function historyIn(root: XmlElement): PastOperation[] {
  return children(child(root, "status"), "node_state")
    .flatMap((state) => {
      const resources = child(child(state, "lrm"), "lrm_resources");
      return children(resources, "lrm_resource").flatMap((resource) =>
        children(resource, "lrm_rsc_op").map((operation) =>
          operationOf(state.attributes.uname ?? "", resource, operation),
        ),
      );
    })
    .filter(({ ended }) => ended > 0)
    .sort((one, other) => one.ended - other.ended);
}

export function parseHistory(text: string): PastOperation[] {
  return historyIn(parseXml(text));
}

function operationOf(
  node: string,
  resource: XmlElement,
  { attributes }: XmlElement,
): PastOperation {
  const task = attributes.operation ?? "";
  const exitCode = Number(attributes["rc-code"] ?? "0");
  const noted = Number(attributes["last-rc-change"] ?? "0") * 1000;
  const took = Number(attributes["exec-time"] ?? "0");
  // Of a unit's start and stop, Pacemaker notes when it last asked systemd whether it is done; of all else, the beginning.
  const isEnd =
    resource.attributes.class === "systemd" &&
    exitCode === 0 &&
    /^(start|stop)$/.test(task);
  const interval = Number(attributes.interval ?? "0");
  // A first look that finds it stopped has not failed, under whatever name it is kept.
  const isProbe = task === "monitor" && interval === 0 && exitCode === 7;
  return {
    ...{ node, task, exitCode, interval },
    resource: withoutInstance(resource.attributes.id ?? ""),
    exitReason: attributes["exit-reason"] ?? "",
    began: isEnd ? noted - took : noted,
    ended: isEnd ? noted : noted + took,
    isFailure: attributes.id?.endsWith("_last_failure_0") === true && !isProbe,
  };
}
