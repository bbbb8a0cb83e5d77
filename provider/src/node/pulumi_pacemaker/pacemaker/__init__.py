"""Pacemaker's commands, and the OCF interface."""
