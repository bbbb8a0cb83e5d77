"""Finds the files that Cyrus SASL reads, and the mechanisms that a configuration needs of it."""

import contextlib
import glob
import os
import re
from typing import Dict, List, Optional, Set, Tuple

from pulumi_pacemaker.base.distributions import distributions, of_any_distribution, own_distribution
from pulumi_pacemaker.postfix.digests import is_missing
from pulumi_pacemaker.postfix.planned import read_text

# The plugin of each mechanism, except for the variants of SCRAM and GS2.
PLUGINS = {
    "anonymous": "anonymous",
    "cram-md5": "crammd5",
    "digest-md5": "digestmd5",
    "gss-spnego": "gssapiv2",
    "gssapi": "gssapiv2",
    "login": "login",
    "ntlm": "ntlm",
    "plain": "plain",
}
PLAINTEXT = ["plain", "login"]
NOT_PLAINTEXT = ["crammd5", "digestmd5", "scram", "ntlm", "gssapiv2", "gs2"]
# These plugins store passwords or let anybody in, and offer no mechanism for a login.
NO_LOGIN = {"anonymous", "ldapdb", "sasldb", "sql"}


def server_files(settings: Dict[str, str], declared: Dict[str, str]) -> List[str]:
    """Returns the paths at which smtpd searches for its configuration, up to the first that exists."""
    folders = [one for one in settings.get("cyrus_sasl_config_path", "").split(":") if one]
    folders = folders or of_any_distribution("saslConfigFolders")
    # Before Postfix 3.9, Debian's package searches a folder of the instance, whatever that parameter says.
    is_old = re.match(r"2\.|3\.[0-8]\b", settings.get("mail_version", ""))
    if is_old and not is_missing(distributions()["debian"]["releaseFile"]):
        folders.insert(0, settings["config_directory"] + "/sasl")
    paths = []
    for folder in folders:
        paths.append(os.path.normpath(f"{folder}/{settings.get('smtpd_sasl_path', 'smtpd')}.conf"))
        if paths[-1] in declared or not is_missing(paths[-1]):
            break
    return paths


def listed_mechanisms(program: str, settings: Dict[str, str], declared: Dict[str, str]) -> List[str]:
    """Returns the only mechanisms that the program may use. Returns none if a table or an exclusion decides that."""
    text = settings.get(f"{program}_sasl_mechanism_filter", "")
    if re.search(r"[:/!]", text):
        text = ""
    if program == "smtpd" and not text:
        path = server_files(settings, declared)[-1]
        with contextlib.suppress(OSError):
            content = declared[path] if path in declared else read_text(path)
            text = " ".join(re.findall(r"(?m)^\s*mech_list:(.*)", content)[:1])
    return re.findall(r"[^\s,]+", text.lower())


def plugin_of(mechanism: str) -> Optional[str]:
    family = mechanism.partition("-")[0]
    return family if family in ("scram", "gs2") else PLUGINS.get(mechanism)


def installed_plugins() -> Set[str]:
    paths = [path for folder in of_any_distribution("saslPluginFolders") for path in glob.glob(folder + "/lib*.so*")]
    return {os.path.basename(path).partition(".")[0][len("lib") :] for path in paths}


def mechanism_package(program: str, settings: Dict[str, str], declared: Dict[str, str]) -> Tuple[str, bool]:
    """Returns the package with a mechanism for a program such as "smtp", and whether the node has any that would do."""
    packages = own_distribution()["saslPackages"]
    installed = installed_plugins()
    listed = [plugin_of(one) for one in listed_mechanisms(program, settings, declared)]
    if None in listed:
        # The name of another maker's plugin is not known.
        return packages["plain"], bool(installed - NO_LOGIN)
    options = settings.get(f"{program}_sasl_security_options", "")
    with_tls = settings.get(f"{program}_sasl_tls_security_options", options)
    allows_plaintext = any("noplaintext" not in one.lower() for one in (options, with_tls))
    # Where PLAIN is allowed, most peers offer nothing else. So a plugin that another package has brought does not do.
    usual = PLAINTEXT if allows_plaintext else NOT_PLAINTEXT
    wanted = [one for one in listed if one and (one != "anonymous" or len(listed) == 1)] or usual
    return packages[wanted[0]], not installed.isdisjoint(wanted)
