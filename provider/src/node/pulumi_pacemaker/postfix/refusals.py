"""Tells a next hop's refusal of the node from that of a recipient or a message, by the rules of mail/configuration/model/refusals.ts."""

import contextlib
import json
import os
import pkgutil
import re
from pathlib import Path
from typing import List, Sequence, Tuple

from pulumi_pacemaker.base.owners import read_text
from pulumi_pacemaker.postfix.temporary import read_main, set_temporary, without_temporary

CONDITION = "a next hop refuses this node"


def rules() -> List[Tuple[str, bool]]:
    listed = json.loads(pkgutil.get_data("pulumi_pacemaker", "refusals.json") or b"")
    return [(one["pattern"], one["isKept"]) for one in listed]


def is_about_node(reason: str) -> bool:
    """`reason` is Postfix's text for a permanent refusal by a server. In doubt, the answer is yes."""
    return next((is_kept for pattern, is_kept in rules() if re.search(pattern, reason, re.IGNORECASE)), True)


def table_for(servers: Sequence[str]) -> str:
    names = "|".join(sorted({re.sub(r"[^\w:-]", ".", one) for one in servers}))
    scope = rf"if /^5[0-9.]+ host ([^ ]*\[)?({names})(\[[^ ]*)?] (said|refused to talk to me): /"
    cases = [f"if /{pattern}/\n/^5(.*)$/ {4 if is_kept else 5}$1\nendif" for pattern, is_kept in rules()]
    return "\n".join([scope, *cases, "/^5(.*)$/ 4$1", "endif\n"])


def keep_refused(folder: str, servers: Sequence[str]) -> None:
    """Keeps queued what these servers refuse because of the node, unless main.cf has a delivery status filter.

    Each server is a host name or an address. Without any, the node's configuration is as it was before.
    """
    path = f"{folder}/pulumi-pacemaker-present-refusals"
    has_filter = re.search(r"(?m)^(smtp|default)_delivery_status_filter\s*=", without_temporary(read_main(folder)))
    if servers and not has_filter:
        table = table_for(servers)
        if read_text(path) != table:
            Path(f"{path}.next").write_text(table)
            os.replace(f"{path}.next", path)
        set_temporary(folder, CONDITION, {"smtp_delivery_status_filter": f"regexp:{path}"})
        return
    set_temporary(folder, CONDITION, {})
    if path not in read_main(folder):
        with contextlib.suppress(FileNotFoundError):
            os.remove(path)
