"""What the OCF agents of this package share of the OCF interface."""

import os
from pathlib import Path
from typing import Sequence, Tuple

METADATA = """<?xml version="1.0"?>
<resource-agent name="{name}" version="1.0">
<version>1.1</version>
<longdesc lang="en">{description}</longdesc>
<shortdesc lang="en">{title}</shortdesc>
<parameters>
{parameters}
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" timeout="120s" interval="5s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>"""

PARAMETER = """<parameter name="{0}" required="{3:d}">
<longdesc lang="en">{2}</longdesc><shortdesc lang="en">{2}</shortdesc><content type="{1}"/>
</parameter>"""


def metadata(name: str, title: str, description: str, parameters: Sequence[Tuple[str, str, str, bool]]) -> str:
    """A parameter is its name, its type, its description, and whether it is required."""
    listed = "\n".join(PARAMETER.format(*one) for one in parameters)
    return METADATA.format(name=name, title=title, description=description, parameters=listed)


def option(name: str) -> str:
    return os.environ["OCF_RESKEY_" + name]


def state_folder() -> Path:
    """The folder for what an agent remembers. A reboot empties it."""
    return Path(os.environ.get("HA_RSCTMP", "/run/resource-agents"))


def detach() -> None:
    """Pacemaker goes on as soon as the agent has ended and its output is closed."""
    os.setsid()
    nothing = os.open(os.devnull, os.O_RDWR)
    for descriptor in (0, 1, 2):
        os.dup2(nothing, descriptor)
