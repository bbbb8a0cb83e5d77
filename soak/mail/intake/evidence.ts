/** Reads the mailboxes, the queues and the logs of the nodes after an intake round. */
import type { Lab } from "../../../lab";
import { onEveryNode } from "../../../harness/cluster";
import { mailLogFile } from "../../../harness/intake/compose";
import { queue } from "../../../harness/intake/nodes";
import type { Attempt } from "../../../harness/intake/traffic";

/** Postfix is running, and a message that it moves can escape one search, but not several. */
const searches = 3;

/** Returns the Message-IDs of the accepted messages that are on no node. A bounce has the Message-ID too. */
export async function findLost(lab: Lab, attempts: readonly Attempt[]): Promise<string[]> {
  const search = `cd ${queue}; grep -rahoE '<[0-9a-f-]+@soak.lab.example>' maildrop incoming active deferred hold /var/mail || :`;
  let missing = attempts.filter(({ isAccepted }) => isAccepted).map(({ messageId }) => messageId);
  for (let count = 0; count < searches && missing.length > 0; count += 1) {
    const found = Object.values(await onEveryNode(lab, search)).join("");
    missing = missing.filter((messageId) => !found.includes(messageId));
  }
  return missing;
}

/** Returns the last lines of each node's mail log, of the problems in it, and of its check's log. */
export async function lastLogLines(lab: Lab, since: number): Promise<string[]> {
  const journal = `journalctl -q --no-hostname --since @${Math.floor(since / 1000)}`;
  const mailLog = `{ ${journal} --facility=mail; grep -a postfix ${mailLogFile} || :; }`;
  const printed = await onEveryNode(
    lab,
    `echo "the first problems in the mail log of $(uname -n):"
    ${mailLog} | grep -aE ' (warning|error|fatal|panic): ' | awk '!seen[$6 $7 $8 $9]++' | head -n 6
    echo "the end of its mail log:"; ${mailLog} | tail -n 8
    echo "the end of its check's log:"; ${journal} -t smtp_check | tail -n 8`,
  );
  return Object.values(printed).flatMap((text) => text.trimEnd().split("\n"));
}
