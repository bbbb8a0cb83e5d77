#!/bin/sh
# The OCF agent that Pacemaker calls. files.ts defines "package", "task", "find_python" and "metadata" before it.

# A failed operation could move Postfix or get the node fenced. This script therefore answers Pacemaker itself, and
# publishes a failure of the Python modules in the node attribute RESOURCE_broken. The stack's daemon does the work of
# the monitors, and daemon/agents.py has its side of the files in DAEMON_HOME.
resource=${0##*/}
action=${1-}
node=${OCF_RESKEY_CRM_meta_on_node-}
state=${HA_RSCTMP:-/run/resource-agents}
started=$state/$resource.started
# This file exists while the attribute is known to be absent, so that a monitor which works need not ask.
working=$state/$resource.working
agents=${package:?}
agents=${agents##*/}
unit=pulumi-pacemaker-${agents%.py}.service
export AGENT="$resource" DAEMON_HOME="$state/${agents%.py}"
settings=$DAEMON_HOME/$resource.settings
pulse=$DAEMON_HOME/pulse

# This folder is in memory, and so takes temporary files while the disk is full or read-only.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin TMPDIR=/dev/shm
# The state folder is shared with other agents, and any user could lock a file in it that they can read.
umask 077

# Python is killed while there is time to answer.
seconds=$((${OCF_RESKEY_CRM_meta_timeout:-60000} / 1000))
AGENT_SECONDS=$((seconds > 30 ? seconds - 15 : (seconds + 1) / 2))

# The argument is an action other than the one that Pacemaker has called.
run_modules() {
  # Pacemaker cancels an operation by killing its process group, which timeout would leave without --foreground.
  [ -s "$package" ] &&
    LC_ALL=C.UTF-8 timeout --foreground -s KILL "$AGENT_SECONDS" "$(find_python)" -IS "$package" "$resource" "${1:-$action}"
}

# The file is overwritten in place, which needs no free space.
store_settings() {
  text=
  for name in AGENT AGENT_SECONDS task DRAIN_SETTINGS OCF_ROOT OCF_CHECK_LEVEL; do
    eval "text=\"\${text}$name=\${$name-}
\""
  done
  for name in task service address ip port ports timeout failures CRM_meta_on_node CRM_meta_on_node_uuid \
    CRM_meta_interval CRM_meta_timeout; do
    eval "text=\"\${text}OCF_RESKEY_$name=\${OCF_RESKEY_$name-}
\""
  done
  printf '%s\n' "$text" 1<>"$settings"
}

# Takes a line that daemon/main.py knows. Opened for reading too, the pipe never makes this wait for the daemon.
send_pulse() { [ -p "$pulse" ] && echo "$1" 1<>"$pulse"; }

# Pacemaker does not wait for the start. Without dependencies, a shutdown leaves the daemon to the stop of the check.
# A daemon that has come up removes the files "starting" and "failed". check/sickness.py creates the file "aside".
start_daemon() {
  # systemd 252 does not read a semicolon in a transient unit back as it was given.
  resume="[ ! -e $DAEMON_HOME/aside ] || systemctl kill --signal CONT corosync.service"
  if timeout 10 systemd-run --quiet --no-block --collect --unit "$unit" --description "The agents of ${OCF_RESKEY_service-}" \
    --setenv "HA_RSCTMP=$state" -p Type=notify -p WatchdogSec=10 -p TimeoutStartSec=60 -p TimeoutStopSec=2 \
    -p Restart=on-failure -p StartLimitBurst=3 -p LimitCORE=0 -p "SyslogIdentifier=${agents%.py}" \
    -p DefaultDependencies=no -p "ExecStopPost=-/bin/sh -c '$resume'" \
    -p "ExecStopPost=-/bin/rm -f $pulse $DAEMON_HOME/aside" "$0" daemon 2>/dev/null; then
    [ ! -e "$DAEMON_HOME/starting" ] || true >"$DAEMON_HOME/failed"
    true >"$DAEMON_HOME/starting"
  else
    [ "$(timeout 10 systemctl show --value --property LoadState "$unit")" = loaded ]
  fi
}

# Takes a node, the name of an attribute, and options of crm_attribute.
attribute() (
  owner=$1 name=$2
  shift 2
  timeout 10 crm_attribute --quiet --lifetime reboot --node "$owner" --name "$name" "$@" 2>/dev/null
)

is_health_check() { [ "${task:?}" = check ]; }

# Whether the scheduler has a node for the address and Postfix on which the check has not failed.
is_served() (
  plan=$(mktemp) || exit
  trap 'rm -f "$plan"' EXIT
  timeout 10 crm_simulate --live-check --simulate --save-output "$plan" >/dev/null 2>&1 || exit
  nodes_of() { CIB_file=$plan crm_resource --quiet --locate --resource "$1" 2>/dev/null; }
  holder=$(nodes_of "${OCF_RESKEY_address-}")
  [ -n "$holder" ] && nodes_of "${OCF_RESKEY_service-}" | grep -qxF -- "$holder" &&
    [ "$(attribute "$holder" "$resource" --query)" != failed ]
)

# Takes options of crm_attribute. This attribute keeps a ban over a reboot.
lasting_ban() { timeout 10 crm_attribute --quiet --lifetime forever --node "$node" --name "$resource" "$@" 2>/dev/null; }

is_banned() { [ "$(attribute "$node" "$resource" --query || lasting_ban --query)" = banned ]; }

# Takes the endings of the names of the check's attributes.
withdraw() { for ending; do attribute "$node" "$resource$ending" --delete; done; }

# Takes an XPath.
cib_has() { timeout 10 cibadmin --query --no-children --xpath "$1" >/dev/null 2>&1; }

# Whether the check stops only because this node shuts down, or is in standby.
will_return() {
  cib_has "//*[@uname='$node']//nvpair[@name='shutdown' and @value!='0' or @name='standby' and (@value='on' or @value='true')]"
}

# `agentFaults` in pacemaker/model/healthCheck.ts has the values of the attribute.
publish_fault() {
  fault=$1
  rm -f "$working"
  [ "$(attribute "$node" "${resource}_broken" --query)" != "$fault" ] || return
  attribute "$node" "${resource}_broken" --update "$fault"
  if is_health_check; then
    withdraw _findings _hops
    is_banned || withdraw '' _grade _reason
  fi
  timeout 2 logger -p daemon.err -t "$resource" "the agent does not work: $fault"
}

# Whether the task "grace" stops because Postfix was reported as failed, or the health check has banned this node for a
# failure. Clients then need not wait for Python to find that out. decision/grades.py has the grades.
is_failover() {
  checks="//primitive[@provider='pulumi-pacemaker'][.//nvpair[@name='service' and @value='${OCF_RESKEY_service-}']]/@id"
  ban="nvpair[@value='banned'][@name=$checks] and not(nvpair[contains(@name, '_grade') and @value < 4])"
  report="lrm_rsc_op[@id='${OCF_RESKEY_service-}_last_0' and @operation='asyncmon']"
  [ "$task" = grace ] && cib_has "/cib/status/node_state[@uname='$node'][.//instance_attributes[$ban] or .//$report]"
}

mark_started() { [ -e "$started" ] || { (umask 022 && mkdir -p "$state") && true >"$started"; }; }

report_fault() {
  publish_fault "$1"
  is_health_check || return
  # A gatekeeper that still works publishes its attribute again.
  case ${OCF_CHECK_LEVEL-} in *2) withdraw _gate ;; esac
  # The end of a ban could move the stack back, so the ban stays until this node is needed.
  if is_banned && ! is_served; then
    lasting_ban --delete
    withdraw '' _grade _reason
  fi
}

# Takes the ending of a file that is kept.
forget_files() {
  kept=${1-}
  set --
  for file in "$state/$resource".*; do
    # An id may have a dot, so the pattern also finds the files of other resources.
    [ "${file%.*}" != "$state/$resource" ] || [ "${file##*.}" = "$kept" ] || set -- "$@" "$file"
  done
  rm -f "$@"
}

# While the daemon runs and the agent works, this starts no program.
run_monitor() {
  if [ ! -e "$settings" ]; then
    mkdir -p "$DAEMON_HOME"
    ! is_health_check || forget_files started
  fi
  if ! store_settings 2>/dev/null; then
    report_fault error
  elif ! send_pulse "$resource" && ! command -v "$(find_python)" >/dev/null; then
    report_fault no-python
  elif [ ! -p "$pulse" ] && ! start_daemon; then
    report_fault error
  elif [ -e "$DAEMON_HOME/failed" ] || [ -e "${settings%.*}.error" ]; then
    report_fault error
  elif [ -e "${settings%.*}.timeout" ]; then
    report_fault timeout
  elif [ -p "$pulse" ] && [ -e "${settings%.*}.works" ] && [ ! -e "$working" ]; then
    attribute "$node" "${resource}_broken" --delete && true >"$working"
  fi
}

# Returns when the daemon does no more work for this agent.
leave_daemon() {
  [ ! -e "$settings" ] || flock --timeout 15 "$settings" rm -f "$settings"
  ! is_health_check || { timeout 10 systemctl stop "$unit" 2>/dev/null && rm -f "$DAEMON_HOME/starting"; }
  rm -f "$settings" "${settings%.*}.works" "${settings%.*}.error" "${settings%.*}.timeout"
  # The daemon of the last agent ends by itself.
  set -- "$DAEMON_HOME"/*.settings
  [ -e "$1" ] || [ -e "$DAEMON_HOME/aside" ] || rm -rf "$DAEMON_HOME"
}

# Whether a cluster node is not a full member. Pacemaker 2.1.7 and later write a time or 0 in place of the words.
lacks_node() {
  member="@join='member' and @crmd!='offline' and @crmd!='0' and @in_ccm!='false' and @in_ccm!='0'"
  cib_has "/cib/configuration/nodes/node[not(@type='remote') and not(@id=/cib/status/node_state[$member]/@id)]"
}

# Waits until the gatekeeper of the health check has decided, and the CIB has any ban that follows. If the check does not
# work, the address starts. After a boot, the first monitor of the check may still have to start the daemon.
await_gatekeeper() {
  resource=${OCF_RESKEY_check-}
  request=$state/$resource.gate-request
  [ -e "$state/$resource.started" ] && true >"$request" || return
  send_pulse 'gate asks'
  IFS=. read -r now _ </proc/uptime
  end=$((now + 10))
  while [ -e "$request" ] && [ "$now" -lt "$end" ]; do
    [ -p "$pulse" ] || [ -z "$(attribute "$node" "${resource}_broken" --query)" ] || break
    sleep 0.02
    IFS=. read -r now _ </proc/uptime
  done
  [ ! -e "$request" ] || timeout 2 logger -p daemon.err -t "$resource" "the gatekeeper has not answered, so the gate is open"
  rm -f "$request"
}

# The gate needs no Python, so that a planned move does not wait for it.
case $task/$action in
gate/start)
  mark_started
  if lacks_node; then await_gatekeeper; else send_pulse 'gate is open'; fi
  exit 0
  ;;
gate/monitor)
  [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] || [ -e "$started" ] || exit 7
  exit 0
  ;;
gate/stop)
  rm -f "$started"
  exit 0
  ;;
esac

case $action in
start)
  mark_started
  is_health_check || [ "$task" = drain ] || run_modules
  ;;
monitor)
  if [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ]; then
    [ -e "$started" ] || exit 7
    exit 0
  fi
  mark_started
  run_monitor
  ;;
stop)
  leave_daemon
  if is_health_check; then
    [ "$(lasting_ban --query)" != banned ] || will_return || lasting_ban --delete
    withdraw '' _grade _reason _alerts _findings _network _hops _gate
    timeout 10 nft delete table inet "pulumi-pacemaker-$resource-source" 2>/dev/null
    [ ! -e "$state/$resource.temporary" ] || will_return || run_modules release
  elif ! is_failover; then
    run_modules
  fi
  [ -e "$working" ] || attribute "$node" "${resource}_broken" --delete
  forget_files
  ;;
prepare)
  # Postfix's unit runs this before each start. A failover waits for Python only if some node is outdated.
  AGENT_SECONDS=10
  ! cib_has "/cib/configuration/nodes//nvpair[starts-with(@name, 'pulumi-outdated-')]" || run_modules
  ;;
validate-all) ;;
meta-data) metadata ;;
deliver | daemon) exec env LC_ALL=C.UTF-8 "$(find_python)" -IS "$package" "$resource" "$action" ;;
*) exit 3 ;;
esac
exit 0
