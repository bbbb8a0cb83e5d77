"""Prints the right-hand sides of the tables that choose next hops. mail/configuration/model/fixedHops.ts reads them."""

import json
import os
import sys
from typing import Dict, List

from pulumi_pacemaker.postfix.configuration import postconf
from pulumi_pacemaker.postfix.routing import MAX_NAMES, TABLE, Routing


def list_routes(tables: str) -> Dict[str, List[str]]:
    routing = Routing({}, [], {}, {})
    return {
        os.path.normpath(path): sorted({value for _, value in routing.entries(f"{kind}:{path}")})[:MAX_NAMES]
        for kind, path in TABLE.findall(tables)
        if path.startswith("/")
    }


def main() -> None:
    folder, declared, *parameters = sys.argv[1:]
    present = postconf(folder, "-omynetworks=", "-hx", *parameters)
    print("routes", json.dumps(list_routes(" ".join([declared, *present]))))
