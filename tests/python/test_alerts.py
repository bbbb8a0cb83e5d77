"""The words that the health check publishes for an exporter."""

from xml.etree import ElementTree

import pytest

from pulumi_pacemaker.check.alerts import lacks_fencing_device


@pytest.mark.parametrize(
    "options, watchdog, lacking",
    [
        ({"pcmk_host_list": "A,b"}, "false", "c"),
        ({"pcmk_host_map": "a:c;b=2"}, "false", "c"),
        ({"pcmk_host_list": "a"}, "true", ""),
        ({"pcmk_host_list": "a", "pcmk_host_check": "none"}, "false", ""),
        ({}, "false", ""),
    ],
)
def test_a_node_that_no_device_names(options, watchdog, lacking):
    pairs = "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in options.items())
    cib = ElementTree.fromstring(
        f"""<cib><configuration><crm_config><nvpair name="have-watchdog" value="{watchdog}"/></crm_config><resources>
        <primitive class="stonith"><instance_attributes>{pairs}</instance_attributes></primitive>
        </resources></configuration></cib>"""
    )
    assert "".join(node for node in "abc" if lacks_fencing_device(cib, node)) == lacking
