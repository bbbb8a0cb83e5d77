"""Small operations on files and paths. opening.py opens a file that another user may control."""

import contextlib
import os
from pathlib import Path
from typing import Iterable, Union


def backdate(file: Union[str, int, Path]) -> None:
    """Postfix waits before it reads a file that is less than a second old."""
    os.utime(file, (0, 0))


def is_below(path: str, folders: Iterable[str]) -> bool:
    """A folder counts as being below itself."""
    return any(f"{path}/".startswith(folder.rstrip("/") + "/") for folder in folders)


def staged_or_present(root: str, path: str) -> str:
    """The new file below `root`, or the node's own if the change has none for this path."""
    return root + path if os.path.isfile(root + path) else path


def read_text(path: str) -> str:
    """Returns an empty text if the file cannot be read, such as that of a process that has ended or is hidden."""
    try:
        # Each monitor reads a file of every process, and a buffered text file takes twice as long.
        with open(path, "rb", buffering=0) as file:
            return file.readall().decode("utf-8", "replace")
    except OSError:
        return ""


def is_missing(path: str) -> bool:
    """A file in a folder that this user may not search is not known to be missing."""
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, (FileNotFoundError, NotADirectoryError))
    except ValueError:
        # A list may name a path with a null byte.
        return True
    return False


def remove(*files: Path) -> None:
    for file in files:
        with contextlib.suppress(FileNotFoundError):
            file.unlink()


def replace_text(file: Path, text: str) -> None:
    """A reader sees the old text or the new one, and never a part."""
    draft = file.with_name(f"{file.name}.draft")
    draft.write_text(text)
    draft.rename(file)
