#!/bin/sh
# Prints the state of sbd, corosync and Pacemaker on a node as one XML document. It fails if Pacemaker does not answer.
set -eu

unit=$(systemctl show --value --property ActiveState sbd.service)
processes=$(pgrep --count --exact sbd || [ $? -eq 1 ])
votes=$(corosync-quorumtool -s | sed -n 's/^Total votes: *\([0-9]*\).*/\1/p')
echo "<observation sbd-unit=\"$unit\" sbd-processes=\"$processes\" votes=\"${votes:-0}\">"
crm_mon --output-as=xml
cibadmin --query --scope crm_config
echo "</observation>"
