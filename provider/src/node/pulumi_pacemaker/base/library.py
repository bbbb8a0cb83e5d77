"""Reads the shell functions that the package shares with the provider."""

import pkgutil


def shell_library(*names: str) -> str:
    return "\n".join((pkgutil.get_data("pulumi_pacemaker", f"shell/{one}") or b"").decode() for one in names)
