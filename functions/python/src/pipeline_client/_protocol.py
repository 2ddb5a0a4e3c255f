"""What the client and the workers agree on: the files in a task's folder, and the description of the work."""

from dataclasses import dataclass
from typing import Literal, get_args

import pyarrow as pa

Frame = Literal["pandas", "polars", "arrow"]
Dtypes = Literal["exact", "duckdb"]

CODE_FOLDER = "_job"
WORK_FILE = f"{CODE_FOLDER}/work.pickle"
MODULES_FOLDER = f"{CODE_FOLDER}/modules"
INPUTS_FOLDER = "_inputs"
OUTPUT_FOLDER = "out"
ERROR_FILE = "function-error.txt"
# Without this, a library that exits with code 0 would end a task as a success.
DONE_FILE = "function-finished"
# A task's only other artifact, so the job's count of files shows it. The log could lose a warning.
WARNINGS_FILE = f"{DONE_FILE}-with-warnings"
# In place of a task's number: only load the function.
PROBE = "probe"
PROGRESS_PREFIX = "pipeline progress: "


@dataclass(frozen=True)
class RowFormat:
    """How users get rows."""

    frame: Frame
    dtypes: Dtypes

    def __post_init__(self) -> None:
        for name, value, choices in (("frame", self.frame, get_args(Frame)), ("dtypes", self.dtypes, get_args(Dtypes))):
            if value not in choices:
                raise ValueError(f"{name} must be one of {choices}, not {value!r}.")


@dataclass(frozen=True)
class Groups:
    by: list[str]
    format: RowFormat


@dataclass(frozen=True)
class Batches:
    size: int
    format: RowFormat


@dataclass(frozen=True)
class Files:
    by_task: list[dict[str, str]]
    """For each task, maps the paths in its folder to the user's own."""


@dataclass(frozen=True)
class Work:
    inputs: Groups | Batches | Files
    function: bytes
    """A pickle that only the same minor version of Python can load."""
    python: tuple[int, int]
    sources: dict[str, list[str]]
    """The lines of the notebook cells and scripts that define the function, for tracebacks."""
    schema: pa.Schema | None
    is_appended: bool
    """Whether the schema is that of an existing table, of which a result may leave columns out."""
