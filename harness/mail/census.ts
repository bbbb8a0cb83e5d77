/** Finds the messages in the queues and mailboxes of every node. */
import { onEveryNode, onNode, eventually } from "../cluster";
import type { Lab } from "../../lab";
import { traceOf } from "./headers";
import type { Place } from "./ledger";
import { recipient } from "./sender";

const mailbox = `/var/mail/${recipient.split("@")[0]}`;

/** Prints each message after a line that says where it is: first those in the queues, then the delivered ones. */
const script = `
cd /var/spool/postfix
find incoming active deferred hold maildrop -type f | while read -r file; do
  echo '=== queue'
  # A session that was cut off leaves an incomplete file, which Postfix has not marked as executable.
  [ ! -x "$file" ] || postcat -h "$file"
done
[ ! -e ${mailbox} ] || sed 's/^From .*/=== mailbox/' ${mailbox}
`;

/** Has the cluster stop Postfix everywhere, so that no message is in transit, and lists the messages on each node. */
export async function takeCensus(lab: Lab, resource: string): Promise<Place[]> {
  await onNode(lab, lab.nodes[0]!.name, "pcs", "resource", "disable", resource);
  await eventually(
    "Postfix to have ended on every node",
    async () => {
      const running = await onEveryNode(
        lab,
        "pgrep -xl 'master|qmgr|pickup|cleanup|trivial-rewrite|local|smtpd' || true",
      );
      const left = Object.values(running).join("").trim();
      if (left !== "") throw new Error(left);
      return true;
    },
    90,
  );
  const printed = await onEveryNode(lab, script);
  return Object.entries(printed).flatMap(([node, text]) =>
    text.split(/^=== /m).flatMap((message): Place[] => {
      const trace = traceOf(message);
      return trace ? [{ ...trace, node, where: message.startsWith("queue") ? "queue" : "mailbox" }] : [];
    }),
  );
}

/** Deletes the mail that earlier runs have delivered. */
export async function emptyMailboxes(lab: Lab): Promise<void> {
  await onEveryNode(lab, `rm -f ${mailbox}`);
}
