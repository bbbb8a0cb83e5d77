/** The lint rule that finds services of the cluster which needrestart may restart after an upgrade. */
import { quoteArgv } from "../../../common/quote";
import type { LintRule } from "../evidence";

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
    return [
      {
        object: "needrestart",
        why: `After an upgrade on ${on.join(", ")}, it may restart ${units.join(", ")} outside the cluster's control.`,
        command: `${quoteArgv(["printf", "%s\\n", line])} >>/etc/needrestart/conf.d/pacemaker.conf`,
        on,
        otherwise: `If a Cluster has formed these nodes, run "pulumi up --refresh".`,
      },
    ];
  },
} satisfies Record<string, LintRule>;
