"""The health check of an SmtpStack. It runs as a clone on every node.

Its monitor never fails because of Postfix. It publishes the result as a transient node attribute:

    passed     Postfix has answered on this node. With acceptsMail, the node takes mail.
    suspected  A part fails on this cold standby, but may work once Postfix starts.
    failing    An attempt has failed, and the next attempts are under way.
    failed     All attempts have failed. This node is no candidate for a move.
    banned     The same, and a location rule keeps the address off this node.

With the field "network", watcher.py also sets "banned", while another node has a better network.
"""
