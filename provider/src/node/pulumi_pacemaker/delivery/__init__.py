"""Tests whether mail leaves this node."""
