import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

type Options = Record<string, string | number | boolean>;

/** The configuration key `fencing`. */
export interface Fencing {
  /** The package that has the agent, such as "fence-agents". */
  package: string;
  agent: string;
  /** The agent's options that all nodes share. */
  options?: Options;
  /** By node: the options of its own BMC, such as `ip` and `password`. */
  bmcs?: Record<string, Options>;
  /** For one device that switches all nodes. By node: its plug, or its id at the cloud provider. */
  plugs?: Record<string, string | number>;
  failedStatus?: "accept";
}

/**
 * Pacemaker turns to the watchdog only after the agent has failed on each other node, and all of that must end within
 * the timeout of the fencing. By default it runs the agent twice on each, and turns the agent's own timeouts off.
 */
const beforeWatchdog: Options = { pcmk_reboot_retries: 1, pcmk_reboot_timeout: "180s", disable_timeout: false };

export function declareDevices(
  { connection }: pacemaker.Cluster,
  { agent, options, bmcs, plugs, failedStatus }: Fencing,
  hasWatchdog: boolean,
): pacemaker.StonithDevice[] {
  if (bmcs && plugs) throw new pulumi.RunError("Set either fencing.bmcs or fencing.plugs, not both.");
  const declare = (name: string, hosts: pacemaker.StonithDeviceArgs["hosts"], own?: Options): pacemaker.StonithDevice =>
    new pacemaker.StonithDevice(name, {
      connection,
      agent,
      hosts,
      options: pulumi.secret({ ...(hasWatchdog ? beforeWatchdog : {}), ...options, ...own }),
      // Without the timeout, a device that has failed to start stays stopped until a person cleans it up.
      meta: { "failure-timeout": "120s", "resource-stickiness": 100 },
      failedStatus,
    });
  return bmcs
    ? Object.entries(bmcs).map(([node, own]) => declare(`bmc-${node}`, [node], own))
    : [declare("power", plugs)];
}
