/** Diagnoses the meta attributes and cluster settings that keep a resource stopped or unmanaged. */
import {
  isCloneOrBundle,
  describeMetaSource,
  resolveMeta,
  commandToRemoveMeta,
  unmanagingSettings,
} from "../../../pacemaker/model/inherited";
import { stagedMark } from "../../../pacemaker/model/markNames";
import { resourceAndAncestors, isFalse, isTrue } from "../../../pacemaker/model/placement";
import { joinWithAnd, pcsCommandFor, usableNodes, type Evidence } from "./evidence";
import { commandRemedy, inlineRemedy, operatorRemedy, subjectIs, type Diagnostic } from "../diagnostic";

/** Diagnoses the settings that keep a resource stopped: `target-role`, a limit of its clone, or a shutdown lock. */
export function diagnoseStoppingSettings(evidence: Evidence, id: string): Diagnostic[] {
  const { properties } = evidence.placement;
  return [...diagnoseTargetRole(evidence, id), ...diagnoseCloneLimits(evidence, id, 1)].concat(
    isTrue(properties["stop-all-resources"]) ? [] : diagnoseShutdownLock(evidence, id),
  );
}

/** Diagnoses `target-role=Stopped`, whether it is set by the provider, by an operator, or by a default or rule. */
function diagnoseTargetRole({ placement, now }: Evidence, id: string): Diagnostic[] {
  const role = resolveMeta(placement, id, "target-role", now);
  if (role?.value.toLowerCase() !== "stopped") return [];
  const mark = resolveMeta(placement, id, stagedMark, now);
  if (role.by === "itself" && mark?.by === "itself") {
    const release = role.isBehind
      ? `cibadmin --delete-all --force --xpath "//meta_attributes[@id='${role.set}']/nvpair[@name='target-role' or @name='${stagedMark}']"`
      : `${pcsCommandFor(placement, id)} meta ${id} target-role= ${stagedMark}=`;
    return [
      {
        code: "held-stopped",
        ...subjectIs(id, `stopped until the Pulumi program that declares it starts it (${stagedMark}=${mark.value})`),
        remedy: inlineRemedy(["pulumi up", release], (up, manual) => `: run ${up} for that program, or ${manual}`),
      },
    ];
  }
  const isSetDirectly = (role.by === "itself" || role.by === "parent") && !role.isRuled;
  const unset = commandToRemoveMeta(role, "target-role");
  const enable = role.isBehind ? unset : `${pcsCommandFor(placement, role.holder)} enable ${role.holder}`;
  return [
    isSetDirectly
      ? disabledDiagnostic(role.holder, role.value, enable)
      : {
          code: "disabled-indirectly",
          ...subjectIs(id, `disabled by ${describeMetaSource(role)} (target-role=${role.value})`),
          remedy: operatorRemedy(unset),
        },
  ];
}

/** Builds the diagnostic for a resource that an operator has disabled. */
export function disabledDiagnostic(id: string, targetRole: string, command: string): Diagnostic {
  return {
    code: "disabled",
    ...subjectIs(id, `disabled by an operator (target-role=${targetRole})`),
    remedy: operatorRemedy(command),
  };
}

/**
 * Diagnoses the limits of an enclosing clone: a `clone-max` below `nodeCount`, or another instance limit of 0.
 *
 * @param nodeCount The number of nodes on which the resource is expected to run.
 */
export function diagnoseCloneLimits(
  evidence: Evidence,
  id: string,
  nodeCount = usableNodes(evidence).length,
): Diagnostic[] {
  const { placement, now } = evidence;
  return resourceAndAncestors(placement, id)
    .filter(isCloneOrBundle)
    .flatMap((clone) =>
      ["clone-max", "clone-node-max", "promoted-max", "master-max"].flatMap((name): Diagnostic | [] => {
        const limit = resolveMeta(placement, clone.id, name, now);
        if (!limit || !(Number(limit.value) < nodeCount)) return [];
        if (name !== "clone-max" && limit.value !== "0") return [];
        const setting = `(${name}=${limit.value})`;
        const wording =
          name === "clone-max"
            ? { text: `${clone.id} runs on at most ${limit.value} of the nodes ${setting}` }
            : name === "clone-node-max"
              ? { text: `${clone.id} runs on no node ${setting}` }
              : subjectIs(clone.id, `promoted on at most ${limit.value} of the nodes ${setting}`);
        return {
          code: "clone-limit",
          subject: clone.id,
          details: [name],
          ...wording,
          remedy: commandRemedy(commandToRemoveMeta(limit, name)),
        };
      }),
    );
}

