"""Reports the tests without an assertion in the given pytest files. ruff has no such rule."""

import ast
import sys
from typing import Dict, Iterator, List, Set, Union

Function = Union[ast.FunctionDef, ast.AsyncFunctionDef]
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
PYTEST_ASSERTIONS = ("pytest.raises", "pytest.warns", "pytest.fail")


def name_of(callee: ast.expr) -> str:
    """Returns "run" for `run` and for `self.run`, and "pytest.raises" for a function of another object."""
    if isinstance(callee, ast.Attribute):
        owner = name_of(callee.value)
        return callee.attr if owner == "self" else f"{owner}.{callee.attr}"
    return callee.id if isinstance(callee, ast.Name) else ""


def is_constant(value: ast.expr) -> bool:
    return not any(isinstance(part, ast.Name) for part in ast.walk(value))


def is_assertion(node: ast.AST) -> bool:
    if isinstance(node, ast.Assert):
        return not is_constant(node.test)
    if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute):
        return False
    method = node.func.attr
    # `run.assert_called()` is a mock's assertion, while `self.assert_called()` is a helper, and may assert nothing.
    if method.startswith("assert_"):
        return name_of(node.func) != method
    if method.startswith("assert"):
        return not all(is_constant(argument) for argument in node.args)
    return name_of(node.func) in PYTEST_ASSERTIONS


def asserts(node: ast.AST, helpers: Dict[str, Function], visited: Set[str]) -> bool:
    """A helper counts only if it is called as a statement. One whose result is used prepares the test."""
    if is_assertion(node):
        return True
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
        name = name_of(node.value.func)
        if name in helpers and name not in visited:
            visited.add(name)
            if asserts(helpers[name], helpers, visited):
                return True
    children = (child for child in ast.iter_child_nodes(node) if not isinstance(child, FUNCTIONS))
    return any(asserts(child, helpers, visited) for child in children)


def functions_in(scope: ast.AST) -> Iterator[Function]:
    """Yields the functions of a scope and the methods of its classes."""
    for child in ast.iter_child_nodes(scope):
        if isinstance(child, FUNCTIONS):
            yield child
        else:
            yield from functions_in(child)


def findings_in(path: str) -> Iterator[str]:
    with open(path, encoding="utf-8") as file:
        functions = list(functions_in(ast.parse(file.read(), path)))
    for test in functions:
        helpers = {function.name: function for function in [*functions, *functions_in(test)]}
        if test.name.startswith("test") and not asserts(test, helpers, set()):
            yield f"{path}:{test.lineno}: {test.name} has no assertion. Assert what its name promises."


def main(paths: List[str]) -> int:
    findings = [finding for path in paths for finding in findings_in(path)]
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
