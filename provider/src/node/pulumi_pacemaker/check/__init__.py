"""The health check of an SmtpStack. It runs as a clone on every node, and the stack's daemon does its work.

Its monitor never fails because of Postfix. monitor.py tests Postfix, and watcher.py the network. step.py hands their
facts to the package "decision". decision/verdicts.py has the verdicts, which are published as a transient node
attribute. With `waitForQuorum: false`, gatekeeper.py runs beside these. running.py connects them all.
"""
