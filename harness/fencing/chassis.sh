#!/bin/sh
# ipmi_sim runs this as "chassis.sh NODE get power" or "chassis.sh NODE set power 0". See power.ts.
case "$2 $3" in
"get power") echo "power:$(cat "/mnt/$1")" ;;
"set power") echo "switch $1 $4" >&2 ;;
*) exit 1 ;;
esac
