"""Writes the results of a task to Parquet files, a row group at a time."""

from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

from ._protocol import Work
from ._schema import ResultSchema
from ._types import encode, sql_type

ROW_GROUP_ROWS = 120_000
ROW_GROUP_BYTES = 32 << 20
MAX_PENDING_RESULTS = 1_000
MIN_PYARROW = 24

# No installer checks the Python of a task, and version 21 would write TIME as TIME WITH TIME ZONE.
if int(pa.__version__.partition(".")[0]) < MIN_PYARROW:
    raise ImportError(f"pipeline-client needs pyarrow {MIN_PYARROW} or later, but this Python has {pa.__version__}. Upgrade it.")


class ResultWriter:
    def __init__(self, folder: Path, work: Work, inputs: pa.Schema, keys: list[str]) -> None:
        self.changed_keys: set[str] = set()
        self._folder = folder
        self._keys = keys
        self._schema = ResultSchema(work.schema, pa.schema([inputs.field(key) for key in keys]), is_appended=work.is_appended)
        known = [*inputs, *(work.schema or ())]
        self._sql_types = {field.name: sql_type(field) for field in known}
        # A column without values takes the type of the input's column, or else the one that it was returned with.
        self._default_types = {field.name: field.type for field in known}
        self._names_if_empty = work.schema.names if work.schema else keys
        self._is_declared = work.schema is not None
        self._pending: list[pa.Table] = []
        self._rows = 0
        self._bytes = 0
        self._file: pq.ParquetWriter | None = None
        self._files = 0

    def add(self, result: pa.Table, inputs: pa.Table) -> None:
        """Adds what one call has returned, with the key of its input. Raises TypeError if that does not fit the other results."""
        if not result.num_columns:
            return
        names = {name.casefold() for name in result.column_names}
        for index, key in enumerate(key for key in self._keys if key.casefold() not in names):
            result = result.add_column(index, key, inputs[key].slice(0, 1).take(pa.repeat(0, result.num_rows)))
        for field in result.schema:
            self._default_types.setdefault(field.name, field.type)
        if result.num_rows:
            result = self._schema.conform(result)
            returned = (key for key in self._keys if key.casefold() in names and key in result.column_names)
            self.changed_keys.update(key for key in returned if _is_changed(result[key], inputs[key]))
            self._buffer(result)
        elif not self._is_declared:
            self._names_if_empty = result.column_names

    def close(self) -> None:
        self._flush()
        if not self._file and (types := self._schema.types or dict.fromkeys(self._names_if_empty, pa.null())):
            self._write(pa.table({name: pa.nulls(0, type_) for name, type_ in types.items()}))
        if self._file:
            self._file.close()

    def _buffer(self, result: pa.Table) -> None:
        if self._pending and self._pending[0].schema.types != result.schema.types:
            self._pending = [self._schema.conform(pa.concat_tables(self._pending))]
        # Without a copy, a slice would keep its whole group in memory, and the function could still change it.
        copy = pa.Table.from_arrays([pa.concat_arrays(column.chunks) for column in result.columns], result.column_names)
        self._pending.append(copy)
        self._rows += copy.num_rows
        self._bytes += copy.get_total_buffer_size()
        if self._rows >= ROW_GROUP_ROWS or self._bytes >= ROW_GROUP_BYTES:
            self._flush()
        elif len(self._pending) >= MAX_PENDING_RESULTS:
            self._pending = [pa.concat_tables(self._pending).combine_chunks()]

    def _flush(self) -> None:
        if self._pending:
            self._write(pa.concat_tables(self._pending))
        self._pending, self._rows, self._bytes = [], 0, 0

    def _write(self, rows: pa.Table) -> None:
        for index, field in enumerate(rows.schema):
            if field.type == pa.null():
                rows = rows.set_column(index, field.name, pa.nulls(rows.num_rows, self._default_types.get(field.name)))
        rows = encode(rows, self._sql_types)
        if not self._file or not self._file.schema.equals(rows.schema):
            if self._file:
                self._file.close()
            self._file = open_parquet(self._folder / f"{self._files}.parquet", rows.schema)
            self._files += 1
        self._file.write_table(rows, ROW_GROUP_ROWS * 2)


def _is_changed(returned: pa.ChunkedArray, key: pa.ChunkedArray) -> bool:
    """Whether a result has a key that its group lacks, as after sum(). A collation can give a group several."""
    if returned.type != key.type or key.type.num_fields or returned[0] == key[0]:
        return False
    # pandas returns NaN as null.
    return bool(returned[0].is_valid) and str(returned[0]) not in map(str, key.unique())


def open_parquet(target: Path | pa.NativeFile, schema: pa.Schema) -> pq.ParquetWriter:
    # Without an embedded Arrow schema, the app can adopt a file with timestamps instead of rewriting it.
    writer = pq.ParquetWriter(target, schema, compression="zstd", store_schema=False, dictionary_pagesize_limit=128 << 10)
    writer.add_key_value_metadata(schema.metadata or {})
    return writer
