#!/bin/sh
# Prints the OCF metadata of an agent without Python. files.ts puts this before launcher.sh.

# Takes a name, a type, whether the parameter is required, and a description.
parameter() {
  echo "<parameter name=\"$1\" required=\"$3\">"
  echo "<longdesc lang=\"en\">$4</longdesc><shortdesc lang=\"en\">$4</shortdesc><content type=\"$2\"/></parameter>"
}

describe() {
  echo "<longdesc lang=\"en\">$2. An SmtpStack of pulumi-pacemaker installs it.</longdesc>"
  echo "<shortdesc lang=\"en\">$1</shortdesc><parameters>"
  parameter service string 1 'The id of the resource that runs Postfix'
}

metadata() {
  echo "<?xml version=\"1.0\"?><resource-agent name=\"${0##*/}\" version=\"1.0\"><version>1.1</version>"
  if [ "${task:?}" = check ]; then
    describe 'SMTP health check' 'Tests the local Postfix, and moves its address if that fails repeatedly'
    parameter address string 1 'The id of the resource that holds the floating address'
    parameter ip string 1 'The floating address'
    parameter port integer 1 'The TCP port of the dialogue'
    parameter timeout integer 1 'The seconds to wait for each reply'
    parameter failures integer 1 'How many dialogues must fail in a row'
  elif [ "$task" = gate ]; then
    describe 'Gate of a floating address' 'While a node is missing, waits for the health check to allow the address here'
    parameter task string 1 gate
    parameter check string 1 'The id of the health check'
  else
    describe 'Planned moves and queues of Postfix' "Lets clients wait during a move, or delivers a passive node's mail"
    parameter task string 1 'grace, noreset or drain'
    parameter ports string 0 'The TCP ports of the clients, separated by commas'
    parameter seconds integer 0 'How long a planned stop waits for sessions and deliveries'
  fi
  echo '</parameters><actions><action name="start" timeout="60s"/><action name="stop" timeout="60s"/>'
  echo '<action name="monitor" timeout="120s" interval="5s"/><action name="meta-data" timeout="5s"/>'
  echo '</actions></resource-agent>'
}
