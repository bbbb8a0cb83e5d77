/** Lint rules for the systemd units that the cluster manages: what else starts or restarts them, and how they stop. */
import { listUnitManagers } from "../../../pacemaker/model/managers";
import {
  fullUnitName,
  wrappedInstances,
  describeStartLink,
  linksAfterDisable,
  findOutsideStart,
  startLinkRemedy,
  type Unit,
} from "../../../pacemaker/model/unit";
import { servicePrimitives, type LintProblem, type LintRule } from "../evidence";
import type { UnitStart } from "../../../pacemaker/systemd/companions";
import { parseDuration } from "../../../pacemaker/model/values";
import { quoteArgv } from "../../../common/quote";
import { stopTimeout, systemdStopLimits } from "./nodes";
import { fixCommand } from "../../../common/finding";

/** The systemd units of one node, by primary name and by alias. */
type Units = ReadonlyMap<string, Unit>;

export const unitStarterRules = {
  "started-by-unit": ({ cib, nodes }) => {
    const unitsByNode = [...nodes].map(([node, { units }]) => ({
      node,
      units: new Map(units.flatMap((unit) => unit.names.map((name) => [name, unit] as const))),
    }));
    return listUnitManagers(cib, "")
      .filter(({ kind }) => kind !== "perhaps")
      .flatMap((manager) => {
        const grouped = new Map<string, UnitStart & { on: Set<string> }>();
        for (const { node, units } of unitsByNode)
          for (const unitStart of findUnitStarts(manager.units, units)) {
            const key = unitStart.start.disable ?? JSON.stringify(unitStart);
            const on = grouped.get(key)?.on ?? new Set();
            grouped.set(key, { ...unitStart, on: on.add(node) });
          }
        return [...grouped.values()].map((unitStart) => formatProblem(manager.id, unitStart, [...unitStart.on].sort()));
      });
  },
} satisfies Record<string, LintRule>;

/** Returns the ways in which other units can start the named units or their wrappers. */
function findUnitStarts(names: readonly string[], units: Units): UnitStart[] {
  const managedUnits = names.flatMap((name) => units.get(name) ?? []);
  const wrappers = managedUnits.flatMap((unit) =>
    unit.startedBy
      .flatMap((name) => units.get(name) ?? [])
      .filter((candidate) => wrappedInstances(candidate).includes(unit.name)),
  );
  return [...managedUnits, ...wrappers].flatMap((unit) => {
    // A target may uphold an enabled unit because of the unit's own [Install] section. The rule "enabled-unit" reports
    // that case.
    const targets = unit.startLinks.map(({ by }) => by).filter((name) => name.endsWith(".target"));
    return linksAfterDisable(unit, targets).flatMap((link) => {
      const starter = units.get(link.by);
      const start = starter && findOutsideStart(unit, link, starter);
      return start ? [{ start, unit: fullUnitName(unit.name) }] : [];
    });
  });
}

function formatProblem(subject: string, { start, unit }: UnitStart, on: string[]): LintProblem {
  return {
    subject,
    text: `systemd can start it outside the cluster's control on ${on.join(", ")}: ${describeStartLink(start, unit)}.`,
    ...(start.disable === undefined
      ? { advice: startLinkRemedy(start, unit) }
      : { remedy: fixCommand(`systemctl disable ${start.disable}`), nodes: on }),
  };
}

/**
 * The share of Pacemaker's timeout that is proposed as systemd's limit. systemd applies its limit to `ExecStop=`, and
 * then again to the wait after SIGTERM.
 */
const proposedShare = 0.4;

/** Only a recommendation, because the package of a unit may have chosen no stop limit to protect unsaved data. */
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
        subject: primitive.id,
        text:
          `A stop that hangs gets its node fenced, or leaves it blocked if there is no fencing: Pacemaker gives up after ${timeout}, ` +
          `and systemd never kills ${unit}. With a limit, the service loses what it has not saved by then.`,
        remedy: fixCommand(
          `mkdir -p ${folder} && printf '[Service]\\nTimeoutStopSec=${seconds}\\n' >${folder}/stop-limit.conf && ` +
            `systemctl daemon-reload`,
        ),
        nodes: [...new Set(unlimited.map(({ node }) => node))].sort(),
        advice: `Or declare that drop-in with SynchronizedFiles.`,
      };
    }),
} satisfies Record<string, LintRule>;

/** needrestart's configuration is Perl. The file of a Cluster reads the CIB, which only root may do, and excludes all. */
const listRestartableScript = String.raw`
exit if !-x "/usr/sbin/needrestart" || -s "/etc/needrestart/conf.d/pulumi-pacemaker.conf";
our %nrconf = (verbosity => 0);
do "/etc/needrestart/needrestart.conf";
exit 1 if $@;
exit if $nrconf{restart} eq "l";
my @skipped = (@{$nrconf{blacklist_rc}}, grep { !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}});
for my $unit (@ARGV) { print "$unit\n" unless grep { $unit =~ /$_/ } @skipped }`;

/** Returns the command that prints those of the cluster's daemons and of its units that needrestart does not skip. */
export function listRestartableCommand(units: readonly string[]): string[] {
  const services = units.filter((unit) => unit.endsWith(".service"));
  return ["perl", "-e", listRestartableScript, "--", "corosync.service", "pacemaker.service", ...services];
}

export const needrestartRules = {
  needrestart: ({ nodes }) => {
    const affected = [...nodes].filter(([, { restartableUnits = [] }]) => restartableUnits.length > 0);
    if (affected.length === 0) return [];
    const units = [...new Set(affected.flatMap(([, { restartableUnits = [] }]) => restartableUnits))].sort();
    const on = affected.map(([node]) => node).sort();
    // The beginning of a name also covers corosync-qdevice, and the wrapper of an instance such as postfix@-.
    const names = new Set(units.map((unit) => unit.replace(/(@.*|\.service)$/, "").replace(/[^\w-]/g, "\\$&")));
    const line = `$nrconf{override_rc}{qr(^(${[...names].join("|")})\\b)} = 0;`;
    return {
      subject: "needrestart",
      text: `After an upgrade on ${on.join(", ")}, it may restart ${units.join(", ")} outside the cluster's control.`,
      remedy: fixCommand(`${quoteArgv(["printf", "%s\\n", line])} >>/etc/needrestart/conf.d/pacemaker.conf`),
      nodes: on,
      advice: `If a Cluster has formed these nodes, run "pulumi up --refresh".`,
    };
  },
} satisfies Record<string, LintRule>;
