#!/bin/sh
# The OCF agent that Pacemaker calls. files.ts defines "package", "task", "find_python" and "metadata" before it.

# A failed operation could move Postfix or get the node fenced. This script therefore answers Pacemaker itself, and
# publishes a failure of the Python modules in the node attribute RESOURCE_broken. Each monitor tries them again.
resource=${0##*/}
action=${1-}
node=${OCF_RESKEY_CRM_meta_on_node-}
state=${HA_RSCTMP:-/run/resource-agents}
started=$state/$resource.started
fresh=$state/$resource.fresh
# This file exists while the attribute is known to be absent, so that a monitor which works need not ask.
working=$state/$resource.working

# The state folder is in memory, and so takes temporary files while the disk is full or read-only.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin TMPDIR="$state"
# The folder is shared with other agents, and any user could lock a file in it that they can read.
umask 077

# A resident process serves only the operation that has started it. Python is killed while there is time to answer.
seconds=$((${OCF_RESKEY_CRM_meta_timeout:-60000} / 1000))
export AGENT_SECONDS=$((seconds > 30 ? seconds - 15 : (seconds + 1) / 2))
export AGENT_OPERATION="${OCF_RESKEY_CRM_meta_interval-}/$seconds/${OCF_CHECK_LEVEL-}/${DRAIN_SETTINGS-}"

# The argument is an action other than the one that Pacemaker has called.
run_modules() {
  # Pacemaker cancels a monitor by killing its process group, which timeout would leave without --foreground.
  [ -s "${package:?}" ] &&
    LC_ALL=C.UTF-8 timeout --foreground -s KILL "$AGENT_SECONDS" "$(find_python)" -IS "$package" "$resource" "${1:-$action}"
}

# Sets "born" to the start time of a process. Fails if it has ended.
read_birth() {
  { read -r fields <"/proc/$1/stat"; } 2>/dev/null || return
  # shellcheck disable=SC2086
  set -- ${fields##*)}
  [ "$1" != Z ] && born=${20}
}

# Takes the ending of a file that `register` of background.py has written, and sets a variable for each of its fields.
is_alive() {
  { read -r pid birth deadline operation <"$state/$resource.$1"; } 2>/dev/null && read_birth "$pid" && [ "$born" = "$birth" ]
}

# Kills a background process and its process group. The pid is named too, because setsid may not have run yet.
end_process() { ! is_alive "$1" || kill -s KILL -- "$pid" "-$pid" 2>/dev/null; }

# Has the resident process run the monitor. This starts no program.
signal_resident() {
  [ -e "$working" ] && is_alive resident && [ "$operation" = "$AGENT_OPERATION" ] &&
    IFS=. read -r now _ </proc/uptime && [ "$now" -le "$deadline" ] && kill -s URG "$pid"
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
  plan=$state/$resource.plan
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

# Takes the exit code of the modules. `agentFaults` in model/healthCheck.ts has the values of the attribute.
report_fault() {
  case $1 in
  126 | 127) fault=no-python ;;
  124 | 137) fault=timeout ;;
  *) fault=error ;;
  esac
  rm -f "$working"
  [ "$(attribute "$node" "${resource}_broken" --query)" != "$fault" ] || return
  attribute "$node" "${resource}_broken" --update "$fault"
  if is_health_check; then
    withdraw _findings _hops
    is_banned || withdraw '' _grade _reason
  fi
  timeout 2 logger -p daemon.err -t "$resource" "the agent does not work: $fault (exit code $1)"
}

# Whether the task "grace" stops because the health check has banned this node for a failure. Clients then need not wait
# for Python to find that out. decision/grades.py has the grades.
is_failover() {
  checks="//primitive[@provider='pulumi-pacemaker'][.//nvpair[@name='service' and @value='${OCF_RESKEY_service-}']]/@id"
  ban="nvpair[@value='banned'][@name=$checks] and not(nvpair[contains(@name, '_grade') and @value < 4])"
  [ "$task" = grace ] && cib_has "/cib/status/node_state[@uname='$node']/transient_attributes/instance_attributes[$ban]"
}

mark_started() { [ -e "$started" ] || { (umask 022 && mkdir -p "$state") && true >"$started"; }; }

