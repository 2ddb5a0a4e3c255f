"""Shows how far a job is."""

import sys
from dataclasses import dataclass


@dataclass(frozen=True)
class Progress:
    """So many of a stage's tasks, rows or files are done."""

    stage: str
    done: int
    total: int
    unit: str

    def __str__(self) -> str:
        return f"{self.stage}: {self.done:,} of {self.total:,} {self.unit}"


class StatusLine:
    """A line on standard error that is overwritten. It appears only in a terminal or a notebook."""

    def __init__(self) -> None:
        self._width = 0

    def show(self, progress: Progress) -> None:
        if "ipykernel" in sys.modules or (sys.stderr and sys.stderr.isatty()):
            self._write(str(progress))

    def clear(self) -> None:
        if self._width:
            self._write("")

    def _write(self, text: str) -> None:
        print(text.ljust(self._width), end="\r", file=sys.stderr, flush=True)
        self._width = len(text)
