"""The servers that the throw-away Postfix missed in a session, according to its log. The sandbox cuts it off from them.

The log also shows servers that only a table names, such as a milter in smtpd_milter_maps.
"""

import re
from typing import Dict, List

from pulumi_pacemaker.postfix.configuration import Service, is_chrooted, label
from pulumi_pacemaker.postfix.servers import DATABASE, Server

# By the kind of server: the log line that names the endpoint.
PATTERNS = {
    "milter": r"connect to Milter service (\S+): ",
    "sasl": r"SASL: Connect to (?:Dovecot auth socket )?'?([^\s']+)'? failed",
    "policy": r"problem talking to server (\S+): ",
    "filter": r"connect to proxy filter (\S+): ",
    "database": f"({DATABASE})(?=.*(?:lookup problem|lookup error|lookup failed))",
}

# By the kind of server: the options with which smtpd goes on without it.
BYPASSES: Dict[str, Dict[str, str]] = {
    "milter": {"smtpd_milters": "", "smtpd_milter_maps": ""},
    "sasl": {"smtpd_sasl_auth_enable": "no"},
    "policy": {"smtpd_policy_service_default_action": "DUNNO"},
    "filter": {"smtpd_proxy_filter": ""},
    "database": {},
}


def dependencies_in(log: List[str], service: Service) -> List[Server]:
    return [
        Server(kind, endpoint) if kind == "database" else Server(kind, endpoint, label(service), is_chrooted(service))
        for line in log
        for kind, pattern in PATTERNS.items()
        for endpoint in re.findall(pattern, line.partition(": warning: ")[2])
    ]
