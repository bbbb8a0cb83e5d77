/** Restores the state after `up`: an empty cluster, and only the services of a fresh installation. */

import { readFileSync } from "node:fs";

import { leaderOf } from "./cgroups";
import { boot, captureOnNode, runOnNode } from "./containers";
import { viewFrom, waitHealthy } from "./health";
import type { Lab } from "./lab";
import { withLock } from "./lock";
import { setLink } from "./network";
import { pristineDir } from "./node-files";
import { baselineFile } from "./paths";
import { nodeInterface } from "./plan";
import { removeServiceNetwork } from "./serviceNetwork";
import { allDone, waitUntil } from "./wait";

export async function labReset(lab: Lab): Promise<void> {
  if (lab.stage)
    throw new Error(
      `Lab ${lab.name} came up without a cluster, and cannot be reset. Take it down and bring it up again.`,
    );
  if (lab.variant)
    throw new Error(`Lab ${lab.name} is a variant, and cannot be reset. Take it down and bring it up again.`);
  await withLock(lab.name, () => resetLab(lab));
}

async function resetLab(lab: Lab): Promise<void> {
  await recoverNodes(lab);
  await emptyCluster(lab);
  await removeServiceNetwork(lab);
  await allDone(lab.nodes.map((node) => resetNode(lab, node.name, node.address)));
  await waitHealthy(lab.name, lab.nodes, { timeoutMs: 120_000 });
}

/** Reconnects and boots every node, and starts the cluster's daemons. */
async function recoverNodes(lab: Lab): Promise<void> {
  await allDone(
    lab.nodes.map(async (node) => {
      await setLink(lab, node, "up");
      if (leaderOf(lab.name, node.name) === undefined) {
        await boot(lab.name, node);
      } else if (!(await viewFrom(lab.name, node.name))) {
        await captureOnNode(lab.name, node.name, [
          "systemctl",
          "start",
          "--no-block",
          "corosync",
          "pacemaker",
          "pcsd",
          "ssh",
        ]);
      }
    }),
  );
  await waitHealthy(lab.name, lab.nodes, { timeoutMs: 120_000 }, [22]);
}

/**
 * Replaces the whole configuration. The resources become orphans, which Pacemaker stops and removes from the status.
 * This also removes standby, maintenance mode, constraints, tags and properties.
 */
async function emptyCluster(lab: Lab): Promise<void> {
  const node = lab.nodes[0]?.name ?? "";
  await pushBaseline(lab, node);
  if (await waitEmpty(lab, node)) return clearHistory(lab, node);
  // A failed stop blocks its resource until the failure is cleaned up. resetNode stops the service itself.
  await captureOnNode(lab.name, node, ["crm_resource", "--cleanup"]);
  await clearHistory(lab, node);
  await pushBaseline(lab, node); // the cleanup leaves a property behind
  if (await waitEmpty(lab, node)) return clearHistory(lab, node);
  throw new Error(`Lab ${lab.name} cannot be emptied: take it down and bring it up again.`);
}

async function pushBaseline(lab: Lab, node: string): Promise<void> {
  await runOnNode(lab.name, node, ["cibadmin", "--replace", "--scope", "configuration", "--xml-pipe"], {
    stdin: readFileSync(baselineFile(lab.name), "utf8"),
  });
}

/** Returns true once all resources have stopped, and false if the remaining ones are blocked. */
async function waitEmpty(lab: Lab, node: string): Promise<boolean> {
  let stuck = false;
  await waitUntil(
    "every resource to stop",
    async () => {
      const view = await viewFrom(lab.name, node);
      if (!view) return `Pacemaker does not answer on ${node}`;
      stuck = view.active.length > 0 && view.active.length === view.blocked.length;
      if (stuck) return undefined;
      if (view.active.length > 0) {
        return `${view.active.join(", ")} still active`;
      }
      const status = await queryStatus(lab, node);
      const left = status.split("<lrm_resource ").length - 1;
      return left > 0 ? `${left} stopped resources still have an operation history` : undefined;
    },
    // Hundreds of resources take longer, so the timeout restarts whenever there is progress.
    { timeoutMs: 40_000, sinceChange: true, intervalMs: 50 },
  );
  return !stuck;
}

