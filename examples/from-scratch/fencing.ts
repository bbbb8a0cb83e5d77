import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

type Options = Record<string, string | number | boolean>;

/** The configuration key `fencing`. */
export interface Fencing {
  /** The package that has the agent, such as "fence-agents". */
  package: string;
  /** The package of a program that the agent runs, such as "ipmitool". */
  tool?: string;
  agent: string;
  /** The agent's options that all nodes share. */
  options?: Options;
  /** By node: the options of its own BMC, such as `ip` and `password`. */
  bmcs?: Record<string, Options>;
  /** For one device that switches all nodes. By node: its plug, or its id at the cloud provider. */
  plugs?: Record<string, string | number>;
  failedStatus?: "accept";
}

/** The agent runs once, and does not wait for a monitor that the dead device holds up. */
const beforeWatchdog: Options = { pcmk_reboot_retries: 1, pcmk_action_limit: 2 };

/**
 * Pacemaker 2.1.5 ends a fencing after 1.2 times this timeout. If the agent hangs, the wait for the watchdog must fit
 * into the last fifth. That wait is 30 s by default, and `lint` names the timeout for a longer one.
 */
const fencingTimeout = "200s";

/** Any failover would wait for a start that is in progress, so a device that fails stays stopped. It still fences. */
const stopOnFailure = { start: { "on-fail": "stop" }, monitor: { interval: "60s", "on-fail": "stop" } };

export function declareDevices(
  { connection }: pacemaker.Cluster,
  { agent, options, bmcs, plugs, failedStatus }: Fencing,
  hasWatchdog: boolean,
): pulumi.Resource[] {
  if (bmcs && plugs) throw new pulumi.RunError("Set either fencing.bmcs or fencing.plugs, not both.");

  /** @param node undefined for the device of all nodes */
  function declare(name: string, node?: string): pulumi.Resource[] {
    const device = new pacemaker.StonithDevice(name, {
      connection,
      agent,
      hosts: node ? [node] : plugs,
      options: pulumi.secret({ ...(hasWatchdog && beforeWatchdog), ...options, ...(node && bmcs?.[node]) }),
      operations: stopOnFailure,
      meta: { "resource-stickiness": 100 },
      failedStatus,
    });
    if (!hasWatchdog) return [device];
    // Without levels, Pacemaker 2.1.5 gives up when the agent hangs, and does not turn to the watchdog.
    const target = { connection, ...(node ? { node } : { pattern: ".*" }) };
    return [
      new pacemaker.StonithLevel(`${name}-first`, { ...target, level: 1, devices: [device.resourceId] }),
      new pacemaker.StonithLevel(`${name}-then-watchdog`, { ...target, level: 2, devices: ["watchdog"] }),
    ];
  }

  if (hasWatchdog)
    new pacemaker.ClusterProperties("fencing-timeout", {
      connection,
      properties: { "stonith-timeout": fencingTimeout },
    });
  return bmcs ? Object.keys(bmcs).flatMap((node) => declare(`bmc-${node}`, node)) : declare("power");
}
