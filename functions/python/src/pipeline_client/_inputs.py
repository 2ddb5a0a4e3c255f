"""Reads the input of a task, one call's worth at a time."""

import reprlib
from abc import ABC, abstractmethod
from collections.abc import Iterator
from pathlib import Path

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from ._frames import from_arrow
from ._protocol import Batches, Files, Groups, RowFormat
from ._types import concat, decode

READ_ROWS = 65_536
READ_BYTES = 64 << 20


class Reader(ABC):
    schema: pa.Schema
    keys: list[str]

    @abstractmethod
    def __iter__(self) -> Iterator[pa.Table]:
        """Yields the rows of each call, which include its key."""

    @abstractmethod
    def argument(self, rows: pa.Table) -> object:
        """Returns what the function gets for them."""

    @abstractmethod
    def title(self, rows: pa.Table) -> str:
        """Returns what an error calls them."""


class BatchReader(Reader):
    """Reads the files of a batch job with `distribute`."""

    def __init__(self, size: int, format_: RowFormat, folder: Path) -> None:
        self._size = size
        self._format = format_
        self._paths = sorted(folder.glob("result/*.parquet"))
        with _open(self._paths[0]) as file:
            self.schema = decode(pa.Table.from_batches([], file.schema_arrow), file.metadata.metadata).schema
        self.keys = []

    def __iter__(self) -> Iterator[pa.Table]:
        for path in self._paths:
            with _open(path) as file:
                footer = file.metadata
                size = sum(footer.row_group(index).total_byte_size for index in range(footer.num_row_groups))
                max_rows = max(1, footer.num_rows * READ_BYTES // max(1, size))
                for batch in file.iter_batches(min(self._size, max_rows), use_threads=False):
                    yield decode(pa.Table.from_batches([batch]), footer.metadata)

    def argument(self, rows: pa.Table) -> object:
        return from_arrow(rows, self._format)

    def title(self, rows: pa.Table) -> str:
        return f"a batch of {rows.num_rows:,} rows"


class GroupReader(BatchReader):
    """The app has made the rows of each group consecutive. Their last column is true where one starts."""

    def __init__(self, groups: Groups, folder: Path) -> None:
        super().__init__(READ_ROWS, groups.format, folder)
        self.schema = self.schema.remove(len(self.schema) - 1)
        spellings = {name.casefold(): name for name in self.schema.names}
        self.keys = list(dict.fromkeys(spellings[key.casefold()] for key in groups.by))

    def __iter__(self) -> Iterator[pa.Table]:
        pieces: list[pa.Table] = []
        for batch in super().__iter__():
            rows = batch.remove_column(batch.num_columns - 1)
            offset = 0
            for start in pc.indices_nonzero(batch.columns[-1]).to_pylist():
                if start > offset:
                    pieces.append(rows[offset:start])
                if pieces:
                    yield concat(pieces)
                pieces, offset = [], start
            pieces.append(rows[offset:])
        if pieces:
            yield concat(pieces)

    def title(self, rows: pa.Table) -> str:
        short = reprlib.Repr()
        short.maxstring = short.maxother = 200
        return "the group " + ", ".join(f"{key}={short.repr(rows[key][0].as_py())}" for key in self.keys)


class FileReader(Reader):
    def __init__(self, files: dict[str, str], folder: Path) -> None:
        self._files = {str(folder / path): name for path, name in files.items()}
        self.schema = pa.schema({"file": pa.string()})
        self.keys = ["file"]

    def __iter__(self) -> Iterator[pa.Table]:
        return (pa.table({"file": [name], "copy": [path]}) for path, name in self._files.items())

    def argument(self, rows: pa.Table) -> object:
        return Path(rows["copy"][0].as_py())

    def title(self, rows: pa.Table) -> str:
        return f"the file {rows['file'][0].as_py()!r}"


def open_reader(inputs: Groups | Batches | Files, task: int, folder: Path) -> Reader:
    match inputs:
        case Groups():
            return GroupReader(inputs, folder)
        case Batches():
            return BatchReader(inputs.size, inputs.format, folder)
        case Files():
            return FileReader(inputs.by_task[task], folder)


def _open(path: Path) -> pq.ParquetFile:
    return pq.ParquetFile(path, buffer_size=1 << 20, pre_buffer=False, arrow_extensions_enabled=True)
