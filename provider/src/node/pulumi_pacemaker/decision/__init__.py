"""Decides where mail is taken. Nothing here reads a clock, runs a command or waits. Start at decide.py."""
