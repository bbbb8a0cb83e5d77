"""Makes mail leave from the node's own address, unless the user has chosen a source.

Every node has an nftables rule in advance, which thus applies to the first connection after a move or a loss of the
carrier. The monitor then corrects the kernel's choice itself, which also works without nftables.
"""

import pwd
import subprocess
import syslog
import time
from typing import Dict, List, Set
from xml.etree import ElementTree

from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.check.brief import normal
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.check.step import Stepper
from pulumi_pacemaker.network import sources
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.postfix.instance import folder_of, setting
from pulumi_pacemaker.tasks import rules

# A reload of the firewall may have removed the table.
RENEWAL_SECONDS = 20
# An own address that is missing for this long from a link with a carrier has been removed on purpose.
ABSENCE_SECONDS = 300
# The parameter with which each agent makes an address the source.
SOURCE_PARAMETERS = {"IPsrcaddr": "ipaddress", "Route": "source"}


def chosen_sources(cib: ElementTree.Element) -> Set[str]:
    """The addresses that a resource makes the source, or that IPaddr2 is told to keep preferred."""
    chosen = set()
    for one in cib.iter("primitive"):
        options = cluster.options_of(one)
        chosen.add(options.get(SOURCE_PARAMETERS.get(one.get("type", ""), ""), ""))
        if options.get("preferred_lft", "0") != "0":
            chosen.add(options.get("ip", ""))
    return set(map(normal, chosen))


def remember_own(notes: Notes, interfaces: sources.Interfaces, floating: List[str]) -> Dict[str, str]:
    """The own address for each floating one. A network manager removes it for as long as the link has no carrier."""
    now, earlier, known = time.monotonic(), notes.facts.get("own addresses", {}), {}
    for address in floating:
        entry = sources.own_entry(interfaces.entries, address, floating)
        if entry:
            known[address] = [entry.cidr(), entry.interface, now]
        elif address in earlier:
            own, interface, since = earlier[address]
            since = since if interface in interfaces.with_carrier else now
            if now - since < ABSENCE_SECONDS:
                known[address] = [own, interface, since]
    notes.facts["own addresses"] = known
    return {address: str(own) for address, (own, _, _) in known.items()}


class Sending:
    def __init__(self, stepper: Stepper, notes: Notes) -> None:
        self.stepper = stepper
        self.notes = notes
        # launcher.sh removes the table when the check stops.
        self.table = f"pulumi-pacemaker-{stepper.check}-source"

    def review(self) -> None:
        """A failure is logged, and does not end the test of Postfix."""
        try:
            if self.stepper.brief.scope.floating:
                self.correct(self.stepper.brief.scope.floating)
        except (OSError, subprocess.SubprocessError) as error:
            log(syslog.LOG_WARNING, f"the source address of mail cannot be corrected: {error}")

    def correct(self, floating: List[str]) -> None:
        interfaces, chosen = sources.read_interfaces(), chosen_sources(self.stepper.status.cib)
        known = remember_own(self.notes, interfaces, floating)
        wanted = {address: own for address, own in known.items() if address not in chosen}
        placed = set(self.stepper.brief.placed if self.stepper.facts.is_managed else []).intersection(wanted)
        for held in (one for one in interfaces.entries if one.ip in placed):
            own = sources.own_entry(interfaces.entries, held.ip, floating)
            if own and sources.is_preferred(interfaces.entries, held, own) and not sources.is_source_of_route(held.ip):
                log(syslog.LOG_NOTICE, f"making {own.ip} the source address in place of {held.ip}")
                sources.demote(held)
        if self.notes.is_due("source table", RENEWAL_SECONDS) or wanted != self.notes.facts.get("sources"):
            self.notes.facts["sources"] = wanted
            self.translate({address: own for address, own in wanted.items() if not sources.is_source_of_route(address)})

    def translate(self, own_addresses: Dict[str, str]) -> None:
        cache, fault = self.stepper.cache, ""
        folder = folder_of(self.stepper.status.unit_of(self.stepper.settings.service), cache)
        try:
            parity, content = sources.unbound_parity(), ""
            if parity is None:
                fault = "the kernel gives the same ports to bound and unbound sockets"
            elif folder and own_addresses:
                uid = pwd.getpwnam(setting(folder, "mail_owner", cache)).pw_uid
                content = sources.source_table(own_addresses, uid, parity)
            rules.replace(self.table, content)
        except (OSError, KeyError, subprocess.SubprocessError) as error:
            fault = str(error)
        if fault and not self.notes.facts.get("source fault"):
            text = f"no nftables rule sets the source address of mail, so only the monitors correct it: {fault}"
            log(syslog.LOG_WARNING, text)
        self.notes.facts["source fault"] = fault
