"""Tests whether the certificates of an SMTP service can be loaded together with their keys."""

import contextlib
import re
import ssl
import tempfile
from typing import Dict, List, Optional

from pulumi_pacemaker.base.bounded import UNTESTED
from pulumi_pacemaker.base.limits import SCRATCH
from pulumi_pacemaker.base.opening import Irregular, open_regular
from pulumi_pacemaker.postfix.configuration import items

KEY_START = rb"-----BEGIN [A-Z ]*PRIVATE KEY-----"
MAX_BYTES = 4 << 20


def demands_tls(settings: Dict[str, str]) -> bool:
    level = settings.get("smtpd_tls_security_level", "")
    is_enforced = level == "encrypt" if level else settings.get("smtpd_enforce_tls", "").lower() == "yes"
    return is_enforced or settings["smtpd_tls_wrappermode"].lower() == "yes"


def key_files(settings: Dict[str, str]) -> List[List[str]]:
    """Each list has files that belong together: smtpd_tls_chain_files, or else a key and its certificate."""
    chain = items(settings.get("smtpd_tls_chain_files", ""))
    pairs = [[settings.get(f"smtpd_tls_{kind}{one}_file", "") for one in ("key", "cert")] for kind in ("", "ec", "d")]
    return [chain] if chain else [[key or cert, cert] for key, cert in pairs if cert.startswith("/")]


def test_keys(paths: List[str], is_chain: bool) -> Optional[str]:
    try:
        with contextlib.ExitStack() as stack:
            files = [stack.enter_context(open_regular(one)) for one in paths]
            if is_chain:
                load_chains(b"\n".join(one.read(MAX_BYTES) for one in files))
            elif any(one.status.st_size > MAX_BYTES for one in files):
                return UNTESTED
            else:
                load(*(f"/proc/self/fd/{one.file.fileno()}" for one in files))
    except FileNotFoundError:
        return "missing"
    except Irregular:
        return "damaged"
    except ssl.SSLError as error:
        return "mismatched" if error.reason in ("KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED") else "damaged"
    return None


def load_chains(text: bytes) -> None:
    """Each key is followed by its certificates."""
    for chain in re.findall(rb"(?s)%s.*?(?=%s|\Z)" % (KEY_START, KEY_START), text) or [text]:
        with tempfile.TemporaryFile(dir=SCRATCH, buffering=0) as file:
            file.write(chain)
            path = f"/proc/self/fd/{file.fileno()}"
            load(path, path)


def load(key: str, certificate: str) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    # Whether the key is strong enough is not our question.
    context.set_ciphers("ALL:@SECLEVEL=0")
    context.load_cert_chain(certificate, key, password="")