function diagnoseShutdownLock({ simulated }: Evidence, id: string): Diagnostic[] {
  return (simulated.instances.get(id) ?? []).flatMap(({ lockedTo }) =>
    lockedTo === undefined
      ? []
      : {
          code: "shutdown-lock",
          subject: id,
          nodes: [lockedTo],
          text: `${id} waits for ${lockedTo}, which was shut down while it ran there (shutdown-lock)`,
          remedy: inlineRemedy(
            [`crm_resource --refresh --resource ${id} --node ${lockedTo}`],
            (refresh) => `: start that node, or run ${refresh} to let the resource run elsewhere`,
          ),
        },
  );
}

/** Diagnoses a resource that is active on several nodes with `multiple-active=block`. Only a new probe unblocks it. */
export function diagnoseMultipleActiveBlock({ placement, simulated, now }: Evidence, id: string): Diagnostic[] {
  const nodes = (simulated.instances.get(id) ?? []).flatMap((instance) => instance.nodes).sort();
  const policy = resolveMeta(placement, id, "multiple-active", now);
  const isCloned = resourceAndAncestors(placement, id).some(isCloneOrBundle);
  if (isCloned || nodes.length < 2 || policy?.value !== "block") return [];
  return [
    {
      code: "multiple-active-blocked",
      nodes,
      ...subjectIs(id, `active on ${joinWithAnd(nodes)}, and ${describeMetaSource(policy)} sets multiple-active=block`),
      remedy: inlineRemedy(
        [`pcs resource refresh ${id}`],
        (refresh) => `: stop it manually on all nodes but one, then run ${refresh}`,
      ),
    },
  ];
}

/** Diagnoses a resource that is unmanaged according to the configuration. The cluster status is not consulted. */
export function diagnoseUnmanaged(evidence: Evidence, id: string): Diagnostic[] {
  const { placement, now } = evidence;
  const source = findUnmanagedSource(evidence, id);
  if (source) return [unmanagedDiagnostic([id], source.command, source.holder)];
  const isManaged = resolveMeta(placement, id, "is-managed", now);
  return isManaged && isFalse(isManaged.value) ? [unmanagedDiagnostic([id], `pcs resource manage ${id}`)] : [];
}

/**
 * Builds the diagnostic for unmanaged resources.
 *
 * @param holder Describes where the setting comes from, if "pcs resource manage" cannot remove it.
 */
export function unmanagedDiagnostic(ids: readonly string[], command: string, holder?: string): Diagnostic {
  return {
    code: "unmanaged",
    ...subjectIs(ids.join(", "), holder === undefined ? "unmanaged" : `unmanaged because of ${holder}`),
    remedy: commandRemedy(command),
  };
}

/** Builds the diagnostic for nodes that are in maintenance mode. */
export function nodeMaintenanceDiagnostic(nodes: readonly string[]): Diagnostic {
  return {
    code: "node-maintenance",
    ...subjectIs(nodes.join(", "), "in maintenance"),
    remedy: commandRemedy(`pcs node unmaintenance ${nodes.join(" ")}`),
  };
}

/**
 * Returns the source of a setting that makes a resource unmanaged and that "pcs resource manage" cannot remove, such as
 * `maintenance=true`, a default or a rule, with the command that removes it. Maintenance mode of the cluster or of a
 * node is not considered.
 */
export function findUnmanagedSource(
  { placement, now }: Pick<Evidence, "placement" | "now">,
  id: string,
): { holder: string; command: string } | undefined {
  const found = unmanagingSettings(placement, id, now).at(-1);
  if (!found) return undefined;
  const [name, setting] = found;
  const isSetDirectly =
    name === "is-managed" &&
    !setting.isRuled &&
    !setting.isBehind &&
    (setting.by === "itself" || setting.by === "parent");
  return isSetDirectly
    ? undefined
    : {
        holder: `${describeMetaSource(setting)} (${name}=${setting.value})`,
        command: commandToRemoveMeta(setting, name),
      };
}
