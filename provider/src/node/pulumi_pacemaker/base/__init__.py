"""Time limits, processes and sockets."""
