"""The health check of an SmtpStack. It runs as a clone on every node.

Its monitor never fails because of Postfix. monitor.py tests Postfix, and watcher.py the network. Each hands its facts
to step.py, which lets the package "decision" decide. decision/verdicts.py has the verdicts, which are published as a
transient node attribute. With `waitForQuorum: false`, gatekeeper.py runs beside these two.
"""
