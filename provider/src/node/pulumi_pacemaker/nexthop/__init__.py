"""Tests whether the fixed next hops would take mail from this node. No message is sent."""
