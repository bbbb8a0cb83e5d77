"""Reads the tables of the decision's README.md."""

from pathlib import Path

PAGE = (Path(__file__).resolve().parents[2] / "provider/src/node/pulumi_pacemaker/decision/README.md").read_text()


def table_below(heading):
    section = PAGE.split(f"# {heading}\n")[1].split("\n#")[0]
    lines = [line for line in section.splitlines() if line.startswith("|")]
    header, _, *rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]
    return header, rows
