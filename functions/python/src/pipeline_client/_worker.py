"""The program of a command job's task: calls the user's function for each of the task's groups, batches or files."""

import contextlib
import inspect
import io
import linecache
import pickle
import shutil
import sys
import time
import traceback
from collections.abc import Callable, Generator, Iterator
from pathlib import Path
from typing import Any

from ._frames import INDEX_WARNING, loses_index, to_arrow
from ._inputs import open_reader
from ._protocol import DONE_FILE, ERROR_FILE, MODULES_FOLDER, OUTPUT_FOLDER, PROBE, PROGRESS_PREFIX, WARNINGS_FILE, WORK_FILE, Groups, Work
from ._results import ResultWriter


class UserError(Exception):
    """Its message is all that the user needs."""


def main() -> None:
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding="utf-8", errors="backslashreplace", line_buffering=True)
    # The function may change the current folder.
    folder = Path.cwd()
    try:
        work = pickle.loads((folder / WORK_FILE).read_bytes())
        if sys.argv[1] == PROBE:
            _load(work, folder)
        else:
            _run(work, int(sys.argv[1]), folder)
    except UserError as error:
        # The client downloads all that a failed task has written.
        shutil.rmtree(folder / OUTPUT_FOLDER, ignore_errors=True)
        (folder / ERROR_FILE).write_text(str(error), "utf-8", "backslashreplace")
        sys.exit(str(error))
    (folder / DONE_FILE).touch()


def _run(work: Work, task: int, folder: Path) -> None:
    reader = open_reader(work.inputs, task, folder)
    writer = ResultWriter(folder / OUTPUT_FOLDER, work, reader.schema, reader.keys)
    function = _load(work, folder)
    progress = ProgressReporter()
    has_lost_index = False
    for rows in reader:
        argument = reader.argument(rows)
        try:
            for result in _call(function, argument):
                with _checking_result():
                    writer.add(to_arrow(result), rows)
                has_lost_index = has_lost_index or loses_index(result, rows.num_rows)
        except BaseException as error:
            cause = f"Its result is not valid. {error}" if isinstance(error, UserError) else _traceback(error)
            raise UserError(f"{cause}\nThe function failed for {reader.title(rows)}.{_hint(function, error)}") from None
        progress.add(rows.num_rows)
    writer.close()
    warnings = [INDEX_WARNING] if has_lost_index else []
    if isinstance(work.inputs, Groups):
        warnings += [f"The function has changed the key {key!r}. To keep it, leave it out of the result." for key in writer.changed_keys]
    if warnings:
        (folder / WARNINGS_FILE).write_text("\n".join(warnings), "utf-8")
    progress.report()


def _load(work: Work, folder: Path) -> Any:
    if sys.version_info[:2] != work.python:
        version = ".".join(map(str, work.python))
        raise UserError(f"The function needs Python {version}, but {sys.executable} is {sys.version.split()[0]}. Set the option python.")
    sys.path.insert(0, str(folder / MODULES_FOLDER))
    for name, lines in work.sources.items():
        linecache.cache[name] = (0, None, lines, name)
    try:
        return pickle.loads(work.function)
    except BaseException as error:
        raise UserError(f"{_traceback(error)}\n{sys.executable} cannot load the function. Install there what it imports.") from None


def _call(function: Callable[[object], object], argument: object) -> Iterator[object]:
    result = function(argument)
    if isinstance(result, Generator):
        yield from result
    elif result is not None:
        yield result


@contextlib.contextmanager
def _checking_result() -> Iterator[None]:
    try:
        yield
    except TypeError as error:
        raise UserError(str(error)) from None


def _hint(function: object, error: BaseException) -> str:
    # A loop over a frame gives the names of its columns.
    loops_over_frame = inspect.isgeneratorfunction(function) and str(error).startswith(("'str' object", "string indices"))
    return " It gets one frame, and not an iterator of frames as in Spark's mapInPandas." if loops_over_frame else ""


def _traceback(error: BaseException) -> str:
    frames = error.__traceback__
    while frames and frames.tb_frame.f_code.co_filename == __file__:
        frames = frames.tb_next
    return "".join(traceback.format_exception(type(error), error, frames)).rstrip()


class ProgressReporter:
    """Writes to the job's log: every second at first, and at last every minute."""

    def __init__(self) -> None:
        self._done = 0
        self._started = time.monotonic()
        self._due = self._started + 1

    def add(self, count: int) -> None:
        self._done += count
        if (now := time.monotonic()) >= self._due:
            self._due = now + min(1 + (now - self._started) / 20, 60)
            self.report()

    def report(self) -> None:
        print(f"{PROGRESS_PREFIX}{self._done}", flush=True)
