#!/bin/sh
# Is mounted over each of Pacemaker's tools on a node. It runs the real tool on the shared CIB file.
home=/run/file-cluster
tool=${0##*/}
real=/run/file-cluster-tools/$tool
cib=$home/cib.xml

# pcs -f and the provider's staging name a file of their own.
[ -z "${CIB_file:-}" ] || exec "$real" "$@"

case "$tool $* " in
"crmadmin "*)
  echo "Controller on $2 in state S_IDLE: ok"
  exit 0
  ;;
# A change has taken effect by the time its command returns, and no operation ever fails.
"crm_resource "*"--wait"* | "crm_resource "*"--cleanup "* | "crm_resource "*"--refresh "*)
  exit 0
  ;;
"crm_mon "* | "crm_simulate "* | "crm_verify "* | "cibadmin --query "* | *" --show-metadata "*)
  CIB_file=$cib exec "$real" "$@"
  ;;
esac

# The tools rewrite a file in place, and crm_mon reads a half-written one without an error. So a command that may write
# works on a copy, which advance.py renames.
exec 9>"$home/lock"
flock 9
cp "$cib" "$cib.next"
CIB_file=$cib.next "$real" "$@"
code=$?
cmp -s "$cib" "$cib.next" || python3 -I -S "$home/advance.py" >&2 || exit
exit "$code"