function queryStatus(lab: Lab, node: string): Promise<string> {
  return runOnNode(lab.name, node, ["cibadmin", "--query", "--scope", "status"]);
}

/**
 * Clears the status of deleted objects: operations, failures, transient attributes, tickets, and the guest nodes of
 * bundles. crm_verify would warn about those nodes in every later configuration.
 */
async function clearHistory(lab: Lab, node: string): Promise<void> {
  const status = await queryStatus(lab, node);
  const staleEntries: [RegExp, string][] = [
    [/<lrm_resource /, "//node_state/lrm/lrm_resources/lrm_resource"],
    [/<node_state [^>]*remote_node="true"/, "//node_state[@remote_node='true']"],
    [/<ticket_state /, "//status/tickets/ticket_state"],
  ];
  for (const [found, xpath] of staleEntries) {
    if (!found.test(status)) continue;
    await runOnNode(lab.name, node, ["cibadmin", "--delete-all", "--force", "--xpath", xpath]);
  }
  const failureAttributes = [...status.matchAll(/<nvpair [^>]*name="((?:fail-count|last-failure)-[^"]*)"/g)].map(
    ([, name]) => name ?? "",
  );
  for (const name of new Set(failureAttributes)) {
    await captureOnNode(lab.name, node, ["attrd_updater", "--delete", "--name", name, "--all"]);
  }
}

/**
 * Resets one node. $1 is its address, $2 its interface, and $3 the folder of the original files. The script checks
 * before each change, because few are needed and each systemctl change takes 100 ms or more.
 */
const nodeScript = `
set -u
export SYSTEMCTL_SKIP_SYSV=1
wanted="postfix.service corosync.service pacemaker.service pcsd.service ssh.service"
optional="nginx opendkim amavis dovecot"
reload=no
for unit in postfix postfix@- $optional pacemaker corosync pcsd; do
  for dir in /etc/systemd/system /run/systemd/system; do
    for path in "$dir/$unit.service" "$dir/$unit.service.d"; do
      if [ -e "$path" ] || [ -L "$path" ]; then rm -rf "$path"; reload=yes; fi
    done
  done
done
[ $reload = no ] || systemctl daemon-reload
for unit in $wanted; do
  systemctl is-enabled --quiet $unit || systemctl enable --quiet $unit
done
if systemctl is-enabled --quiet $optional; then systemctl disable --quiet $optional; fi
systemctl stop 'pulumi-pacemaker-*_agents.service'
systemctl reset-failed
if systemctl is-active --quiet $optional; then systemctl stop $optional; fi

nft flush ruleset 2>/dev/null
ip -o -4 address show dev "$2" | while read -r _ _ _ address _; do
  [ "\${address%/*}" = "$1" ] || ip address delete "$address" dev "$2"
done

rm -rf /var/lib/pulumi-pacemaker-files /var/backups/pulumi-pacemaker
fresh=yes
if ! diff -rq "$3/postfix" /etc/postfix >/dev/null; then
  rm -rf /etc/postfix
  cp -a "$3/postfix" /etc/postfix
  systemctl daemon-reload # On Debian 12, a generator derives units from main.cf.
  fresh=no
fi
find /var/spool/postfix/incoming /var/spool/postfix/maildrop /var/spool/postfix/active /var/spool/postfix/deferred \\
  /var/spool/postfix/hold -type f -delete
# The unit's state is not enough: something else may have started the master, or killed it.
systemctl is-active --quiet postfix.service || fresh=no
[ -n "$(ss -Hltn 'sport = :25')" ] || fresh=no
if [ $fresh = no ]; then
  systemctl stop postfix.service 'postfix@-.service' 2>/dev/null
  [ -z "$(ss -Hltn 'sport = :25')" ] || postfix stop 2>/dev/null
  systemctl start postfix.service || exit
fi
systemctl start $wanted
`;

async function resetNode(lab: Lab, node: string, address: string): Promise<void> {
  await runOnNode(lab.name, node, ["/bin/sh", "-c", nodeScript, "reset", address, nodeInterface, pristineDir]);
}
