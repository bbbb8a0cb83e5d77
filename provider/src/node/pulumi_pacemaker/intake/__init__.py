"""Tests whether this node takes mail."""
