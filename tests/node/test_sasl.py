"""What Cyrus SASL needs on a node, and which of its files are compared."""

import fnmatch
import glob
import shutil

import pytest

from pulumi_pacemaker.postfix import packages, sasl

CLIENT = {"smtp_sasl_auth_enable": "yes", "smtp_sasl_security_options": "noanonymous"}
SERVER = {"smtpd_sasl_auth_enable": "yes", "smtpd_sasl_security_options": "noanonymous"}
NO_PLAINTEXT = {**CLIENT, "smtp_sasl_security_options": "noplaintext, noanonymous"}


@pytest.fixture
def missing(monkeypatch):
    def find(settings, plugins, tool="dnf", declared=None):
        paths = [f"/usr/lib64/sasl2/lib{name}.so.3" for name in ["anonymous", "sasldb", *plugins]]
        monkeypatch.setattr(glob, "glob", lambda pattern: fnmatch.filter(paths, pattern))
        monkeypatch.setattr(shutil, "which", lambda name, path: name if name == tool else None)
        needs = packages.find_needs([("config_directory", "/nowhere"), *settings.items()], {}, [], declared or {})
        return [what for what, need in needs.items() if isinstance(need, dict) and not need["isMet"]]

    return find


@pytest.mark.parametrize(
    "settings, plugins, package",
    [
        (CLIENT, [], "cyrus-sasl-plain"),
        (SERVER, [], "cyrus-sasl-plain"),
        (CLIENT, ["gssapiv2"], "cyrus-sasl-plain"),
        (CLIENT, ["plain"], None),
        ({**SERVER, "smtpd_sasl_type": "dovecot"}, [], None),
        (NO_PLAINTEXT, ["plain", "login"], "cyrus-sasl-md5"),
        (NO_PLAINTEXT, ["scram"], None),
        ({**NO_PLAINTEXT, "smtp_sasl_tls_security_options": "noanonymous"}, ["plain"], None),
        ({**CLIENT, "smtp_sasl_mechanism_filter": "GSSAPI"}, ["plain"], "cyrus-sasl-gssapi"),
        ({**CLIENT, "smtp_sasl_mechanism_filter": "gssapi"}, ["gssapiv2"], None),
        ({**CLIENT, "smtp_sasl_mechanism_filter": "scram-sha-256, login"}, ["login"], None),
        ({**CLIENT, "smtp_sasl_mechanism_filter": "anonymous, plain"}, [], "cyrus-sasl-plain"),
        ({**CLIENT, "smtp_sasl_mechanism_filter": "!gssapi, static:rest"}, ["gssapiv2"], "cyrus-sasl-plain"),
        ({**CLIENT, "smtp_sasl_mechanism_filter": "xoauth2"}, ["kdexoauth2"], None),
    ],
)
def test_the_package_has_a_mechanism_that_the_configuration_can_use(missing, settings, plugins, package):
    assert missing(settings, plugins) == ([f"the package {package}"] if package else [])


def test_the_package_is_that_of_the_nodes_package_manager(missing):
    assert missing(CLIENT, [], tool="apt-get") == ["the package libsasl2-modules"]


def test_a_server_needs_a_mechanism_of_its_mech_list(missing):
    declared = {"/etc/sasl2/smtpd.conf": "# mech_list: plain\nmech_list: CRAM-MD5 DIGEST-MD5\n"}
    assert missing(SERVER, ["plain"], declared=declared) == ["the package cyrus-sasl-md5"]
    assert missing(SERVER, ["digestmd5"], declared=declared) == []


@pytest.mark.parametrize(
    "settings, existing, compared",
    [
        ({}, ["/etc/sasl2/smtpd.conf", "/usr/lib/sasl2/smtpd.conf"], ["/etc/sasl2/smtpd.conf"]),
        ({"smtpd_sasl_path": "mx"}, ["/etc/sasl2/smtpd.conf", "/etc/sasl2/mx.conf"], ["/etc/sasl2/mx.conf"]),
        ({"cyrus_sasl_config_path": "/a:/b/"}, ["/etc/sasl2/smtpd.conf", "/b/smtpd.conf"], ["/b/smtpd.conf"]),
        ({}, ["/etc/redhat-release", "/own/sasl/smtpd.conf", "/etc/sasl2/smtpd.conf"], ["/etc/sasl2/smtpd.conf"]),
        ({}, ["/etc/debian_version", "/own/sasl/smtpd.conf", "/etc/sasl2/smtpd.conf"], ["/own/sasl/smtpd.conf"]),
    ],
)
def test_only_the_file_that_cyrus_reads_is_compared(monkeypatch, settings, existing, compared):
    monkeypatch.setattr(sasl, "is_missing", lambda path: path not in existing)
    all_settings = {"config_directory": "/own", "mail_version": "3.7.11", **SERVER, **settings}
    assert [path for path in sasl.server_files(all_settings, {}) if path in existing] == compared
