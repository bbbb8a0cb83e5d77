"""The one resident process of a stack on a node. docs/decisions/0036-one-daemon-on-each-node.md has the design."""
