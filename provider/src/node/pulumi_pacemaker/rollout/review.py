"""Prints, as one line of JSON, what the staged copy of a configuration would change. It changes nothing.

Arguments: FOLDER COPY_OF_FOLDER REQUEST. mail/configuration/mailChanges.ts writes the request, and reads the answer.
"""

import json
import os
import sys
from typing import Any, Dict, Optional

from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.postfix.entries import count_changes, list_changes
from pulumi_pacemaker.rollout.changes import Replacements, ports_to_reset, read_both


def read_source(path: str, root: str = "/") -> bytes:
    try:
        with open_regular(path, root=root) as opened:
            return opened.file.read(opened.status.st_size)
    except FileNotFoundError:
        return b""


def text_of(value: Optional[bytes]) -> Optional[str]:
    return None if value is None else value.decode("utf-8", "replace")


def review_table(table: Dict[str, Any], copy: str) -> Dict[str, Any]:
    # This process may see the new file at the real path (trial/view.py). Its parent sees the present one.
    old, new = read_source(table["path"], f"/proc/{os.getppid()}/root"), read_source(copy + table["path"])
    answer: Dict[str, Any] = dict(count_changes(old, new, table["hasPatterns"])._asdict())
    if table["listed"]:
        entries = list_changes(old, new, table["hasPatterns"], table["listed"])
        answer["entries"] = [dict(zip(("key", "old", "new"), map(text_of, entry))) for entry in entries]
    return answer


def main() -> None:
    folder, copy_of_folder, text = sys.argv[1:]
    copy, request = copy_of_folder[: -len(folder)], json.loads(text)
    replacements: Replacements = {path: copy + path for path in request["replaced"]}
    resets = bool(replacements and ports_to_reset(*read_both(folder, replacements), replacements))
    tables = {table["path"]: review_table(table, copy) for table in request["tables"]}
    print(json.dumps({"resetsSessions": resets, "tables": tables}))
