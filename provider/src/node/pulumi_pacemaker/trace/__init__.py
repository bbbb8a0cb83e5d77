"""Finds messages in the logs of one node, for the command `trace`."""
