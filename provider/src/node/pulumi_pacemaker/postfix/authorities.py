"""Finds the authorities that Postfix trusts where it verifies certificates, and which of them are not public ones."""

import base64
import contextlib
import glob
import hashlib
import os
import re
from typing import Dict, Iterable, Iterator, List, Optional, Set, Tuple

from pulumi_pacemaker.base.distributions import of_any_distribution, own_distribution
from pulumi_pacemaker.postfix.routing import Routing, Settings, read_start

CERTIFICATE = re.compile(r"-----BEGIN (?:TRUSTED )?CERTIFICATE-----([^-]*)-----END")
# The extension basicConstraints with CA:TRUE, in DER.
IS_AUTHORITY = re.compile(rb"\x06\x03\x55\x1d\x13(?:\x01\x01\xff)?\x04.\x30.\x01\x01\xff", re.DOTALL)
# The answers of these tables cannot be listed, so they may ask for verification, as a server for MTA-STS does.
UNLISTED_TABLE = re.compile(r"\b(socketmap|tcp|ldap|memcache|mongodb|mysql|pgsql|sqlite):")
MAX_FILES = 2000
MAX_OWN_AUTHORITIES = 50

# Certificates in DER, by their fingerprints.
Certificates = Dict[str, bytes]


def client_reason(program: str, settings: Settings, routing: Routing) -> Optional[str]:
    """The parameter because of which an SMTP or LMTP client verifies. Trust anchors replace the authorities."""

    def value(name: str) -> str:
        return settings.get(f"{program}_{name}", "")

    level = value("tls_security_level").lower()
    if value("tls_trust_anchor_file"):
        return None
    if level in ("verify", "secure"):
        return f"{program}_tls_security_level"
    if not level and value("enforce_tls").lower() == value("tls_enforce_peername").lower() == "yes":
        return f"{program}_enforce_tls"
    for name, pattern in (("tls_policy_maps", r"(?i)(verify|secure)\b(?!.*\btafile=)"), ("tls_per_site", r"(?i)must$")):
        if UNLISTED_TABLE.search(value(name)) or any(re.match(pattern, one) for _, one in routing.entries(value(name))):
            return f"{program}_{name}"
    return None


def server_reason(settings: Settings) -> Optional[str]:
    """To ask for a client's certificate has no effect, unless something depends on who has signed it."""
    if settings.get("smtpd_tls_req_ccert", "").lower() == "yes":
        return "smtpd_tls_req_ccert"
    if settings.get("smtpd_tls_ask_ccert", "").lower() != "yes":
        return None
    return "smtpd_tls_ask_ccert" if any("permit_tls_all_clientcerts" in one for one in settings.values()) else None


def certificates_in(text: str) -> Iterator[Tuple[str, bytes]]:
    for encoded in CERTIFICATE.findall(text):
        with contextlib.suppress(ValueError):
            content = base64.b64decode(encoded)
            # In OpenSSL's trusted format, the purposes follow the certificate.
            der = content[: 4 + int.from_bytes(content[2:4], "big")] if content[1:2] == b"\x82" else content
            yield hashlib.sha256(der).hexdigest()[:16], der


def read_all(paths: Iterable[str], routing: Routing) -> Certificates:
    """Raises OSError if a file cannot be read, because its authorities are then not known to be missing."""
    texts = [routing.declared[path] if path in routing.declared else read_start(path) for path in paths]
    return dict(certificates_in("\n".join(texts)))


def hashed_files(folder: str) -> List[str]:
    """OpenSSL finds a certificate in a folder only under the hash of its subject."""
    try:
        names = sorted(name for name in os.listdir(folder) if re.fullmatch(r"[0-9a-f]{8}\.\d+", name))
    except (FileNotFoundError, NotADirectoryError):
        return []
    return [os.path.join(folder, name) for name in names[:MAX_FILES]]


def files_matching(patterns: Iterable[str]) -> List[str]:
    return sorted(path for pattern in patterns for path in glob.glob(pattern))[:MAX_FILES]


def stores_of(program: str, settings: Settings) -> Set[Tuple[str, str]]:
    """The files and folders of the authorities, each with the ending of its parameter."""
    stores = {(kind, settings.get(f"{program}_tls_{kind}", "")) for kind in ("CAfile", "CApath")}
    if any(path for _, path in stores) and settings.get("tls_append_default_CA", "").lower() == "yes":
        stores.add(("CAfile", own_distribution()["authorityBundles"][0]))
    return {(kind, os.path.normpath(path)) for kind, path in stores if path.startswith("/")}


def describe_trust(stores: Set[Tuple[str, str]], routing: Routing, own_names: List[str]) -> Dict[str, object]:
    patterns = [folder + below for folder in of_any_distribution("localAuthorityFolders") for below in ("/*", "/*/*")]
    local = {key: path for path in files_matching(patterns) for key, _ in certificates_in(routing.text(path))}
    public = dict(certificates_in("".join(map(routing.text, files_matching(of_any_distribution("publicAuthorities"))))))
    system = of_any_distribution("authorityBundles") + of_any_distribution("authorityFolders")
    hosts = [os.fsencode(name.partition(".")[0]) for name in own_names if name]
    # In DER, a text follows its length.
    host_names = [one for host in hosts for one in (host + b".", bytes([len(host) % 256]) + host)]
    trusted: Set[str] = set()
    own: Dict[str, object] = {}
    for kind, path in sorted(stores):
        found = read_all(hashed_files(path) if kind == "CApath" else [path], routing)
        trusted.update(found)
        is_system = path in system or os.path.realpath(path) in system
        for key, der in found.items():
            # The system's folder also has the certificates that packages make for each machine.
            is_added = public and IS_AUTHORITY.search(der) and not any(name in der for name in host_names)
            # A file of the user's is compared by its content, and adopt carries it.
            if (key in local or (key not in public and is_added)) if is_system else kind == "CApath":
                place = {"file": local.get(key)} if is_system else {"folder": path}
                own[key] = {"certificate": base64.b64encode(der).decode(), **place}
    # The public authorities of a release in a folder of the user's must not crowd out the others.
    first = sorted(own, key=lambda key: (key in public, key))[:MAX_OWN_AUTHORITIES]
    return {"trusted": sorted(trusted), "own": {key: own[key] for key in first}}


def find_authorities(routing: Routing, own_names: List[str]) -> Dict[str, object]:
    """Returns the `authorities` of Surroundings (mail/comparison/model/surroundings.ts)."""
    found: Dict[str, object] = {}
    for program in ("smtp", "lmtp", "smtpd"):
        verifying = [
            (reason, settings)
            for settings in routing.settings_of(program)
            for reason in [server_reason(settings) if program == "smtpd" else client_reason(program, settings, routing)]
            if reason
        ]
        if verifying:
            stores = {store for _, settings in verifying for store in stores_of(program, settings)}
            family = own_distribution()
            with contextlib.suppress(OSError):
                found[program] = {
                    "setting": verifying[0][0],
                    "localFolder": family["localAuthorityFolders"][0],
                    "updateCommand": family["updateAuthoritiesCommand"],
                    **describe_trust(stores, routing, own_names),
                }
    return found
