#!/bin/sh
# systemd runs this as ExecStopPost of a unit. Its arguments are the id of the resource and the full name of the unit.
# The installed script begins with the function of node/pulumi_pacemaker/shell/onFail.sh.
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
resource=$1
unit=$2

# A unit has a job until a requested start, stop or restart has ended, however its processes end.
job=$(systemctl show --property=Job --value -- "$unit")
case $job in "" | 0) ;; *) exit 0 ;; esac

# Pacemaker's sockets cannot be reached from the network namespace of a unit with PrivateNetwork.
if [ "$(readlink /proc/self/ns/net)" != "$(readlink /proc/1/ns/net)" ]; then
  exec nsenter --net=/proc/1/ns/net /bin/sh "$0" "$@"
fi

# crm_mon and crm_node fail where Pacemaker does not run.
status=$(crm_mon --output-as=xml 2>/dev/null) || exit 0
if command -v crm_node >/dev/null; then
  node=$(crm_node --name 2>/dev/null) || exit 0
else
  # Debian installs no crm_node on a remote node, which then has its full or its short host name.
  node=$(uname -n)
  case $status in *"<node name=\"$node\""*) ;; *) node=${node%%.*} ;; esac
fi

# crm_mon prints one element on each line. The nodes that run a resource are the children of its element.
printf '%s\n' "$status" | resource=$resource unit=${unit%.service} node=$node awk '
  function has(name, value) { return index($0, " " name "=\"" value "\"") }
  /<resource / {
    agent = "systemd:" ENVIRON["unit"]
    started = has("id", ENVIRON["resource"]) &&
      (has("resource_agent", agent) || has("resource_agent", agent ".service")) &&
      has("role", "Started") && has("managed", "true") && has("failed", "false")
  }
  /<\/resource>/ { started = 0 }
  /<node / && started && has("name", ENVIRON["node"]) { found = 1 }
  END { exit !found }
' || exit 0

differs=$(on_fail_of_report "$resource" differs)
if [ "$differs" = yes ]; then
  echo "$unit has ended. This is left to the monitor of $resource, because a report may get another on-fail."
  exit 0
fi

echo "$unit ended without a request (${SERVICE_RESULT:-unknown}): reporting a failure of $resource to Pacemaker."
exec crm_resource --fail --resource "$resource" --node "$node"
