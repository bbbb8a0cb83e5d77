#!/bin/sh
# Derives the configuration of a drain in $FOLDER from the node's own in $CONFIG.

declared() { postconf -c "$CONFIG" -omynetworks= "$@" 2>/dev/null; }
edit() { postconf -c "$FOLDER" "$@"; }
# Prints NAME/TYPE for each service of master.cf whose program matches the pattern.
servicesRunning() { echo "$entries" | awk -v pattern="(^|/)($1)\$" '$8 ~ pattern { print $1 "/" $2 }'; }

# Sets a parameter in main.cf, and wherever master.cf overrides it.
enforce() {
  edit -e "$1=$2"
  printf '%s\n' "$overrides" | while read -r key _; do
    case "$key" in */"$1") edit -P "$key=$2" ;; esac
  done
}

copyConfiguration() {
  entries=$(declared -M)
  interfaces=$(declared -hx inet_interfaces | tr ',[]' '   ')
  # With SELinux, Postfix can only read files of its configuration's type. New files inherit the type of the directory.
  chcon --reference="$CONFIG" "$FOLDER" 2>/dev/null || :
  ln -s "$CONFIG"/* "$FOLDER/"
  for file in main.cf master.cf; do
    rm "$FOLDER/$file"
    cp -p "$CONFIG/$file" "$FOLDER/$file"
    # Mail stays queued if its milter does not answer, instead of leaving unsigned or bouncing.
    sed -i -E 's/\b((milter_)?default_action *= *)(accept|reject|quarantine)\b/\1tempfail/gI' "$FOLDER/$file"
  done
  # The daemons accept "-oname=value", but postconf misreads it, and every option after it.
  sed -i -E 's/([[:space:]]-v*o)([a-z][a-z0-9_]{3,}=)/\1 \2/g' "$FOLDER/master.cf"
  # postconf would wait until a new file is a second old.
  touch -r "$CONFIG/main.cf" "$FOLDER/main.cf"
  overrides=$(postconf -c "$FOLDER" -omynetworks= -Px 2>/dev/null)
  # Give filters the real directory. sendmail refuses the temporary one, which the default main.cf does not list.
  edit -e inet_interfaces=loopback-only "export_environment=$(declared -h export_environment) MAIL_CONFIG=$CONFIG"
  enforce milter_default_action tempfail
  keepSourceAddresses
  closePublicPorts
}

# On RHEL, only the start of Postfix's own unit builds the aliases, so a node that was never active lacks them.
buildMissingAliases() {
  for table in $(declared -hx alias_database | tr , ' '); do
    source=${table#*:}
    if [ -f "$source" ] && [ ! -e "$source.db" ] && [ ! -e "$source.lmdb" ] && [ ! -e "$source.cdb" ]; then
      postalias -c "$FOLDER" "$table" >/dev/null 2>&1 || :
    fi
  done
}

# Mail that must be sent from an address of another node stays queued. Postfix before 3.7 sends it from another address.
keepSourceAddresses() {
  enforce smtp_bind_address_enforce yes
  enforce lmtp_bind_address_enforce yes
  four='' six='' implied=''
  for one in $interfaces; do
    case "$one" in
      all | loopback-only | localhost) one='127.0.0.1 ::1' ;;
      *:*) ;;
      *[!0-9.]*) one=$(getent ahosts "$one" | awk '!seen[$1]++ { print $1 }') ;;
    esac
    for address in $one; do case "$address" in *:*) six="$six $address" ;; *) four="$four $address" ;; esac done
  done
  sendFrom smtp_bind_address "${four# }"
  sendFrom smtp_bind_address6 "${six# }"
}

# If inet_interfaces has exactly one address of a family, Postfix sends from it.
sendFrom() {
  case "$2" in '' | *' '* | 127.* | ::1) return ;; esac
  [ -z "$(declared -h "$1")" ] || return 0
  edit -e "$1=$2"
  implied="$implied $2"
}

# Prints the addresses from which Postfix must send, and which this node does not have.
missingSourceAddresses() {
  bound=$({ declared -nx; printf '%s\n' "$overrides"; } | sed -nE 's,^([^ ]*/)?[sl]mtp_bind_address6? = ,,p' | tr -d '[]')
  for address in $implied $bound; do
    case "$address" in 0.0.0.0 | :: | 127.*) continue ;; esac
    [ -n "$(ip -o address show to "$address" 2>/dev/null)" ] || echo "$address"
  done | sort -u
}

# Keeps only the loopback ports, at which filters hand mail back. The floating IP address is on another node.
closePublicPorts() {
  echo "$entries" | while read -r name type _; do
    [ "$type" = inet ] || continue
    case "$name" in
      127.*:* | '[127.'* | '[::1]:'* | ::1:* | localhost:* | '[localhost]:'*) continue ;;
      *:* | smtp | 25 | submission | 587 | submissions | smtps | 465) ;;
      *) case " $interfaces " in *" all "* | *" loopback-only "* | *" localhost "* | *" 127.0.0.1 "* | *" ::1 "*) continue ;; esac ;;
    esac
    edit -MX "$name/inet"
  done
}

# soft_bounce also makes smtpd answer 4xx to a filter that hands mail back, so that the filter does not bounce it either.
# 100 days is the longest lifetime that qmgr accepts. Only qmgr gets it, so that a delay notice names the usual one.
forbidReturns() {
  enforce soft_bounce yes
  for one in $(servicesRunning 'o?qmgr'); do
    edit -P "$one/maximal_queue_lifetime=100d" "$one/bounce_queue_lifetime=100d"
  done
  # Only tasks/drain.py sets this variable.
  [ -z "${RECIPIENT_TABLE-}" ] || returnForRecipients "$RECIPIENT_TABLE"
}

# Takes a table that makes every other failure temporary, and lets the SMTP clients return mail for a refused recipient.
# qmgr has the notices sent. A client that master.cf gives settings of its own for this goes on keeping all mail.
returnForRecipients() {
  [ "$(declared -hx soft_bounce)" = no ] || return 0
  table=$FOLDER/pulumi-pacemaker-recipients
  printf '%s\n' "$1" >"$table"
  edit -e "smtp_delivery_status_filter=regexp:$table, $(declared -h smtp_delivery_status_filter)"
  for one in $(servicesRunning 'smtp|o?qmgr'); do
    printf '%s\n' "$overrides" | grep -qF -e "$one/soft_bounce " -e "$one/smtp_delivery_status_filter " ||
      edit -P "$one/soft_bounce=no"
  done
}

# Removes every transport that can write to a mailbox, whichever table selects it. A flush would undo defer_transports.
forbidLocalDelivery() {
  for one in $(servicesRunning 'local|virtual|pipe|lmtp'); do edit -MX "$one"; done
}
