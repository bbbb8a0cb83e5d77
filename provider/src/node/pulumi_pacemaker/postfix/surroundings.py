"""Finds what a configuration depends on outside of Postfix. The comparison of nodes and adopt both use this."""

import json
import socket
import sys
from typing import Dict, List

from pulumi_pacemaker.postfix.accounts import find_accounts, find_mailbox_owners
from pulumi_pacemaker.postfix.authorities import find_authorities
from pulumi_pacemaker.postfix.configuration import assignments, postconf
from pulumi_pacemaker.postfix.hosts import find_hosts
from pulumi_pacemaker.postfix.routing import Routing


def find_surroundings(routing: Routing, own_names: List[str]) -> Dict[str, object]:
    """Returns Surroundings (mail/comparison/model/surroundings.ts)."""
    return {
        # This may fork, so it comes before the threads that resolve names.
        "accounts": find_accounts(routing),
        "authorities": find_authorities(routing, own_names),
        "hosts": find_hosts(routing, own_names),
    }


def main() -> None:
    """Prints them for adopt, which carries the sources of the tables. Postfix 2.10 has these options of postconf."""
    settings = assignments(postconf(sys.argv[1], "-x", "-o", "mynetworks="))
    routing = Routing(settings, postconf(sys.argv[1], "-M", "-o", "mynetworks="), {}, {})
    owners = find_mailbox_owners(routing)
    names = [socket.gethostname(), settings.get("myhostname", "")]
    print(json.dumps({**find_surroundings(routing, names), "mailboxOwners": owners}))
