#!/bin/sh
# Prints the state of cloud-init: "running", "failed", or "finished" if there is nothing to wait for. It changes nothing.
set -eu
PATH=$PATH:/usr/sbin:/sbin

# `cloud-init status` alone does not tell: it reports an error while later stages still run, it reports "not run" both
# early in the boot and if it will never run, and old versions lack it. systemd has a job for each stage that is left.
if systemctl list-jobs --no-legend 2>/dev/null | grep -qE ' cloud-(init|config|final)\.service +start '; then
  echo running
  exit 0
fi

# The exit code is ignored. It is 2 after mere warnings, and also for an unknown subcommand.
status=$(timeout $((20 * ${timeout_percent:-100} / 100)) cloud-init status 2>/dev/null | sed -n 's/^status: //p')
case $status in
error*) echo failed ;;
*running)
  # Old versions report "running" until the next boot if the last stage was killed.
  if systemctl is-failed --quiet cloud-final.service; then echo failed; else echo running; fi
  ;;
*) echo finished ;;
esac