run_monitor() {
  if run_modules; then
    [ -e "$working" ] || { attribute "$node" "${resource}_broken" --delete && true >"$working"; }
  else
    report_fault $?
    # A gatekeeper that still works publishes its attribute again.
    [ ! -e "$state/$resource.gatekeeper" ] || withdraw _gate
    # The end of a ban could move the stack back, so the ban stays until this node is needed.
    if is_health_check && is_banned && ! is_served; then
      lasting_ban --delete
      withdraw '' _grade _reason
    fi
  fi
}

# Whether a cluster node is not a full member. Pacemaker 2.1.7 and later write a time or 0 in place of the words.
lacks_node() {
  member="@join='member' and @crmd!='offline' and @crmd!='0' and @in_ccm!='false' and @in_ccm!='0'"
  cib_has "/cib/configuration/nodes/node[not(@type='remote') and not(@id=/cib/status/node_state[$member]/@id)]"
}

# Waits until the gatekeeper of the health check has decided, and the CIB has any ban that follows. If the check does not
# work, the address starts. After a boot, the first monitor of the check may still have to start the gatekeeper.
await_gatekeeper() {
  resource=${OCF_RESKEY_check-}
  request=$state/$resource.gate-request
  [ -e "$state/$resource.started" ] && true >"$request" || return
  if is_alive gatekeeper; then kill -s URG "$pid"; fi
  IFS=. read -r now _ </proc/uptime
  end=$((now + 10))
  while [ -e "$request" ] && [ "$now" -lt "$end" ]; do
    is_alive gatekeeper || [ -z "$(attribute "$node" "${resource}_broken" --query)" ] || break
    sleep 0.02
    IFS=. read -r now _ </proc/uptime
  done
  [ ! -e "$request" ] || timeout 2 logger -p daemon.err -t "$resource" "the gatekeeper has not answered, so the gate is open"
  rm -f "$request"
}

# Runs a monitor for which Pacemaker does not wait.
detach_monitor() {
  setsid "$0" detached </dev/null >/dev/null 2>&1 &
  read_birth $! && echo "$! $born" >"$state/$resource.detached"
}

# The gate needs no Python, so that a planned move does not wait for it.
case $task/$action in
gate/start)
  mark_started
  ! lacks_node || await_gatekeeper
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
  # Other starts may wait for the first monitor. The file "fresh" makes the health check run that monitor in the
  # background, and makes the other agents skip it.
  { is_health_check || [ "$task" = drain ] || run_modules; } && true >"$fresh"
  ;;
detached)
  action=monitor
  run_monitor
  ;;
monitor)
  if [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ]; then
    [ -e "$started" ] || exit 7
    exit 0
  fi
  mark_started
  if [ -e "$fresh" ] && rm "$fresh"; then
    ! is_health_check || detach_monitor
  elif ! is_alive detached && ! signal_resident; then
    end_process resident
    run_monitor
  fi
  ;;
stop)
  end_process detached
  end_process resident
  end_process watcher
  end_process gatekeeper
  end_process reporter
  end_process hop-tester
  if is_health_check; then
    [ "$(lasting_ban --query)" != banned ] || will_return || lasting_ban --delete
    withdraw '' _grade _reason _alerts _findings _network _hops
    [ ! -e "$state/$resource.gatekeeper" ] || withdraw _gate
    timeout 10 nft delete table inet "pulumi-pacemaker-$resource-source" 2>/dev/null
    [ ! -e "$state/$resource.temporary" ] || will_return || run_modules release
  elif ! is_failover; then
    run_modules
  fi
  [ -e "$working" ] || attribute "$node" "${resource}_broken" --delete
  for file in "$state/$resource".*; do
    # An id may have a dot, so the pattern also finds the files of other resources.
    name=${file%.draft}
    [ "${name%.*}" != "$state/$resource" ] || set -- "$@" "$file"
  done
  shift
  rm -f "$@"
  ;;
prepare)
  # Postfix's unit runs this before each start. A failover waits for Python only if some node is outdated.
  AGENT_SECONDS=10
  ! cib_has "/cib/configuration/nodes//nvpair[starts-with(@name, 'pulumi-outdated-')]" || run_modules
  ;;
validate-all) ;;
meta-data) metadata ;;
deliver) exec env LC_ALL=C.UTF-8 "$(find_python)" -IS "$package" "$resource" "$action" ;;
*) exit 3 ;;
esac
exit 0
