/** Declares the files and the clones of the OCF agents that an SmtpStack installs. */
import { posix } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { stackAgentId, type StackAgentTask } from "../../pacemaker/model/stackAgents";
import {
  agentFiles,
  agentFilesId,
  agentFolders,
  graceCheckPath,
  reprobeCommand,
  type AgentIds,
  type DrainSettings,
  launcherPath,
} from "../../resources/agents/files";
import { Clone, type CloneArgs } from "../../resources/clone/clone";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { FloatingIp } from "../../resources/floatingIp/floatingIp";
import { Primitive, type PrimitiveArgs } from "../../resources/primitive/primitive";
import { deriveFromReferences } from "../../engine/sdk/reference";
import { SynchronizedFiles } from "../../resources/files/synchronizedFiles";
import type { SystemdResource } from "../../resources/systemd/systemdResource";
import { deriveFromId } from "./deriveFromId";
import type { StackContext } from "./stackContext";
import { postfixInstanceOfUnit, postfixServiceNames } from "../model/instance";

/** What each agent takes from its SmtpStack. */
export interface AgentOwner {
  readonly name: string;
  readonly parent: pulumi.Resource;
  readonly connection: pulumi.Input<ConnectionArgs>;
  readonly adopt: pulumi.Input<"update" | undefined>;
  readonly files: SynchronizedFiles;
  /** The gate, on which all other agents depend. */
  readonly gate?: Primitive;
}

/**
 * Declares the files of all agents of the stack. Returns undefined if it has no agent.
 *
 * @param options those of the files, with the resources before which nothing may be installed
 */
export function declareAgentFiles(
  { name, parent, connection, args, healthCheck, ids: { check, service } }: StackContext,
  drain: pulumi.Output<DrainSettings | undefined> | undefined,
  options: pulumi.CustomResourceOptions,
): AgentOwner | undefined {
  const hasGrace = args.gracePeriod !== undefined;
  const tasks = [
    ...(hasGrace ? (["grace", "noreset"] as const) : []),
    ...(drain ? (["drain"] as const) : []),
    ...(args.waitForQuorum === false ? (["gate"] as const) : []),
  ];
  const agents = [
    ...(healthCheck ? [check] : []),
    ...tasks.map((task) => deriveFromId(service, (id) => stackAgentId(id, task))),
  ];
  if (agents.length === 0) return undefined;
  const ids = pulumi.output({ check, service });
  const id = typeof check === "string" && typeof service === "string" ? agentFilesId({ check, service }) : undefined;
  const { unit } = args;
  const hooksOf = (given: AgentIds & { unit: string | undefined }) =>
    healthCheck ? startHookFiles(given, given.unit) : {};
  const inputs = {
    connection,
    resourceId: id ?? ids.apply(agentFilesId),
    // As one secret, the files take one line of a diff. Otherwise each takes six, and its content is hidden anyway.
    files: deriveFromReferences({ check, service, drain, unit }, (given) =>
      pulumi.secret({ ...agentFiles(given, { hasGrace, drain: given.drain }), ...hooksOf(given) }),
    ),
    folders: deriveFromReferences({ check, service, unit }, (given) => [
      ...agentFolders,
      ...Object.keys(hooksOf(given)).map((path) => posix.dirname(path)),
    ]),
    ...(hasGrace && { check: ids.apply((given) => ["/bin/sh", `{${graceCheckPath(given)}}`]) }),
    activate: pulumi.all(agents).apply(reprobeCommand),
    removeOnDelete: true,
  };
  const files = new SynchronizedFiles(`${name}-${id ?? "agents"}`, inputs, options);
  return { name, parent, connection, adopt: args.adopt, files };
}

/**
 * Declares the constraints of an input such as `healthCheck`. The group must depend on the result, so that Pulumi deletes
 * the agents only if the group allows the destroy.
 */
export type BindAgents = (floatingIp: FloatingIp, service: SystemdResource) => pulumi.Resource[];

/** Returns the id of the one of the two that Pacemaker starts last, and stops first. */
export function lastToStart(
  standby: pulumi.Input<string | undefined>,
  floatingIp: FloatingIp,
  service: SystemdResource,
): pulumi.Output<string> {
  const inputs = { kind: standby, address: floatingIp.resourceId, postfix: service.resourceId };
  return deriveFromReferences(inputs, ({ kind, address, postfix }) => (kind === "hot" ? address : postfix));
}

/** A resource with an agent of its own. */
export interface AgentIdentity {
  readonly id: pulumi.Input<string>;
  /** The Pulumi name. */
  readonly name: string;
}

/**
 * A primitive cannot be replaced inside its clone. The Pulumi names therefore contain the id, so that a new id creates
 * a new resource beside the old one.
 *
 * @param fallback stands for an id that is an Output
 */
export function identifyAgent({ name }: AgentOwner, id: pulumi.Input<string>, fallback: string): AgentIdentity {
  return { id, name: `${name}-${typeof id === "string" ? id : fallback}` };
}

export function identifyTask(owner: AgentOwner, serviceId: pulumi.Input<string>, task: StackAgentTask): AgentIdentity {
  return identifyAgent(
    owner,
    deriveFromId(serviceId, (id) => stackAgentId(id, task)),
    task,
  );
}

export type AgentInputs = Pick<PrimitiveArgs, "agent" | "options" | "operations" | "meta">;

export function declareAgent(
  { connection, adopt, parent, files, gate }: AgentOwner,
  { id, name }: AgentIdentity,
  inputs: AgentInputs,
): Primitive {
  const dependsOn = gate ? [files, gate] : [files];
  return new Primitive<string>(name, { connection, adopt, resourceId: id, ...inputs }, { parent, dependsOn });
}

/** Declares an agent's primitive, and the clone that runs it on every node. */
export function declareClonedAgent(
  owner: AgentOwner,
  agent: AgentIdentity,
  inputs: AgentInputs,
  meta?: CloneArgs["meta"],
): Clone {
  const { connection, adopt, parent } = owner;
  const resource = declareAgent(owner, agent, inputs);
  const resourceId = deriveFromId(agent.id, hotStandbyCloneId);
  return new Clone(
    `${agent.name}-clone`,
    { connection, adopt, resourceId, resource, ...(meta && { meta }) },
    { parent },
  );
}

/**
 * Returns the drop-ins with which the health check prepares an outdated node before Postfix starts there. Each name that
 * the unit may have gets one.
 */
export function startHookFiles(ids: AgentIds, unit = "postfix"): Record<string, { content: string; mode: string }> {
  const instance = postfixInstanceOfUnit(unit);
  // "-" ignores a failure, and "+" runs the command as root outside the unit's sandbox.
  const content = `# Installed by pulumi-pacemaker for the health check ${ids.check}. Do not edit.
[Service]
ExecStartPre=-+/usr/bin/env POSTFIX_UNIT=%n ${launcherPath(ids.check)} prepare
`;
  return Object.fromEntries(
    (instance === undefined ? [] : postfixServiceNames(instance)).map((name) => [
      `/etc/systemd/system/${name}.d/pulumi-pacemaker-${agentFilesId(ids)}.conf`,
      { content, mode: "0644" },
    ]),
  );
}
