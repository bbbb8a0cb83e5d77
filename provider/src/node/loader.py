"""Imports the package from the texts that program.ts appends, so that one file holds all of it."""

import importlib
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, Dict, Optional


class Importer:
    def __init__(self, files: Dict[str, str]) -> None:
        self.files = files

    def find_spec(self: Any, name: str, *_: object) -> Optional[ModuleSpec]:
        for ending in (".py", "/__init__.py"):
            path = name.replace(".", "/") + ending
            if path in self.files:
                spec = ModuleSpec(name, self, origin=path, is_package=ending != ".py")
                spec.has_location = True
                return spec
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Returns None, so that Python creates an ordinary module."""

    def exec_module(self, module: ModuleType) -> None:
        path = str(module.__file__)
        exec(compile(self.files[path], path, "exec"), vars(module))

    def get_source(self, name: str) -> str:
        """A traceback gets its lines from here."""
        path = name.replace(".", "/")
        return self.files.get(f"{path}.py") or self.files.get(f"{path}/__init__.py", "")

    def get_data(self, path: str) -> bytes:
        return self.files[path].encode()


def run(entry: str, files: Dict[str, str]) -> None:
    sys.meta_path.insert(0, Importer(files))
    if __name__ == "__main__":
        importlib.import_module(entry).main()
