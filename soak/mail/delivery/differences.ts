/** How the passive node differs from the active one in a delivery round. The active node can always deliver. */
import { onEveryNode } from "../../../harness/cluster";
import { awaitIdle } from "../../../harness/intake/stack";
import { addressLeaves, addressNode, sh } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import type { Random } from "../../../harness/random";
import type { Lab } from "../../../lab";
import type { SelectiveRelay } from "../../../harness/mail/selectiveRelay";

export interface Differences {
  /** What the relay does with each source address but that of the active node. */
  readonly relay: "accepts" | "refuses" | "ignores";
  readonly bindAddress: "none" | "own" | "floating";
  /** The resource to which an order and a colocation tie a Filesystem at /var/mail. */
  readonly mountWith: "none" | "smtp-stack" | "smtp_ip";
  readonly lifetime: "5d" | "5s";
}

/** Mail for these is deferred until the end of the event, so that the event leaves some on the passive node. */
export const lateRecipients = ["later@dest.test", "deploy@localhost"];

/** The containers share no storage. The two nodes' folders together stand for one volume. */
const volume = "/srv/mailstore";

/** The file that the reader of local mail sees, on each node. */
export const mailboxOf = ({ mountWith }: Differences): string =>
  `${mountWith === "none" ? "/var/mail" : volume}/deploy`;

/** A hot standby runs an ordinary Postfix, which returns mail as its configuration says, and needs its storage. */
export function drawDifferences(random: Random, standby: Standby): Differences {
  if (standby === "hot")
    return {
      relay: random.chance(0.2) ? "ignores" : "accepts",
      bindAddress: random.pick(["none", "own"]),
      mountWith: "none",
      lifetime: "5d",
    };
  return {
    relay: random.pick(["accepts", "accepts", "refuses", "refuses", "ignores"]),
    bindAddress: random.pick(["none", "none", "own", "floating"]),
    mountWith: random.chance(0.3) ? random.pick(["smtp-stack", "smtp_ip"]) : "none",
    lifetime: random.pick(["5d", "5s"]),
  };
}

export const describeDifferences = ({ relay, bindAddress, mountWith, lifetime }: Differences): string =>
  `the relay ${relay} the passive node; bind address: ${bindAddress}; /var/mail mounted with: ${mountWith}; lifetime: ${lifetime}`;

/** Whether mail may have to stay on the passive node. */
export const isObstacle = ({ relay, bindAddress, mountWith }: Differences): boolean =>
  relay !== "accepts" || bindAddress === "floating" || mountWith !== "none";

/** A drain does not listen on port 25, and is not reloaded. */
const configure = (lab: Lab, node: string, settings: string): Promise<string> =>
  sh(lab, node, `postconf -e ${settings}; [ -z "$(ss -Hltn 'sport = :25')" ] || postfix reload`);

const lifetimes = (value: string): string => `maximal_queue_lifetime=${value} bounce_queue_lifetime=${value}`;

/** The mount starts on the active node before anything depends on it, so that the stack does not restart. */
async function addMount(lab: Lab, dependent: string): Promise<void> {
  const node = await addressNode(lab);
  await sh(
    lab,
    node,
    `pcs resource create mailstore ocf:heartbeat:Filesystem device=${volume} directory=/var/mail fstype=none options=bind force_unmount=false --disabled
    crm_resource --resource mailstore --move --node ${node}
    crm_resource --resource mailstore --meta --delete-parameter target-role
    crm_resource --wait
    cibadmin --create --scope constraints --xml-text '<rsc_order id="mailstore-order" first="mailstore" then="${dependent}"/>'
    cibadmin --create --scope constraints --xml-text '<rsc_colocation id="mailstore-colocation" rsc="${dependent}" with-rsc="mailstore" score="INFINITY"/>'
    crm_resource --resource mailstore --clear`,
  );
  await awaitIdle(lab);
}

/** Sets up what holds on both nodes, and defers the mail for `lateRecipients`. */
export async function beforeEvent(lab: Lab, relay: SelectiveRelay, differences: Differences): Promise<void> {
  await relay.apply({ defers: lateRecipients });
  await onEveryNode(lab, `install -d -m 2775 -g mail ${volume}; touch ${mailboxOf(differences)}.lock`);
  if (differences.mountWith !== "none") await addMount(lab, differences.mountWith);
  for (const { name, address } of lab.nodes) {
    const source = { none: "", own: address, floating: lab.floatingAddress }[differences.bindAddress];
    // The sleep stands for a scanner. It gives the sending Postfix a backlog.
    const waits = "'smtpd_end_of_data_restrictions=sleep 1' smtp_helo_timeout=15s deliver_lock_attempts=1";
    await configure(lab, name, `smtp_bind_address=${source} ${waits}`);
  }
}

/** Sets up what would make an active Postfix return mail, now that the passive node is known, and ends the deferral. */
export async function afterEvent(
  lab: Lab,
  relay: SelectiveRelay,
  differences: Differences,
  passive: string,
): Promise<void> {
  await configure(lab, passive, lifetimes(differences.lifetime));
  const others = lab.nodes.filter(({ name }) => name === passive || differences.bindAddress === "floating");
  await relay.apply(
    differences.relay === "accepts" ? {} : { [differences.relay]: others.map(({ address }) => address) },
  );
  await onEveryNode(lab, `rm -f ${mailboxOf(differences)}.lock`);
}

/** Removes the causes as an operator would. Mail that needs the mount gets it by a move of the stack. */
export async function repair(lab: Lab, relay: SelectiveRelay, { mountWith }: Differences): Promise<void> {
  await relay.apply({});
  for (const { name } of lab.nodes) await configure(lab, name, `smtp_bind_address= ${lifetimes("5d")}`);
  if (mountWith === "none") return;
  const node = await addressNode(lab);
  await sh(lab, node, `crm_resource --resource smtp_ip --ban --node ${node}`);
  await addressLeaves(lab, node);
  await sh(lab, node, "crm_resource --resource smtp_ip --clear");
  await awaitIdle(lab);
}

/** Removes the mount, and any mail that would count in the next round. */
export async function afterRound(lab: Lab, { mountWith }: Differences): Promise<void> {
  await onEveryNode(lab, "postsuper -d ALL");
  if (mountWith === "none") return;
  await sh(
    lab,
    await addressNode(lab),
    `cibadmin --delete-all --force --xpath '//constraints/*[starts-with(@id, "mailstore-")]'
    crm_resource --resource mailstore --delete --resource-type primitive
    crm_resource --wait`,
  );
}
