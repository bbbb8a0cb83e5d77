"""Tests what comes after RCPT, with a message that Postfix discards: the last restrictions, and cleanup's tables.

No milter, filter or recipient sees the message.
"""

import re
from typing import List

from pulumi_pacemaker.intake.recipients import recipients
from pulumi_pacemaker.intake.standalone import CLIENT_DOMAIN, StandAloneDialogue, with_options
from pulumi_pacemaker.postfix.configuration import Service

OPTIONS = {
    # The action applies after cleanup has read the content. With a proxy filter, smtpd would ignore it.
    "smtpd_end_of_data_restrictions": "check_client_access static:DISCARD",
    "smtpd_proxy_filter": "",
    # The dialogue up to RCPT has tested these, and they could refuse our client before DATA.
    **{f"smtpd_{stage}_restrictions": "" for stage in ("client", "helo", "sender", "recipient")},
    "smtpd_relay_restrictions": "check_client_access static:OK, reject",
    "smtpd_reject_unlisted_recipient": "no",
    "smtpd_milters": "",
    "smtpd_milter_maps": "",
    "smtpd_sasl_auth_enable": "no",
    "smtpd_tls_security_level": "none",
    "smtpd_tls_req_ccert": "no",
    "smtpd_tls_wrappermode": "no",
}

# Postfix checks the ordinary headers, the MIME headers and the body with different tables.
MESSAGE = [
    f"From: postmaster@{CLIENT_DOMAIN}",
    "Message-ID: <discarded-intake-test@pulumi-pacemaker.invalid>",
    "Content-Type: text/plain",
    "",
    "Postfix discards this test message.",
]


def content_services(service: Service) -> List[Service]:
    """The service with each of its last two lists of restrictions at DATA, and with none, which reaches cleanup."""
    lists = [service.settings.get(f"smtpd_{stage}_restrictions", "") for stage in ("data", "end_of_data")]
    prompt = [re.sub(r"(?<![^\s,])sleep[\s,]+\d+", "", one).strip(", ") for one in lists]
    return [content_service(service, one) for one in dict.fromkeys([*prompt, ""])]


def content_service(service: Service, restrictions: str = "") -> Service:
    return with_options(service, {**OPTIONS, "smtpd_data_restrictions": restrictions})


class ContentDialogue(StandAloneDialogue):
    """Its service must be a `content_service`."""

    def send_envelope(self) -> None:
        for command in ("MAIL FROM:<>", f"RCPT TO:<{recipients(self.service.settings)[0]}>", "DATA"):
            reply = self.ask(command)
            if not reply[-1].startswith("354") and not self.is_accepted(reply):
                return
        self.step = "the end of the message"
        self.connection.sendall("\r\n".join([*MESSAGE, ".", ""]).encode())
        self.is_accepted(self.reply())
