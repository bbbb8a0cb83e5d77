import * as pulumi from "@pulumi/pulumi";
import type * as pacemaker from "pulumi-pacemaker";
import type { Fencing } from "./fencing";

/** What keeps two nodes from serving at once. */
export interface Protection {
  /** With "none", a lost node may go on serving. */
  kind: "gate" | "fencing" | "none";
  device?: Fencing | undefined;
  watchdog?: pacemaker.WatchdogArgs | undefined;
}

/** @throws RunError if the keys choose no set-up, or two. */
export function readProtection(config: pulumi.Config): Protection {
  const device = config.getObject<Fencing>("fencing");
  const given = config.getObject<boolean | pacemaker.WatchdogArgs>("watchdog");
  const watchdog = given === true ? {} : given || undefined;

  if (config.getBoolean("waitForQuorum") === false) {
    const contradictions = Object.entries({
      watchdog,
      fencing: device,
      waitForFencing: config.getBoolean("waitForFencing"),
      fastTakeover: config.getBoolean("fastTakeover"),
      standby: (config.get("standby") ?? "hot") !== "hot",
    }).flatMap(([key, isSet]) => (isSet ? [`"${key}"`] : []));
    if (contradictions.length === 0) return { kind: "gate" };
    throw new pulumi.RunError(
      `With "waitForQuorum" false, the relay runs without fencing, in hot standby and with its own timeouts. ` +
        `Remove ${contradictions.join(" and ")} with "pulumi config rm", or remove "waitForQuorum".`,
    );
  }
  if (config.getBoolean("withoutFencing")) return { kind: "none", watchdog };
  if (device || watchdog) return { kind: "fencing", device, watchdog };
  throw new pulumi.RunError(
    'Set "waitForQuorum" to false. For a relay with fencing, set "watchdog" to true, describe a device in "fencing", ' +
      "or both. See README.md.",
  );
}
