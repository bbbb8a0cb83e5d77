"""Prints the selected messages of a queue, each as a `QueuedMessage` of mail/queues/model/queuedMessages.ts.

The arguments are a `Selection` as JSON, and the command that prints the folder of the configuration.
"""

import functools
import json
import subprocess
import sys
import tempfile
import time
from typing import Any, Dict, Iterator, List, Optional

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.limits import SCRATCH
from pulumi_pacemaker.delivery import pinning
from pulumi_pacemaker.delivery.tools import Tools, print_packed, tools_of

MOST_CONTENT_BYTES = 1 << 20

Json = Dict[str, Any]


@functools.lru_cache(1000)
def quotable_reason(reason: str) -> str:
    return quotable([reason])[0]


def messages_in(tools: Tools) -> Iterator[Json]:
    """If Postfix is stopped, postqueue reads the files itself."""
    command, now = tools.command("postqueue", "-j"), int(time.time())
    with tempfile.TemporaryFile(dir=SCRATCH) as errors:
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors) as postqueue:
            for line in postqueue.stdout or ():
                entry = json.loads(line.decode("utf-8", "replace"), strict=False)
                yield {
                    "queueId": entry["queue_id"],
                    "queue": entry["queue_name"],
                    "arrivalTime": entry["arrival_time"],
                    "ageSeconds": max(0, now - entry["arrival_time"]),
                    "bytes": entry["message_size"],
                    "sender": "" if entry["sender"] == tools.null_sender else entry["sender"],
                    "recipients": [
                        {"address": one["address"], "reason": quotable_reason(one.get("delay_reason", ""))}
                        for one in entry["recipients"]
                    ],
                }
        if postqueue.returncode != 0:
            errors.seek(0)
            raise subprocess.CalledProcessError(postqueue.returncode, command, stderr=errors.read())


def is_among(address: str, wanted: Optional[List[str]]) -> bool:
    """An entry is an address, "@DOMAIN", or "<>" for the empty sender."""
    _, at, domain = address.lower().rpartition("@")
    return wanted is None or any(one.lower() in (address.lower() or "<>", at and at + domain) for one in wanted)


def is_selected(message: Json, selection: Json) -> bool:
    reason = selection.get("reason", "").lower()
    recipients = [one for one in message["recipients"] if is_among(one["address"], selection.get("to"))]
    has_recipient = any(reason in one["reason"].lower() for one in recipients)
    return (
        message["queueId"] in selection.get("queueIds", [message["queueId"]])
        and is_among(message["sender"], selection.get("from"))
        and (has_recipient or not (reason or "to" in selection))
        and selection.get("olderThan", 0) <= message["ageSeconds"] < selection.get("newerThan", float("inf"))
    )


def content_of(tools: Tools, message: Json) -> Json:
    """The start of the headers and the body. It is empty if the message has left."""
    queues = ("maildrop", "incoming", "active", "deferred", "hold")
    for batch in pinning.batches(tools.queue, queues, {message["queueId"]: message["arrivalTime"]}):
        file = batch[message["queueId"]]
        text = subprocess.check_output(tools.command("postcat", "-bh"), stdin=file, stderr=subprocess.PIPE)
        return {
            "content": text[:MOST_CONTENT_BYTES].decode("utf-8", "backslashreplace"),
            "isTruncated": len(text) > MOST_CONTENT_BYTES,
        }
    return {}


def main() -> None:
    selection = json.loads(sys.argv[1])
    with tools_of(sys.argv[2:]) as tools:
        # A message that moves meanwhile is listed twice.
        found = {one["queueId"]: one for one in messages_in(tools) if is_selected(one, selection)}
        messages = list(found.values())
        if selection.get("withContent"):
            messages = [dict(one, **content) for one in messages for content in [content_of(tools, one)] if content]
    print_packed(messages)
