"""Tries a configuration before and after it is installed."""
