"""Prints the certificates of the SMTP services as JSON. They are public, and no key is printed.

The arguments are the command that prints the folder of the configuration.
"""

import json
import os
import re
import subprocess
import sys
from typing import Dict, List

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.postfix.configuration import Configuration, items, read_configuration

# smtpd ignores these if smtpd_tls_chain_files is set.
LEGACY_PARAMETERS = ("smtpd_tls_cert_file", "smtpd_tls_eccert_file", "smtpd_tls_dcert_file")
PEM_BLOCK = re.compile(r"(?s)-----BEGIN ([A-Z ]+)-----.*?-----END \1-----")
MAX_BYTES = 1 << 20


def offers_tls(settings: Dict[str, str]) -> bool:
    level = settings.get("smtpd_tls_security_level", "")
    is_on = [
        settings.get(f"smtpd_{name}", "").lower() == "yes" for name in ("tls_wrappermode", "use_tls", "enforce_tls")
    ]
    return is_on[0] or (level != "none" if level else any(is_on))


def own_certificates(paths: List[str]) -> List[Dict[str, str]]:
    """The first certificate, and the first after each key. The others are those of issuers."""
    found, is_own = [], True
    for path in paths:
        try:
            text = read_regular(path, MAX_BYTES).decode("ascii", "replace").replace("\r\n", "\n")
        except OSError:
            continue
        for block in PEM_BLOCK.finditer(text):
            if block.group(1) == "CERTIFICATE" and is_own:
                found.append({"path": path, "pem": block.group(0)})
            is_own = block.group(1) != "CERTIFICATE"
    return found


def certificates_of(configuration: Configuration) -> List[Dict[str, str]]:
    found = []
    for settings in (one.settings for one in configuration.services if one.program == "smtpd"):
        chain = items(settings.get("smtpd_tls_chain_files", ""))
        for paths in [chain] if chain else [[settings.get(name, "")] for name in LEGACY_PARAMETERS]:
            found += own_certificates(paths) if offers_tls(settings) else []
    return list({(one["path"], one["pem"]): one for one in found}.values())


def configuration_of(command: List[str]) -> Configuration:
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    try:
        output = subprocess.check_output(command, stderr=subprocess.PIPE, timeout=scaled(10))
        return read_configuration(os.fsdecode(output).splitlines()[-1])
    except subprocess.CalledProcessError as error:
        sys.exit(error.stderr.decode("utf-8", "replace"))


def main() -> None:
    print(json.dumps(certificates_of(configuration_of(sys.argv[1:]))))
