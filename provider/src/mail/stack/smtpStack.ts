/** The SmtpStack component: Postfix behind a floating IP address. */
import { isIPv6 } from "node:net";
import * as pulumi from "@pulumi/pulumi";
import { collectParts } from "../../engine/sdk/componentParts";
import type { Queue } from "../../engine/sdk/args";
import { FloatingIp } from "../../resources/floatingIp/floatingIp";
import { createLocationConstraints, validatePlacementArgs } from "../../resources/constraints/placement";
import type { PostfixConfiguration } from "../configuration/postfixConfiguration";
import { ResourceGroup } from "../../resources/group/resourceGroup";
import { assertContentSizes } from "../../resources/files/secretFiles";
import { SystemdResource } from "../../resources/systemd/systemdResource";
import { declareAgentFiles } from "./agentResources";
import { declareAutoDrain, drainSettings, validateAutoDrain } from "./autoDrain";
import { declareConfiguration } from "./configuration";
import { chooseFeatures, warnOfMissingDefaults, withImpliedStandby } from "./defaults";
import { validateWaitForFencing } from "./earlyTakeover";
import { validateWaitForQuorum, withGate } from "./gate";
import { declareGracePeriod, validateGracePeriod } from "./gracePeriod";
import { declareHealthCheck, validateHealthCheck } from "./healthCheck";
import { declareRequiredServices, parseRequires } from "./requiredServices";
import { declareSpool, validateSpool } from "./spool";
import { smtpPort, stackContext } from "./stackContext";
import { addressInputs, groupInputs, serviceInputs } from "./stackInputs";
import type { RequiredServiceArgs, SmtpStackArgs } from "./stackArgs";

/**
 * Postfix behind a floating address. In Pulumi and in the cluster there are `NAME_ip`, `NAME_service` and the group
 * `NAME-stack`; `idPrefix` and `ids` give them other ids in the cluster.
 *
 * The address starts before Postfix, and stops after it. Postfix's own unit is stopped and disabled on every node,
 * because only Pacemaker may start it. `pulumi up` succeeds when both run on one node, the address is on it, and port
 * 25, or each of `listeningPorts`, is open there. Postfix must also accept mail, unless it had the same fault before the
 * change or `healthCheck.acceptsMail` is off. Otherwise the update fails and says what it found.
 *
 * By default, the address leaves a node whose Postfix or network fails, the mail of a passive node is delivered, and a
 * node that returns does not take the address back. See `healthCheck`, `autoDrain` and `meta`.
 *
 * @example
 * new SmtpStack("smtp", { connection, ip: "192.0.2.25", cidrNetmask: 24 });
 */
export class SmtpStack extends pulumi.ComponentResource {
  readonly ip: pulumi.Output<string>;
  readonly cidrNetmask: pulumi.Output<number>;
  readonly nic: pulumi.Output<string | undefined>;
  readonly unit: pulumi.Output<string>;
  readonly monitorInterval: pulumi.Output<string>;
  /** The node that runs Postfix, at the time of the last change or refresh. */
  readonly activeNode: pulumi.Output<string | undefined>;
  /** The address with its prefix, such as "192.0.2.25/24". */
  readonly address: pulumi.Output<string>;
  /** The address and port that accept mail, such as "192.0.2.25:25". */
  readonly endpoint: pulumi.Output<string>;
  /**
   * The mail queue of each node, also of nodes where Postfix does not run, at the time of the last change or refresh.
   * Nodes that could not be queried are missing.
   */
  readonly queues: pulumi.Output<Record<string, Queue> | undefined>;
  /** The address. */
  readonly floatingIp: FloatingIp;
  /** The service. */
  readonly service: SystemdResource;
  /** The group of the address and the service. */
  readonly group: ResourceGroup;
  /** Postfix's configuration. Undefined unless `postfix` is set. */
  readonly configuration: PostfixConfiguration | undefined;

