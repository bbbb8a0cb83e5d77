"""Finds the packages and programs that a configuration needs, and whether the node has them."""

import glob
import os
import re
from typing import Collection, Dict, Iterator, List, Sequence, Tuple

from pulumi_pacemaker.postfix.digests import is_missing

# The table types that come in a package of their own.
PACKAGED_TYPE = re.compile(r"(?:^|[\s,{!:])(cdb|ldap|lmdb|mongodb|mysql|pcre|pgsql|sqlite):")
SASL_FOLDERS = ("/usr/lib/*/sasl2", "/usr/lib/sasl2", "/usr/lib64/sasl2")
# These plugins store passwords, and offer no mechanism.
SASL_STORES = ("libsasldb.", "libsql.", "libldapdb.")
CA_BUNDLE = "/etc/ssl/certs/ca-certificates.crt"

Settings = Sequence[Tuple[str, str]]
# What is needed, the setting that needs it, and whether the node has it.
Need = Tuple[str, str, bool]


def has_sasl_mechanism() -> bool:
    plugins = [path for folder in SASL_FOLDERS for path in glob.glob(folder + "/lib*.so*")]
    return any(not os.path.basename(path).startswith(SASL_STORES) for path in plugins)


def cyrus_users(settings: Settings) -> List[str]:
    """Returns the programs that authenticate with Cyrus SASL, such as "smtp"."""
    enabled = [name for name, value in settings if name.endswith("_sasl_auth_enable") and value.lower() == "yes"]
    programs = sorted({name.partition("_")[0] for name in enabled})
    return [program for program in programs if dict(settings).get(f"{program}_sasl_type", "cyrus") == "cyrus"]


def packages_of(settings: Settings, table_types: Collection[str]) -> Iterator[Need]:
    sasl = "libsasl2-modules" if os.path.exists("/etc/debian_version") else "cyrus-sasl-plain"
    for program in cyrus_users(settings):
        yield f"the package {sasl}", f"{program}_sasl_auth_enable", has_sasl_mechanism()
    for name, value in settings:
        for table_type in PACKAGED_TYPE.findall(value):
            yield f"the package postfix-{table_type}", name, table_type in table_types
        if name.endswith("_CAfile") and value == CA_BUNDLE:
            yield "the package ca-certificates", name, not is_missing(CA_BUNDLE)


def programs_of(settings: Settings, services: Dict[str, str], declared: Collection[str]) -> Iterator[Need]:
    """Debian defines services for programs that it does not install, so only those count that a setting names."""
    words = {word for _, value in settings for word in re.findall(r"(?:^|[\s,]|private/)([\w.-]+)", value)}
    for key, line in services.items():
        program = re.search(r"\sargv=(/[^\s$]+)(\s|$)", line)
        if program and key.rpartition("/")[0] in words:
            path = program.group(1)
            yield f"the program {path}", f"the service {key}", path in declared or not is_missing(path)


def find_needs(
    settings: Settings, services: Dict[str, str], table_types: Collection[str], declared: Collection[str]
) -> Dict[str, object]:
    """Returns the `needs` of a PostfixSetup (postfix/sync.ts), each with the first setting that has it."""
    needs: Dict[str, object] = {}
    for what, setting, is_met in [*packages_of(settings, table_types), *programs_of(settings, services, declared)]:
        needs.setdefault(what, {"setting": setting, "isMet": is_met})
    return needs
