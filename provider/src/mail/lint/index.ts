/** The lint rules on Postfix, and the object through which the lint runs them. */
import { printable } from "../../common/toolOutput";
import { groupNodesByValue, servicePrimitives, votingNodeNames, type LintProblem } from "../../inspect/lint/evidence";
import type { ServiceLint } from "../../inspect/lint/service";
import { acceptsDifferences } from "../../pacemaker/marks/acceptedDifferences";
import { managedIpAddress } from "../../pacemaker/model/addresses";
import { withLaterGroupMembers, type Primitive } from "../../pacemaker/model/cib";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import { indexBy } from "../../pacemaker/model/lookup";
import { isFalse } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import { findSetupDifferences } from "../comparison/model/setupDifferences";
import { adviseOnDifferences } from "../configuration/model/maintainedTables";
import { askPolicy } from "../configuration/policy";
import { formatPostfixCommand, postfixConfigFolder } from "../model/instance";
import { findListeningProblems } from "../model/listening";
import { instanceRunBy } from "../model/stacks";
import { defaultQueueDirectory, findSpool } from "../spool/model/locate";
import { afterPostfixRule, findMembersAfterPostfix } from "./afterPostfix";
import { probePostfix, systemdInstanceOf, type MailEvidence, type MailNodeSnapshot } from "./evidence";
import { fixCommand } from "../../common/finding";

export const mailLint: ServiceLint = {
  collect: async (session, evidence): Promise<Partial<MailEvidence>> => ({
    relaying: await askPolicy(session, evidence, "relaying"),
  }),
  probe: probePostfix,
  addressRules: { "inet-interfaces": findUnansweredAddresses },
  findDifferences: findPostfixDifferences,
  otherRules: {
    [afterPostfixRule]: findMembersAfterPostfix,
    "open-relay": findOpenRelays,
    "unsafe-spool": findUnsafeSpools,
  },
};

function findUnansweredAddresses(evidence: MailEvidence): LintProblem[] {
  return servicePrimitives(evidence).flatMap((primitive): LintProblem[] => {
    const instance = systemdInstanceOf(primitive);
    if (instance === undefined) return [];
    const listenProblems = ({ postfix }: MailNodeSnapshot): string[] => {
      const instanceSnapshot = postfix?.get(instance);
      return instanceSnapshot === undefined
        ? []
        : serviceAddresses(evidence, primitive)
            .flatMap((ip) => findListeningProblems(instanceSnapshot.settings, ip))
            .map(({ text, parameter }) => JSON.stringify([text, parameter, instanceSnapshot.folder]));
    };
    return groupNodesByValue(evidence, listenProblems).map(([value, on]) => {
      const [reason, parameter, folder] = JSON.parse(value) as [string, string, string];
      return {
        subject: primitive.id,
        text: `On ${on.join(", ")}, Postfix does not answer at the address: ${reason}.`,
        remedy: fixCommand(formatPostfixCommand(instance, folder, `postconf -e ${parameter}=all`)),
        nodes: on,
        advice: `The change takes effect when Postfix is restarted ("pcs resource restart ${primitive.id}"). Or declare the parameter in "postfix".`,
      };
    });
  });
}

/**
 * Returns the addresses at which clients reach a service: those in its group or, for a hot standby, those that follow
 * its clone.
 */
function serviceAddresses({ cib }: MailEvidence, service: Primitive): string[] {
  const members = cib.groups.get(service.group ?? "")?.members ?? findHotStandby(cib, service.id)?.addresses ?? [];
  return members.flatMap((id) => managedIpAddress(cib.primitives.get(id)!) ?? []);
}

/** Reports the Postfix instances whose configuration differs between the nodes, unless the stack accepts that. */
function findPostfixDifferences(evidence: MailEvidence): LintProblem[] {
  const { cib, nodes, perNode, acceptingServices = [] } = evidence;
  const instances = [...nodes.values()].flatMap(({ postfix }) => [...(postfix?.keys() ?? [])]);
  const servicesOf = indexBy([...cib.primitives.values()], (primitive) => {
    const instance = systemdInstanceOf(primitive);
    return instance === undefined ? [] : [instance];
  });
  return [...new Set(instances)].flatMap((instance) => {
    const setups = [...nodes].flatMap(([node, { postfix }]) => {
      const instanceSnapshot = postfix?.get(instance);
      return instanceSnapshot ? [[node, instanceSnapshot.setup] as const] : [];
    });
    const [service] = servicesOf([instance]);
    if (service && (acceptsDifferences(cib, service.id) || acceptingServices.includes(service.id))) return [];
    const differences = findSetupDifferences(new Map(setups), { perNode: perNode?.get(postfixConfigFolder(instance)) });
    const lines = differences.map(({ text }) => printable(evidence, text));
    return lines.length === 0
      ? []
      : {
          subject: service?.id ?? "postfix",
          text: `Postfix's configuration differs between the nodes, so behavior may change after a failover: ${lines.join(". ")}.`,
          advice: `${adviseOnDifferences(differences, `Make the configurations identical manually, declare the settings in "postfix", or accept them with "verifySync: false"`)}.`,
        };
  });
}

function findOpenRelays({ relaying = [] }: MailEvidence): LintProblem[] {
  return relaying.flatMap(({ service, byNode }) => {
    const nodes = [...byNode.keys()].filter((node) => byNode.get(node)?.faults.length).sort();
    if (nodes.length === 0) return [];
    return {
      subject: service,
      text:
        `It relays for outsiders on ${nodes.join(", ")}, so anybody who reaches it can send spam through it. ` +
        `${byNode.get(nodes[0]!)!.faults[0]}.`,
      advice:
        "List only your own networks in mynetworks, or in relayFrom of a MailRelay, and let smtpd_relay_restrictions " +
        "permit only those and logins before reject_unauth_destination.",
    };
  });
}

/** Reports the risks of a queue on a file system that the cluster moves. */
function findUnsafeSpools(evidence: MailEvidence): LintProblem[] {
  return [...evidence.cib.primitives.values()].flatMap((service): LintProblem[] => {
    const spool = spoolOfService(evidence, service);
    if (!spool) return [];
    const fencing = findProperty(evidence.placement.properties, "stonith-enabled");
    const problems: LintProblem[] = [];
    if (isFalse(fencing.value) && votingNodeNames(evidence).length > 1)
      problems.push({
        subject: spool.id,
        text:
          `It holds the queue of ${service.id}, and ${fencing.name} is false: a node that stops answering may still write ` +
          `to the queue while the next one mounts it, which destroys the queue.`,
        advice: `Define a fencing device for every node, and set ${fencing.name} to true.`,
      });
    if (withLaterGroupMembers(evidence.cib, service.id).includes(spool.id))
      problems.push({
        subject: spool.id,
        text: `It holds the queue of ${service.id}, but starts after it: the mount hides the queue of the running Postfix.`,
        remedy: fixCommand(`pcs resource group add ${spool.group} ${spool.id} --before ${service.id}`),
        advice: `In a program, list it before ${service.id} in the members of the group.`,
      });
    return problems;
  });
}

/** Returns the spool of a primitive that runs Postfix. Without data from a node, the default queue directory counts. */
function spoolOfService({ cib, nodes }: MailEvidence, service: Primitive): Primitive | undefined {
  const instance = instanceRunBy(service);
  if (instance === undefined) return undefined;
  const [configured] = [...nodes.values()].flatMap(
    ({ postfix }) => postfix?.get(instance)?.setup.main.queue_directory ?? [],
  );
  return findSpool(cib, configured ?? defaultQueueDirectory(instance));
}
