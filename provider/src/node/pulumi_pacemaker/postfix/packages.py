"""Finds the packages and programs that a configuration needs, and whether the node has them."""

import re
from typing import Collection, Dict, Iterator, List, Sequence, Tuple

from pulumi_pacemaker.base.distributions import distributions, own_distribution
from pulumi_pacemaker.postfix.digests import is_missing
from pulumi_pacemaker.postfix.sasl import mechanism_package

TABLE_TYPE = re.compile(r"(?:^|(?<=[\s,{!:]))([a-z]+):")

Settings = Sequence[Tuple[str, str]]
# What is needed, the setting that needs it, and whether the node has it.
Need = Tuple[str, str, bool]


def cyrus_users(settings: Settings) -> List[str]:
    """Returns the programs that authenticate with Cyrus SASL, such as "smtp"."""
    enabled = [name for name, value in settings if name.endswith("_sasl_auth_enable") and value.lower() == "yes"]
    programs = sorted({name.partition("_")[0] for name in enabled})
    return [program for program in programs if dict(settings).get(f"{program}_sasl_type", "cyrus") == "cyrus"]


def packages_of(settings: Settings, table_types: Collection[str], declared: Dict[str, str]) -> Iterator[Need]:
    own = own_distribution()
    families = [*distributions().values(), own]
    tables = {table_type: name for family in families for table_type, name in family["tablePackages"].items()}
    bundles = {path: f"{one['name']}'s bundle {path}" for one in families for path in one["authorityBundles"]}
    bundles.update({path: f"the package {own['packages']['authorities']}" for path in own["authorityBundles"]})
    for program in cyrus_users(settings):
        package, is_met = mechanism_package(program, dict(settings), declared)
        yield f"the package {package}", f"{program}_sasl_auth_enable", is_met
    for name, value in settings:
        for table_type in TABLE_TYPE.findall(value):
            if table_type in tables:
                yield f"the package {tables[table_type]}", name, table_type in table_types
        if name.endswith("_CAfile") and value in bundles:
            yield bundles[value], name, value in declared or not is_missing(value)


def programs_of(settings: Settings, services: Dict[str, str], declared: Collection[str]) -> Iterator[Need]:
    """Debian defines services for programs that it does not install, so only those count that a setting names."""
    words = {word for _, value in settings for word in re.findall(r"(?:^|[\s,]|private/)([\w.-]+)", value)}
    for key, line in services.items():
        program = re.search(r"\sargv=(/[^\s$]+)(\s|$)", line)
        if program and key.rpartition("/")[0] in words:
            path = program.group(1)
            yield f"the program {path}", f"the service {key}", path in declared or not is_missing(path)


def find_needs(
    settings: Settings, services: Dict[str, str], table_types: Collection[str], declared: Dict[str, str]
) -> Dict[str, object]:
    """Returns the `needs` of a PostfixSetup (mail/comparison/model/sync.ts), each with the first setting that has it."""
    needs: Dict[str, object] = {}
    found = [*packages_of(settings, table_types, declared), *programs_of(settings, services, declared)]
    for what, setting, is_met in found:
        needs.setdefault(what, {"setting": setting, "isMet": is_met})
    return needs