  constructor(name: string, args: SmtpStackArgs, options?: pulumi.ComponentResourceOptions) {
    args = withImpliedStandby(args);
    const requires = validateArgs(name, args);
    // The arguments are not passed on, because the state would then store them a second time.
    super("pacemaker:index:SmtpStack", name, {}, options);
    const stack = stackContext(name, args, chooseFeatures(args, requires), this);
    const placement = { connection: stack.connection, prefers: args.prefers, avoids: args.avoids };
    validatePlacementArgs(name, { ...placement, resourceId: stack.ids.ip });
    warnOfMissingDefaults(name, args, requires, this);
    const endParts = collectParts(this, stack.connection);

    // 1. The address. A spool or a gate comes first, because its checks can refuse the whole stack.
    const spool = args.spool && declareSpool(stack, args.spool, requires);
    const gated =
      args.waitForQuorum === false
        ? withGate(declareAgentFiles(stack, undefined, { parent: this })!, stack)
        : undefined;
    const checked = spool?.checked ?? (gated && [gated.gate]);
    const afterChecks = checked ? childOptions(this, checked) : { parent: this };
    const address = new FloatingIp(`${name}_ip`, addressInputs(stack), afterChecks);
    // `prefers` and `avoids` become location constraints on the FloatingIp, because hot standby has no group in the CIB.
    const locations = createLocationConstraints(address, `${name}_ip`, placement, options?.retainOnDelete);

    // 2. The service, after everything that must exist when Postfix starts.
    const required = declareRequiredServices(stack, requires, spool ? [address, spool.files] : [address]);
    const configuration = args.postfix && declareConfiguration(stack, args.postfix, required, afterChecks);
    const draining = stack.hasDrain ? drainSettings(stack, requires, required.ids) : undefined;
    const owner = gated ?? declareAgentFiles(stack, draining, afterChecks);
    const grace = owner && args.gracePeriod !== undefined ? declareGracePeriod(owner, stack) : undefined;
    const check = owner && stack.healthCheck && declareHealthCheck(owner, stack, stack.healthCheck, address);
    const drain = owner && draining && declareAutoDrain(owner, stack);
    // A node that cannot run the agents refuses their files, before Postfix is taken over.
    const needs = [spool?.files, required.services, configuration, owner?.files, gated?.gate];
    const service = new SystemdResource(`${name}_service`, serviceInputs(stack), childOptions(this, needs));

    // 3. The group, which starts the two in that order. The agents and constraints exist for as long as it does.
    const constraints = [spool?.constraints, locations, check?.(address, service), grace?.(address, service), drain];
    const members = { spool, address, required, service };
    const group = new ResourceGroup(`${name}-stack`, groupInputs(stack, members), childOptions(this, constraints));
    endParts();

    this.floatingIp = address;
    this.service = service;
    this.group = group;
    this.configuration = configuration;
    this.ip = address.ip;
    this.cidrNetmask = address.cidrNetmask as pulumi.Output<number>;
    this.nic = address.nic;
    this.unit = service.unit;
    this.monitorInterval = service.monitorInterval;
    this.activeNode = group.activeNode;
    this.queues = service.queues;
    this.address = pulumi.interpolate`${args.ip}/${args.cidrNetmask}`;
    this.endpoint = pulumi.output(args.ip).apply((ip) => `${isIPv6(ip) ? `[${ip}]` : ip}:${smtpPort}`);
    const { activeNode, endpoint, queues } = this;
    this.registerOutputs({ activeNode, address: this.address, endpoint, queues });
  }
}

/**
 * Validates the inputs that decide which resources the stack has, and returns the entries of `requires`.
 *
 * @throws RunError that names the invalid input.
 */
function validateArgs(name: string, args: SmtpStackArgs): RequiredServiceArgs[] {
  // JavaScript callers have no type check, and a missing value would give the address the prefix "undefined".
  if (args.cidrNetmask === undefined)
    throw new pulumi.RunError(
      `${name}: cidrNetmask is missing: it must be the length of the address's network prefix in bits, such as 24.`,
    );
  assertContentSizes(name, args.postfix);
  if (args.healthCheck !== undefined) validateHealthCheck(name, args.healthCheck);
  if (args.spool !== undefined) validateSpool(name, args.spool, args.standby);
  const requiredEntries = parseRequires(name, args.requires, args.spool !== undefined);
  if (args.gracePeriod !== undefined) validateGracePeriod(name, args.gracePeriod);
  validateAutoDrain(name, args, requiredEntries);
  validateWaitForQuorum(name, args);
  validateWaitForFencing(name, args);
  return requiredEntries;
}

/** Returns the options of a child that depends on those of the given parts that the stack has. */
function childOptions(
  parent: SmtpStack,
  parts: readonly (pulumi.Resource | pulumi.Resource[] | undefined)[],
): pulumi.CustomResourceOptions {
  return { parent, dependsOn: parts.flatMap((part) => part || []) };
}
