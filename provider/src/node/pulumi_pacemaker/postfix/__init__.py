"""Postfix's configuration, queue, log and protocol."""
