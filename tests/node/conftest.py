"""Puts the package on the path. The pytest of Python 3.6 has no setting for that."""

import sys
from pathlib import Path

# A new file below provider/src would make the build look outdated.
sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "provider/src/node"))
