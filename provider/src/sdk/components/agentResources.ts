/** Declares the files and the clones of the OCF agents that an SmtpStack installs. */
import * as pulumi from "@pulumi/pulumi";
import { hotStandbyCloneId } from "../../model/hotStandby";
import { stackAgentId, type StackAgentTask } from "../../model/stackAgents";
import { reprobeCommand, type AgentFiles } from "../../postfix/agent/files";
import { Clone } from "../clone";
import type { ConnectionArgs } from "../connection";
import type { FloatingIp } from "../floatingIp";
import { Primitive, type PrimitiveArgs } from "../primitive";
import { deriveFromReferences } from "../reference";
import { SynchronizedFiles } from "../synchronizedFiles";
import type { SystemdResource } from "../systemdResource";
import { deriveFromId } from "./deriveFromId";
import type { StackContext } from "./stackContext";

/** What each agent takes from its SmtpStack. */
export interface AgentOwner {
  readonly name: string;
  readonly parent: pulumi.Resource;
  readonly connection: pulumi.Input<ConnectionArgs>;
  readonly adopt: pulumi.Input<"update" | undefined>;
  /** The resources before which nothing may be installed. */
  readonly after: pulumi.Resource[] | undefined;
}

export function agentOwner({ name, parent, connection, args }: StackContext, after: AgentOwner["after"]): AgentOwner {
  return { name, parent, connection, adopt: args.adopt, after };
}

/** The resources of an input such as `healthCheck`. Pulumi deletes them only if the stack's group allows the destroy. */
export interface StackAgents {
  /** Postfix must depend on these, so that a node which cannot run them is refused before Postfix is taken over. */
  readonly beforeService: pulumi.Resource[];
  /** Declares the constraints. The group must depend on them, so that they exist for as long as it does. */
  readonly bindTo: (floatingIp: FloatingIp, service: SystemdResource) => pulumi.Resource[];
}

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

/** Declares the files of the agents, which are named after the first one. */
export function declareAgentFiles(
  { connection, parent, after }: AgentOwner,
  agents: readonly [AgentIdentity, ...AgentIdentity[]],
  installed: AgentFiles | pulumi.Output<AgentFiles>,
  check?: pulumi.Input<string[]>,
): SynchronizedFiles {
  const ids = agents.map(({ id }) => id);
  return new SynchronizedFiles(
    `${agents[0].name}_agent`,
    {
      connection,
      resourceId: deriveFromId(agents[0].id, (id) => `${id}_agent`),
      // As one secret, the files take one line of a diff. Otherwise each takes six, and its content is hidden anyway.
      files: deriveFromReferences({ installed }, (given) => pulumi.secret(given.installed.files)),
      folders: deriveFromReferences({ installed }, (given) => given.installed.folders),
      ...(check && { check }),
      activate: pulumi.all(ids).apply(reprobeCommand),
      removeOnDelete: true,
    },
    { parent, ...(after && { dependsOn: after }) },
  );
}

export type AgentInputs = Pick<PrimitiveArgs, "agent" | "options" | "operations" | "meta">;

export function declareAgent(
  { connection, adopt, parent }: AgentOwner,
  { id, name }: AgentIdentity,
  inputs: AgentInputs,
  files: SynchronizedFiles,
): Primitive {
  return new Primitive<string>(name, { connection, adopt, resourceId: id, ...inputs }, { parent, dependsOn: [files] });
}

/** Declares an agent's primitive, and the clone that runs it on every node. */
export function declareClonedAgent(
  owner: AgentOwner,
  agent: AgentIdentity,
  inputs: AgentInputs,
  files: SynchronizedFiles,
): Clone {
  const { connection, adopt, parent } = owner;
  const resource = declareAgent(owner, agent, inputs, files);
  const resourceId = deriveFromId(agent.id, hotStandbyCloneId);
  return new Clone(`${agent.name}-clone`, { connection, adopt, resourceId, resource }, { parent });
}
