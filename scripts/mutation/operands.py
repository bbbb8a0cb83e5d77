"""Drops each operand of each `and` and `or` of the decision in turn, and prints those for which no test fails.

No file is changed. The modules are compiled in memory with a switch for each operand. A first run of the tests shows
which of them reach which switch. For each operand, a child process then turns on its switch and runs only those tests.

The exit code is 1 if a test fails for fewer than nine in ten, and 2 if the tests do not pass without a change.
"""

import ast
import gc
import os
import signal
import sys
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any, Dict, List, NamedTuple, Optional, Sequence, Set

import pytest

PACKAGE = "pulumi_pacemaker.decision"
FOLDER = Path("provider/src/node", *PACKAGE.split("."))
TESTS = ["rules", "repairs", "transitions", "decision", "network", "monitor", "gate"]
SWITCH = "_is_dropped"
NO_OPERAND = -1
# A changed condition can keep a loop from ending, which counts as a failure.
LIMIT_SECONDS = 60


class Operand(NamedTuple):
    file: str
    line: int
    # The operator, the position of the operand, and the line that has it.
    text: str


class Switches(ast.NodeTransformer):
    """Turns `a and b` into `b if _is_dropped(0) else a if _is_dropped(1) else a and b`."""

    def __init__(self) -> None:
        self.operands: List[Operand] = []

    def add_to(self, path: Path) -> ast.Module:
        source = path.read_text()
        self.file, self.lines = path.name, source.splitlines()
        tree = ast.parse(source)
        self.visit(tree)
        return ast.fix_missing_locations(tree)

    def visit_BoolOp(self, node: ast.BoolOp) -> ast.expr:
        lines = [one.lineno for one in node.values]
        self.generic_visit(node)
        result: ast.expr = node
        for index, line in enumerate(lines):
            rest = node.values[:index] + node.values[index + 1 :]
            switch = ast.parse(f"{SWITCH}({len(self.operands)})", mode="eval").body
            result = ast.IfExp(switch, ast.BoolOp(node.op, rest) if len(rest) > 1 else rest[0], result)
            position = f"operand {index + 1} of {len(lines)} of `{type(node.op).__name__.lower()}`"
            self.operands.append(Operand(self.file, line, f"{position} in: {self.lines[line - 1].strip()}"))
        return ast.copy_location(result, node)


class Mutations:
    """Python imports the decision through this object, and pytest calls it as a plugin."""

    def __init__(self) -> None:
        switches = Switches()
        self.trees = {path.name: switches.add_to(path) for path in sorted(FOLDER.glob("*.py"))}
        self.operands = switches.operands
        self.dropped: Optional[int] = None
        self.reached: Set[int] = set()
        self.survivors: Optional[List[Operand]] = None

    def is_dropped(self, number: int) -> bool:
        self.reached.add(number)
        return number == self.dropped

    def find_spec(self, name: str, path: Optional[Sequence[str]], _: object = None) -> Optional[ModuleSpec]:
        spec = PathFinder.find_spec(name, path) if name.startswith(f"{PACKAGE}.") else None
        if spec:
            spec.loader = Loader(name, str(spec.origin), self)
        return spec

    def pytest_collectreport(self, report: Any) -> None:
        self.pytest_runtest_logreport(report)

    def pytest_runtest_logreport(self, report: Any) -> None:
        if report.failed:
            if self.dropped is not None:
                os._exit(1)
            print(f"{report.nodeid} fails without a change:\n{report.longreprtext}", file=sys.stderr)

    def pytest_runtestloop(self, session: Any) -> bool:
        tests: Dict[int, List[Any]] = {number: [] for number in range(len(self.operands))}
        for item in session.items:
            self.reached = set()
            run_test(item)
            for number in self.reached:
                tests[number].append(item)
        # A test that cannot run a second time would seem to notice each change.
        if session.items and not session.testsfailed and self.survives(NO_OPERAND, session.items):
            self.survivors = [self.operands[number] for number, items in tests.items() if self.survives(number, items)]
        return True

    def survives(self, number: int, items: List[Any]) -> bool:
        child = os.fork()
        if child == 0:
            self.dropped = number
            # A collection would make the child copy the memory of its parent.
            gc.disable()
            signal.alarm(LIMIT_SECONDS)
            for item in items:
                run_test(item)
            os._exit(0)
        return os.waitpid(child, 0)[1] == 0


class Loader(SourceFileLoader):
    def __init__(self, name: str, path: str, mutations: Mutations) -> None:
        super().__init__(name, path)
        self.mutations = mutations

    def exec_module(self, module: ModuleType) -> None:
        setattr(module, SWITCH, self.mutations.is_dropped)
        exec(compile(self.mutations.trees[Path(self.path).name], self.path, "exec"), vars(module))


def run_test(item: Any) -> None:
    item.ihook.pytest_runtest_protocol(item=item, nextitem=None)


def main() -> int:
    mutations = Mutations()
    sys.meta_path.insert(0, mutations)
    options = ["-p", "no:terminal", "-p", "no:cacheprovider", "--capture=no", "--assert=plain"]
    pytest.main([*options, *(f"tests/node/test_{one}.py" for one in TESTS)], plugins=[mutations])
    if mutations.survivors is None:
        print("No operand was dropped, because the tests have not passed without a change.", file=sys.stderr)
        return 2
    for one in sorted(mutations.survivors):
        print(f"{one.file}:{one.line}: {one.text}")
    total = len(mutations.operands)
    noticed = total - len(mutations.survivors)
    print(f"A test fails for {noticed} of {total} dropped operands ({100 * noticed // total}%).")
    return 0 if 10 * noticed >= 9 * total else 1


if __name__ == "__main__":
    sys.exit(main())
