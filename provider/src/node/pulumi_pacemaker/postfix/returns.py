"""The delivery status filter of an automatic drain, which returns mail only because of its recipient."""

from pulumi_pacemaker.postfix.refusals import rules


def recipient_table() -> str:
    """Makes every failure temporary, except a server's refusal of the recipient. That is left to the node's own filter.

    A refused text is kept too, because the active node might get another answer.
    """
    listed, keep = rules(), "/^[45](.*)$/ 4$1"
    cases = [f"if /{pattern}/\n{keep}\nendif" if is_kept else f"if !/{pattern}/" for pattern, is_kept in listed]
    ends = ["endif" for _, is_kept in listed if not is_kept]
    return "\n".join([r"if !/^5.* said: .*\(in reply to RCPT TO command\)$/", keep, "endif", *cases, keep, *ends])
