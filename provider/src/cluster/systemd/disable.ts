import { posix } from "node:path";
import { PacemakerError } from "../../common/errors";
import { indent } from "../../common/reporter";
import { inspect, systemctl } from "./inspect";
import type { Starter } from "./bootLinks";
import { isLost, type Member } from "../nodes/nodeSet";
import type { Touched } from "./restore";
import type { UnitOnNodes } from "./findUnit";
import type { ClusterSession } from "../../session/clusterSession";

/** How long a unit may take to stop, in seconds: systemd's own default is 90. */
const stopSeconds = 120;

/**
 * Debian's systemctl also brings the links for SysV's init in line, by Perl scripts that each make systemd read all its
 * units again. systemd follows none of these links for a unit with a file of its own, as all are that it calls enabled.
 */
const withoutSysV = { SYSTEMCTL_SKIP_SYSV: "1" };

/**
 * The file of a unit that lies outside of systemd's folders and is linked into them: "systemctl disable" takes that link away as
 * well, and then nobody can start the unit any more.
 */
async function linkedFile(
  { host }: Member,
  name: string,
): Promise<string | undefined> {
  const link = `/etc/systemd/system/${name.replace(/@.*$/, "@")}.service`;
  const read = async (...options: string[]): Promise<string> => {
    const argv = ["/bin/readlink", ...options, "--", link];
    return (await host.exec(argv, { reads: true })).stdout.trim();
  };
  const file = await read("-f");
  const isUsual =
    /^(\/dev\/null|\/(etc|run|lib|usr\/lib|usr\/local\/lib)\/systemd\/.*)?$/;
  if (isUsual.test(file)) return undefined;
  // As it is written: on the way to the file, there may be a link to its version of today.
  return posix.resolve("/etc/systemd/system", await read());
}

/** Links a unit's file into systemd's folders; where it is linked already, this changes nothing. */
const link = ({ host }: Member, file: string) =>
  host.exec([systemctl, "link", file], { rights: "root" });

/** The nodes where the unit, or its wrapper, runs without Pacemaker, and would be stopped; by unit. */
export function straysOf(
  { starters }: UnitOnNodes,
  runsOn: ReadonlySet<string>,
): Map<string, string[]> {
  const nodes = new Map<string, string[]>();
  for (const [{ node }, found] of starters)
    for (const unit of found)
      if (isStray(unit, node, runsOn) && unit.staysUp !== true)
        nodes.set(unit.name, [...(nodes.get(unit.name) ?? []), node].sort());
  return nodes;
}

const isStray = (
  { isActive }: Starter,
  node: string,
  runsOn: ReadonlySet<string>,
): boolean => isActive && !runsOn.has(node);

/**
 * Stops and disables the units on every node, so that Pacemaker alone starts them. On the nodes where Pacemaker runs the
 * resource already, they are only disabled.
 *
 * @param held why Pacemaker would start nothing, where it would not: then what runs elsewhere is the operator's, and only disabled
 * @param touched is given what is done, before it is done
 * @throws PacemakerError when a unit could not be stopped or disabled; nothing more is done to any then.
 */
export async function disableUnit(
  session: ClusterSession,
  resource: string,
  { unit, starters }: UnitOnNodes,
  runsOn: ReadonlySet<string>,
  held?: string,
  touched: Touched[] = [],
): Promise<void> {
  const units = [...starters].flatMap(([member, found]) =>
    found.map((before) => ({ member, before })),
  );
  const outcomes = await Promise.allSettled(
    units.map(async ({ member, before }) => {
      const { name } = before;
      const strays = isStray(before, member.node, runsOn);
      const stop = strays && held === undefined && before.staysUp !== true;
      if (strays && held !== undefined)
        session.reporter.warn(
          resource,
          `${name} runs on ${member.node} without Pacemaker, which would not start it now (${held}); left so. Stop it ` +
            `there before Pacemaker acts on it again.`,
        );
      if (!before.isEnabled && !stop) return;
      const argv = [
        systemctl,
        ...(before.isEnabled ? ["disable"] : ["stop"]),
        ...(before.isEnabled && stop ? ["--now"] : []),
        `${name}.service`,
      ];
      const environment = before.isScript ? {} : { environment: withoutSysV };
      const file = before.isEnabled
        ? await linkedFile(member, name)
        : undefined;
      // Whoever may not link it again must not lose it.
      if (file !== undefined) {
        const { code, stderr } = await link(member, file);
        if (code !== 0)
          throw new PacemakerError(
            "cluster",
            `${resource}: ${name} on ${member.node} is linked from ${file}. To disable it takes that link away, and ` +
              `"systemctl link ${file}", which brings it back, fails there (exit code ${code}):\n${indent(stderr || "no output")}\n` +
              `Copy the file to /etc/systemd/system, or run "systemctl disable ${name}" and that command by hand; then run this again.`,
            member.host.address,
          );
      }
      touched.push({
        ...{ member, name, ...environment },
        ...{ wasEnabled: before.isEnabled, wasStopped: stop },
      });
      const result = await member.host
        .exec(argv, {
          rights: "root",
          timeoutSeconds: stopSeconds,
          ...environment,
        })
        .catch((error: unknown) => {
          // What became of it shows in the next look.
          if (!isLost(error)) throw error;
          return { code: -1, stdout: "", stderr: (error as Error).message };
        });
      if (file !== undefined) {
        const { code } = await link(member, file);
        if (code !== 0)
          session.reporter.warn(
            resource,
            `${name} is no longer linked into systemd's folders on ${member.node}, and could not be linked again: run ` +
              `"systemctl link ${file}" there, or Pacemaker cannot start it.`,
          );
      }
      const after = await inspect(member, name);
      if (after.isEnabled || (stop && after.isActive))
        throw new PacemakerError(
          "cluster",
          `${resource}: ${name} on ${member.node} (${member.host.label}) is still ` +
            `${after.isEnabled ? "enabled" : "active"} after "${argv.join(" ")}" (${result.code < 0 ? "no answer" : `exit code ${result.code}`}):\n` +
            `${indent(result.stderr || result.stdout || "no output")}\n` +
            `Stop and disable it there by hand ("journalctl -u ${unit}" may say why), and run this again.`,
          member.host.address,
        );
    }),
  );
  for (const outcome of outcomes)
    if (outcome.status === "rejected") throw outcome.reason;
}
