"""The health check of an SmtpStack. It runs as a clone on every node.

Its monitor never fails because of Postfix. monitor.py tests Postfix, and watcher.py the network. Each hands its facts
to step.py, which lets the package "decision" decide. The verdict is a transient node attribute:

    passed     Postfix has answered on this node. With acceptsMail, the node takes mail.
    suspected  A part fails on this cold standby, but may work once Postfix starts.
    failing    An attempt has failed, and the next attempts are under way.
    failed     All attempts have failed, and no other node is better.
    banned     Another node is better, and a location rule keeps the address off this one.
"""
