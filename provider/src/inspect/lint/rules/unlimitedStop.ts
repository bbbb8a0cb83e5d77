/** Recommends a stop limit for a unit that has none. Its package may have chosen that to protect unsaved data. */
import { parseDuration } from "../../../pacemaker/model/duration";
import { quoteArgv } from "../../../common/quote";
import { servicePrimitives, type LintProblem, type LintRule } from "../evidence";
import { stopTimeout, systemdStopLimits } from "./nodes";

/**
 * The share of Pacemaker's timeout that is proposed as systemd's limit. systemd applies its limit to `ExecStop=`, and
 * then again to the wait after SIGTERM.
 */
const proposedShare = 0.4;

export const unlimitedStopRules = {
  "unlimited-stop": (evidence) =>
    servicePrimitives(evidence).flatMap((primitive): LintProblem | [] => {
      const timeout = stopTimeout(evidence, primitive);
      const timeoutMs = parseDuration(timeout ?? "");
      const unlimited = systemdStopLimits(evidence, primitive).filter(({ limitMs }) => limitMs === Infinity);
      if (!timeoutMs || unlimited.length === 0) return [];
      const { unit } = unlimited[0]!;
      const folder = quoteArgv([`/etc/systemd/system/${unit}.d`]);
      const seconds = Math.ceil((timeoutMs * proposedShare) / 1000);
      return {
        object: primitive.id,
        why:
          `A stop that hangs gets its node fenced, or leaves it blocked if there is no fencing: Pacemaker gives up after ${timeout}, ` +
          `and systemd never kills ${unit}. With a limit, the service loses what it has not saved by then.`,
        command:
          `mkdir -p ${folder} && printf '[Service]\\nTimeoutStopSec=${seconds}\\n' >${folder}/stop-limit.conf && ` +
          `systemctl daemon-reload`,
        on: [...new Set(unlimited.map(({ node }) => node))].sort(),
        otherwise: `Or declare that drop-in with SynchronizedFiles.`,
      };
    }),
} satisfies Record<string, LintRule>;
