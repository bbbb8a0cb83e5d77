"""Compares the configuration of a node with the one that is about to replace it."""

import os
import re
import shutil
import tempfile
from typing import Dict, List, Optional, Set, Tuple

from pulumi_pacemaker.postfix.configuration import Configuration, label, ports_of, read_despite_tables

# By path: the file that will take its place, or None if it will be removed.
Replacements = Dict[str, Optional[str]]

# smtpd combines its own settings with what cleanup and trivial-rewrite make of these, or names a service with them.
SHARED = re.compile(
    r"my(destination|origin|hostname|domain)|relay_domains|virtual_(maps|alias_maps|(alias|mailbox)_domains)"
    r"|(\w+_)?canonical_\w+|masquerade_\w+|append_\w+|recipient_delimiter|parent_domain_matches_subdomains"
    r"|((mime_|nested_)?header|body)_checks|content_filter|(cleanup|rewrite)_service_name"
)
# No reply of smtpd depends on one of these together with another setting.
INDEPENDENT = re.compile(
    r"(smtp|lmtp|smtpd_tls|tls|qmgr|postscreen|sender_dependent)_\w+|relayhost|transport_maps|\w+_transport"
    r"|\w+_(destination_\w+|queue_lifetime|backoff_time)|queue_run_delay|delay_warning_time|message_size_limit"
    r"|smtpd_banner|mynetworks"
)
LISTENING_PARAMETERS = ("inet_interfaces", "inet_protocols", "master_service_disable")


def read_both(folder: str, replacements: Replacements) -> Tuple[Configuration, Configuration]:
    def read(sources: Replacements) -> Configuration:
        for name in ("main.cf", "master.cf"):
            path = os.path.join(folder, name)
            shutil.copyfile(sources.get(path) or path, os.path.join(copy, name))
            # Postfix waits until a file that was just written is a second old.
            os.utime(os.path.join(copy, name), (0, 0))
        return read_despite_tables(copy, [])

    with tempfile.TemporaryDirectory() as copy:
        return read({}), read(replacements)


def values_of(configuration: Configuration) -> Dict[str, str]:
    """The parameters, each "-o" option as SERVICE/TYPE/NAME, and the program of each service as SERVICE/TYPE."""
    values = dict(configuration.settings)
    for service in configuration.services:
        values[label(service)] = service.program
        values.update({f"{label(service)}/{name}": service.settings[name] for name in service.options})
    return values


def mixes_in_sessions(old: Configuration, new: Configuration, replacements: Replacements) -> bool:
    """Whether an smtpd of the old configuration may give a wrong answer with the other daemons of the new one."""
    before, after = values_of(old), values_of(new)
    tables = {re.sub(r"\.(db|lmdb|cdb)$", "", os.path.basename(path)) for path in replacements}
    changed: Set[str] = set()
    is_shared = False
    for key in {*before, *after}:
        value = after.get(key, "")
        name, both = key.rpartition("/")[2], f"{before.get(key, '')} {value}"
        is_new_service = "/" in key and "/".join(key.split("/")[:2]) not in before
        names_table = bool(tables & set(re.findall(r"/([^\s,/{}]+)(?![^\s,}])", both)))
        if (value != before.get(key, "") or names_table) and not is_new_service and not INDEPENDENT.fullmatch(name):
            changed.add(key)
            # proxymap opens the table of an old smtpd anew.
            is_shared = is_shared or SHARED.fullmatch(name) is not None or (names_table and "proxy:" in both)
    return is_shared and len(changed) > 1


def needs_new_main(old: Configuration, new: Configuration) -> bool:
    """Whether a master with the old main.cf may be unable to listen as the new master.cf says, and would exit."""

    def ports(configuration: Configuration) -> Set[str]:
        return {one.name for one in configuration.services if one.type == "inet"}

    differs = {name for name in LISTENING_PARAMETERS if old.settings[name] != new.settings[name]}
    return "master_service_disable" in differs or bool(differs and ports(new) - ports(old))


def ports_to_reset(old: Configuration, new: Configuration, replacements: Replacements) -> List[int]:
    """Returns the ports whose sessions a rollout ends."""
    return ports_of(old) if not needs_new_main(old, new) and mixes_in_sessions(old, new, replacements) else []
