#!/bin/sh

# Pacemaker records "crm_resource --fail" as the operation asyncmon. Its on-fail comes from an operation of that name,
# or else from the operation defaults, and never from the monitor.
#
# "on_fail_of_report RESOURCE QUESTION" prints "yes" or "no", and fails if the CIB cannot be read. The questions are:
#   differs  May a report get another on-fail than a failed monitor, although no operation asyncmon asks for that?
#   fences   May a report get on-fail=fence?
# Rules are not evaluated. A set of defaults may apply unless its rule requires another operation.
on_fail_of_report() (
  pair="nvpair[@name='on-fail']/@value"
  ops="resources//primitive[@id='$1']/operations/op"
  own="(${ops}[@name='asyncmon']/@on-fail | ${ops}[@name='asyncmon']/meta_attributes/$pair)"
  monitor="(${ops}[@name='monitor']/@on-fail | ${ops}[@name='monitor']/meta_attributes/$pair)"
  sets=op_defaults/meta_attributes
  required="rule[not(@boolean-op='or')]/op_expression/@name"
  default="${sets}[not($required != 'asyncmon')]/$pair"
  for_one_of_them="${sets}[rule//op_expression[@name='monitor' or @name='asyncmon']]/$pair"
  expected="($monitor | ${for_one_of_them}[not(ancestor::configuration[$monitor])])"
  case $2 in
  differs) test="not($own) and ($expected != $default or ($expected != 'restart' and not(${sets}[not(rule)]/$pair)))" ;;
  fences) test="$own = 'fence' or (not($own) and $default = 'fence')" ;;
  esac
  code=0
  /usr/sbin/cibadmin --query --no-children --xpath "/cib/configuration[$test]" >/dev/null 2>&1 || code=$?
  case $code in
  0) echo yes ;;
  105) echo no ;;
  *) exit "$code" ;;
  esac
)
