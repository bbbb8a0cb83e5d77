#!/bin/sh
# Stands in for a cloud's resource agent. It calls the mock API of cloud.ts.
folder=$(dirname "$0")
call() { echo "$1" | nc -w 15 "${OCF_RESKEY_api:?}" 8080 | grep -q '^done'; }

case "$1" in
  start) [ ! -e "$folder/.refuse" ] && call assign && touch "$folder/.assigned" ;;
  stop) [ ! -e "$folder/.assigned" ] || { call release && rm "$folder/.assigned"; } ;;
  monitor) [ -e "$folder/.assigned" ] || exit 7 ;;
  validate-all) ;;
  meta-data)
    echo '<resource-agent name="route"><version>1.0</version>
      <parameters><parameter name="api"><content type="string"/></parameter></parameters>
      <actions><action name="start" timeout="60s"/><action name="stop" timeout="60s"/>
      <action name="monitor" timeout="60s" interval="30s"/></actions></resource-agent>'
    ;;
  *) exit 3 ;;
esac
