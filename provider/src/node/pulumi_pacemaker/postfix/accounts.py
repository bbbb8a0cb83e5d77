"""Finds the Unix accounts to which a configuration leads mail, and whether the node has them."""

import contextlib
import os
import pwd
import re
from typing import Dict, Iterator, List, Optional, Set, Tuple

from pulumi_pacemaker.base.bounded import HUNG, UNTESTED, Step
from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.opening import NO_USERS, Users
from pulumi_pacemaker.postfix.routing import MAX_NAMES, Routing, key_of

RECIPIENT_TABLES = (
    "virtual_alias_maps",
    "alias_maps",
    "recipient_canonical_maps",
    "recipient_bcc_maps",
    "sender_bcc_maps",
)
RECIPIENT_PARAMETERS = re.compile(r"always_bcc|luser_relay|\w+_notice_recipient")
MAX_INCLUDED_FILES = 200


def recipients_in(value: str, routing: Routing, included: Set[str], authors: Users = NO_USERS) -> Iterator[str]:
    """Leaves out commands, files, and results that depend on the match of a pattern."""
    for word in re.findall(r'"[^"]*"|[|/][^,]*|(?i::include:)\s*[^\s,]+|[^\s,<>]+', value):
        recipient = word.strip('"')
        if recipient.lower().startswith(":include:"):
            path = recipient[len(":include:") :].strip()
            if path not in included and len(included) < MAX_INCLUDED_FILES:
                included.add(path)
                text = routing.read(path, authors)
                lines = re.sub(r"(?m)^\s*#.*", "", text.content).replace("\n", ",")
                yield from recipients_in(lines, routing, included, text.authors)
        elif re.match(r"\\?\w[^\s$]*$", recipient):
            yield recipient.lower()


class LocalDelivery:
    """Decides which account, if any, gets the mail for an address."""

    def __init__(self, routing: Routing) -> None:
        self.settings = routing.settings
        origin = self.settings.get("myorigin", "")
        self.origin = (routing.text(origin).partition("\n")[0].strip() if origin.startswith("/") else origin).lower()
        self.domains = set(routing.domains("mydestination"))
        self.transports = dict(reversed(routing.entries_of("transport_maps")))
        self.virtual = dict(reversed(routing.entries_of("virtual_alias_maps")))
        self.aliases = dict(reversed(routing.entries_of("alias_maps")))
        self.elsewhere = {key for key, _ in routing.entries_of("mailbox_transport_maps")}
        # With a mailbox_transport, another server has the accounts.
        self.services = {
            name for name, program, own in routing.services if program == "local" and not own.get("mailbox_transport")
        }

    def without_extension(self, user: str) -> str:
        for delimiter in self.settings.get("recipient_delimiter", ""):
            user = user.partition(delimiter)[0]
        return user

    def is_delivered_here(self, user: str, domain: str) -> bool:
        entry = self.transports.get(f"{user}@{domain}") or self.transports.get(domain, "")
        by_class = self.settings.get("local_transport", "") if domain in self.domains else ""
        return (entry.partition(":")[0] or by_class.partition(":")[0]) in self.services

    def local_user(self, recipient: str) -> Optional[str]:
        full, _, domain = recipient.lstrip("\\").partition("@")
        user = self.without_extension(full)
        return user if self.is_delivered_here(user, domain or self.origin) and user not in self.elsewhere else None

    def account_of(self, recipient: str) -> Optional[str]:
        """An alias takes the mail of an account with its name, unless it lists that account itself."""
        user = self.local_user(recipient)
        if not user:
            return None
        full, _, domain = recipient.partition("@")
        at_domain = "@" + (domain or self.origin)
        lookups = [(self.virtual, [full + at_domain, user + at_domain, user, at_domain]), (self.aliases, [full, user])]
        for table, keys in lookups:
            value = next((table[key] for key in keys if key in table), recipient)
            if user not in map(self.local_user, re.split(r'[\s,"]+', value.lower())):
                return None
        return user


def named_recipients(routing: Routing) -> Iterator[Tuple[str, str]]:
    """Yields each recipient with the parameter that names it."""
    included: Set[str] = set()
    for name in RECIPIENT_TABLES:
        for table in routing.tables_in(" ".join(routing.values(name))):
            for value in {value for _, value in table.entries}:
                yield from ((one, name) for one in recipients_in(value, routing, included, table.authors))
    for name in filter(RECIPIENT_PARAMETERS.fullmatch, routing.settings):
        yield from ((one, name) for one in recipients_in(routing.settings[name], routing, included))
    # The keys of the aliases are among these, and `account_of` leaves them out.
    yield from ((key, "local_recipient_maps") for key, _ in routing.entries_of("local_recipient_maps") if key)


def has_account(name: str) -> bool:
    try:
        return bool(pwd.getpwnam(name))
    except (KeyError, ValueError):
        return False


def look_up(names: List[str], routing: Routing) -> Dict[str, bool]:
    """Returns whether each account exists. Those are left out for which a directory service does not answer in time."""
    listed = {line.partition(":")[0] for line in routing.text("/etc/passwd").split("\n")}
    found = {name: True for name in names if name in listed}
    others = [name for name in names if name not in listed]
    if others:
        answers = Step(lambda: "".join(str(int(has_account(name))) for name in others), scaled(2)).result()
        if answers not in (HUNG, UNTESTED):
            found.update((name, answer == "1") for name, answer in zip(others, answers))
    return found


def find_accounts(routing: Routing) -> Dict[str, object]:
    """Returns the `accounts` of Surroundings (mail/comparison/model/surroundings.ts)."""
    delivery = LocalDelivery(routing)
    settings: Dict[str, str] = {}
    for recipient, setting in named_recipients(routing) if delivery.services else []:
        account = delivery.account_of(recipient)
        if account:
            settings.setdefault(account, setting)
    found = look_up(sorted(settings)[:MAX_NAMES], routing)
    return {key_of(name): {"name": name, "setting": settings[name]} if has else None for name, has in found.items()}


def find_mailbox_owners(routing: Routing) -> List[str]:
    """The accounts that have got mail. Any account can, so the configuration need not be meant for them."""
    delivery = LocalDelivery(routing)
    spool, in_home = (routing.settings.get(name, "") for name in ("mail_spool_directory", "home_mailbox"))
    owners = []
    for fields in [line.split(":") for line in routing.text("/etc/passwd").split("\n")][:MAX_NAMES]:
        with contextlib.suppress(OSError, IndexError):
            mailbox = os.path.join(fields[5], in_home) if in_home else os.path.join(spool, fields[0])
            if os.path.getsize(mailbox) and any(delivery.account_of(f"{fields[0]}@{one}") for one in delivery.domains):
                owners.append(fields[0])
    return owners
