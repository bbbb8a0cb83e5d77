/** Passes the `timeouts` of an SmtpStack with a spool on to its mount and its address. */
import * as pulumi from "@pulumi/pulumi";
import { parseDuration } from "../../pacemaker/model/duration";
import type { Timeouts, TimeoutsArgs } from "../../engine/sdk/args";

/** The timeouts that the agents Filesystem and IPaddr2 advise. */
export const mountTimeouts = { start: "60s", stop: "60s", monitor: "40s" } as const;
export const addressTimeouts = { start: "20s", stop: "20s", monitor: "20s" } as const;

/**
 * Returns those of the given timeouts that exceed the usual ones, or undefined if none does. A short timeout is meant to
 * speed up Postfix, and would get a node fenced whose unmount takes a little longer.
 */
export function longerTimeouts(
  given: pulumi.Input<TimeoutsArgs | undefined>,
  usual: Required<Timeouts>,
): pulumi.Output<Timeouts | undefined> {
  return pulumi.output(given).apply((timeouts): Timeouts | undefined => {
    const longer = (["start", "stop", "monitor"] as const)
      .map((name) => [name, String(timeouts?.[name])] as const)
      .filter(([name, value]) => (parseDuration(value) ?? 0) > parseDuration(usual[name])!);
    return longer.length > 0 ? Object.fromEntries(longer) : undefined;
  });
}
