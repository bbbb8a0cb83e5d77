"""Divides the logs of a node into pieces in the order of time, each of which grep can search by itself."""

import contextlib
import fcntl
import math
import os
import re
import subprocess
import threading
import time
from typing import IO, Callable, Generator, Iterable, Iterator, List, NamedTuple, Optional, Sequence, Tuple

from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.postfix.maillog import time_of

PIECE_BYTES = 16 << 20
# No line of a log is longer.
LINE_BYTES = 1 << 16
DECOMPRESSORS = {".gz": "gzip", ".bz2": "bzip2", ".xz": "xz", ".zst": "zstd"}
# What logrotate, with or without dateext, and "postfix logrotate" append to the name of a file.
ROTATED = r"(?:[.-]\d[\d._-]*)?(?:\.gz|\.bz2|\.xz|\.zst)?"
F_SETPIPE_SZ = 1031


class Piece(NamedTuple):
    # The path of the file, or "journal".
    source: str
    # The times of its first line and of its last one, or a time after that.
    start: float
    end: float
    # The command that prints it. Without one, it is a range of the file.
    command: Sequence[str] = ()
    descriptor: Optional[int] = None
    offset: int = 0
    size: int = 0
    # When the file was last changed, which gives a traditional time stamp its year.
    changed: float = 0
    # Its lines count from the first of these times until before the second. Another log has the others too.
    counts: Tuple[float, float] = (-math.inf, math.inf)

    def overlaps(self, since: float, until: float) -> bool:
        return self.end >= since and self.start <= until


class Unreadable(Exception):
    """A piece could not be read to its end."""


@contextlib.contextmanager
def running(argv: Sequence[object], stdin: object) -> Iterator["subprocess.Popen[bytes]"]:
    words = [str(word).encode() for word in argv]
    environment = {**os.environ, "LC_ALL": "C"}
    pipe = subprocess.PIPE
    with subprocess.Popen(words, stdin=stdin, stdout=pipe, stderr=pipe, env=environment) as process:  # type: ignore
        try:
            yield process
        finally:
            process.kill()


def output_of(process: "subprocess.Popen[bytes]") -> IO[bytes]:
    assert process.stdout
    return process.stdout


def check(process: "subprocess.Popen[bytes]", *good_codes: int) -> None:
    assert process.stderr
    complaint = process.stderr.read().decode("utf-8", "replace").strip()
    if process.wait() not in good_codes:
        raise Unreadable(complaint or f"exit code {process.returncode}")


@contextlib.contextmanager
def printing(piece: Piece) -> Iterator["subprocess.Popen[bytes]"]:
    if piece.descriptor is not None:
        os.lseek(piece.descriptor, 0, os.SEEK_SET)
    with running(piece.command, subprocess.DEVNULL if piece.descriptor is None else piece.descriptor) as process:
        yield process


def send(piece: Piece, pipe: int) -> None:
    """The kernel hands the pages of the file to the pipe without a copy."""
    assert piece.descriptor is not None
    with contextlib.suppress(OSError):
        fcntl.fcntl(pipe, F_SETPIPE_SZ, 1 << 20)
    offset, end = piece.offset, piece.offset + piece.size
    while offset < end:
        sent = os.sendfile(pipe, piece.descriptor, offset, end - offset)
        if not sent:
            raise Unreadable("it was truncated during the search")
        offset += sent


@contextlib.contextmanager
def reading(piece: Piece) -> Iterator[IO[bytes]]:
    """Gives a pipe with the text. If the caller has read all of it, a failure of its writer is raised at the end."""
    if piece.command:
        with printing(piece) as process:
            yield output_of(process)
            check(process, 0)
        return
    failures: List[Exception] = []
    outlet, inlet = os.pipe()

    def write() -> None:
        try:
            send(piece, inlet)
        except (OSError, Unreadable) as error:
            failures.append(error)
        finally:
            os.close(inlet)

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    with open(outlet, "rb") as pipe:
        yield pipe
    writer.join()
    if failures:
        raise failures[0]


def grep(piece: Piece, texts: Iterable[str], seconds: float) -> Generator[bytes, None, None]:
    """Gives "OFFSET:LINE" for each line that contains one of the texts, in upper or lower case."""
    argv = ["grep", "--text", "--byte-offset", "--fixed-strings", "--ignore-case"]
    with reading(piece) as pipe, running([*argv, *(f"--regexp={text}" for text in texts)], pipe) as process:
        timer = threading.Timer(min(seconds, threading.TIMEOUT_MAX), process.kill)
        timer.start()
        try:
            yield from output_of(process)
        finally:
            timer.cancel()
        check(process, 0, 1)


def first_time(lines: Iterable[bytes], changed: float) -> Optional[float]:
    times = (time_of(line[:40].decode("ascii", "replace").lstrip("\0"), changed) for line in lines)
    return next((one for one in times if one is not None), None)


