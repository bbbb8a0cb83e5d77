"""Tests whether clients can reach this node."""
