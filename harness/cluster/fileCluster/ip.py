#!/usr/bin/python3 -IS
"""Is mounted over `ip` on a node. It reports every floating address of the shared CIB file as assigned."""

import ipaddress
import json
import os
import subprocess
import sys
from xml.etree import ElementTree

REAL = "/run/file-cluster-tools/ip"
CIB = "/run/file-cluster/cib.xml"


def main() -> None:
    # The real program works for every user, so one who may not read the CIB sees the real addresses.
    if sys.argv[1:] != ["-json", "address", "show"] or not os.access(CIB, os.R_OK):
        os.execv(REAL, ["ip", *sys.argv[1:]])
    interfaces = json.loads(subprocess.check_output([REAL, *sys.argv[1:]]))
    addresses = next(interface for interface in interfaces if interface["ifname"] == "eth0")["addr_info"]
    cib = ElementTree.parse(CIB)
    for primitive in cib.findall(".//primitive[@type='IPaddr2']"):
        options = {pair.get("name"): pair.get("value", "") for pair in primitive.iter("nvpair")}
        if "ip" in options:
            address = ipaddress.ip_interface("{}/{}".format(options["ip"], options.get("cidr_netmask", "24")))
            family = "inet6" if address.version == 6 else "inet"
            addresses.append({"family": family, "local": str(address.ip), "prefixlen": address.network.prefixlen})
    print(json.dumps(interfaces))


main()