def start_of(piece: Piece) -> Optional[float]:
    """The time of the first line that the piece's command prints. None means that it prints nothing."""
    with printing(piece) as process:
        head = output_of(process).read(LINE_BYTES)
        if not head:
            check(process, 0)
            return None
    return time_in(head, piece.changed)


def time_in(head: bytes, changed: float) -> float:
    found = first_time(head.split(b"\n"), changed)
    if found is None:
        raise Unreadable("its lines do not begin with a time stamp of syslog or of RFC 3339")
    return found


def pieces_of_file(path: str, stack: contextlib.ExitStack) -> List[Piece]:
    """The file stays open, so that a rotation during the search does not matter."""
    with open_regular(path) as opened:
        descriptor, size, changed = os.dup(opened.file.fileno()), opened.status.st_size, opened.status.st_mtime
    stack.callback(os.close, descriptor)
    whole = Piece(path, 0, changed, descriptor=descriptor, changed=changed)
    if size == 0:
        return []
    decompressor = DECOMPRESSORS.get(os.path.splitext(path)[1])
    if decompressor:
        whole = whole._replace(command=[decompressor, "-dc"])
        start = start_of(whole)
        return [] if start is None else [whole._replace(start=start, end=max(start, changed))]
    offsets, times = [0], [time_in(os.pread(descriptor, LINE_BYTES, 0), changed)]
    for offset in range(PIECE_BYTES, size, PIECE_BYTES):
        rest, newline, following = os.pread(descriptor, LINE_BYTES, offset).partition(b"\n")
        start = first_time(following.split(b"\n"), changed)
        if newline and start is not None and offset + len(rest) >= offsets[-1]:
            offsets.append(offset + len(rest) + 1)
            times.append(start)
    tail = os.pread(descriptor, LINE_BYTES, max(0, size - LINE_BYTES))
    offsets.append(size)
    times.append(first_time(reversed(tail.split(b"\n")), changed) or changed)
    return [
        whole._replace(start=times[at], end=times[at + 1], offset=offsets[at], size=offsets[at + 1] - offsets[at])
        for at in range(len(offsets) - 1)
    ]


def pieces_of_files(path: str, stack: contextlib.ExitStack, report: Callable[[str, Exception], None]) -> List[Piece]:
    """Of a log file and its rotated files."""
    folder, name = os.path.split(path)
    names = set(os.listdir(folder)) if os.path.isdir(folder) else set()
    files = []
    for one in sorted(names):
        stem, ending = os.path.splitext(one)
        # Both files exist while one is being compressed.
        is_copy = ending in DECOMPRESSORS and stem in names and stem != name
        if re.fullmatch(re.escape(name) + ROTATED, one) and not is_copy:
            try:
                files.append(pieces_of_file(os.path.join(folder, one), stack))
            except (OSError, Unreadable) as error:
                report(os.path.join(folder, one), error)
    ordered = sorted(filter(None, files), key=lambda file: (file[0].source == path, file[0].start, file[0].changed))
    return [piece for file in ordered for piece in file]


def pieces_of_journal(matches: Sequence[str], since: float, until: float) -> List[Piece]:
    """Each piece covers twice the time of the next one, because most searches end in the newest lines."""

    def piece(start: float, end: float) -> Piece:
        argv = ["journalctl", "--quiet", "--all", "--output=short-iso-precise", *matches]
        return Piece("journal", start, end, [*argv, f"--since=@{start:.0f}", f"--until=@{end - 1:.0f}.999999"])

    since, end = max(since, 1), min(until, math.ceil(time.time()))
    first = start_of(piece(since, end)) if since < end else None
    pieces: List[Piece] = []
    while first is not None and end > first:
        pieces.insert(0, piece(max(first, end - (900 << len(pieces))), end))
        end = pieces[0].start
    return pieces


def find_pieces(
    logs: Sequence[str],
    journal_matches: Optional[Sequence[str]],
    stack: contextlib.ExitStack,
    report: Callable[[str, Exception], None],
) -> List[Piece]:
    """Several logs can have the same lines, so each adds only the time before and after those that precede it.

    The journal comes last, because it is by far the slowest to read.
    """
    pieces: List[Piece] = []

    def extend(pieces_between: Callable[[float, float], List[Piece]]) -> None:
        if not pieces:
            pieces.extend(pieces_between(-math.inf, math.inf))
            return
        start, end = min(one.start for one in pieces), math.floor(pieces[-1].end) + 1
        pieces[:] = [*pieces_between(-math.inf, start), *pieces, *pieces_between(end, math.inf)]

    def clipped(found: List[Piece]) -> Callable[[float, float], List[Piece]]:
        return lambda since, until: [
            one._replace(counts=(since, until)) for one in found if one.end >= since and one.start < until
        ]

    for path in logs:
        extend(clipped(pieces_of_files(path, stack, report)))
    if journal_matches is not None:
        matches = journal_matches
        try:
            extend(lambda since, until: pieces_of_journal(matches, since, until))
        except (OSError, Unreadable) as error:
            report("journal", error)
    return pieces
