"""Converts between Arrow and what users work with. pandas and Polars are imported only if they are used."""

import contextlib
import datetime
import sys
from collections.abc import Mapping, Sequence, Sized
from typing import Any

import pyarrow as pa

from ._protocol import RowFormat
from ._types import is_string, sql_type

INDEX_WARNING = "A pandas index of integers without a name is not written. Keep it with rename_axis(NAME), or use reset_index(drop=True)."


def from_arrow(table: pa.Table, format_: RowFormat) -> Any:
    if format_.frame == "arrow":
        return table
    table = _narrow_sums(table)
    if format_.frame == "polars":
        import polars

        return polars.from_arrow(table)
    return _to_pandas(table) if format_.dtypes == "exact" else _to_pandas_like_duckdb(table)


def to_arrow(rows: Any) -> pa.Table:
    """Takes a data frame or an Arrow table, one row as a dict or a Series, or any number of dicts."""
    pandas = sys.modules.get("pandas")
    if pandas and isinstance(rows, pandas.DataFrame):
        return _from_pandas(rows)
    if pandas and isinstance(rows, pandas.Series):
        if rows.index.has_duplicates:
            raise TypeError("A Series is one row, but its labels repeat. For a row for each value, call reset_index().")
        return _from_dicts([rows.to_dict()])
    if hasattr(rows, "to_arrow"):
        rows = rows.to_arrow()
    if hasattr(rows, "__arrow_c_stream__"):
        return pa.table(rows)
    if not isinstance(rows, Mapping):
        return _from_dicts(list(rows) if hasattr(rows, "__iter__") and not isinstance(rows, str) else [rows])
    if rows and all(isinstance(value, Sized) and not isinstance(value, str | bytes | Mapping) for value in rows.values()):
        raise TypeError("A dict of sequences may be columns or one row. For columns, make it a DataFrame. For a row, put it in a list.")
    return _from_dicts([rows])


def loses_index(rows: Any, input_rows: int = 0) -> bool:
    """Whether to_arrow drops an index that may be data, because it has other values than the positions of the rows or of their input."""
    pandas = sys.modules.get("pandas")
    if not (pandas and isinstance(rows, pandas.DataFrame) and len(rows) and _is_numbering(rows.index)):
        return False
    return bool(rows.index.hasnans or rows.index.min() < 0 or rows.index.max() >= max(len(rows), input_rows))


def _is_numbering(index: Any) -> bool:
    return bool(index.names == [None] and (index.dtype.kind in "iu" or len(index) == 0))


def _narrow_sums(table: pa.Table) -> pa.Table:
    """A sum of integers has 128 bits, which Arrow holds as a decimal. Its mean would be rounded."""
    for index, field in enumerate(table.schema):
        if sql_type(field) == "HUGEINT":
            with contextlib.suppress(pa.ArrowInvalid):
                table = table.set_column(index, field.name, table[index].cast(pa.int64()))
    return table


def _to_pandas_like_duckdb(table: pa.Table) -> Any:
    import pandas

    def convert(column: pa.ChunkedArray) -> Any:
        if pa.types.is_decimal(column.type):
            # Directly, Arrow would miss the nearest float.
            column = column.cast(pa.string()).cast(pa.float64())
        elif pa.types.is_date(column.type):
            column = column.cast(pa.timestamp("us"))
        series = _to_pandas(pa.table({"values": column}))["values"]
        if not isinstance(series.dtype, pandas.ArrowDtype):
            return series
        return pandas.Series(column.to_pylist(maps_as_pydicts="strict"), dtype=object)

    return pandas.DataFrame(dict(enumerate(map(convert, table.columns)))).set_axis(table.column_names, axis="columns")


def _to_pandas(table: pa.Table) -> Any:
    import pandas

    # NumPy would turn integers with nulls into floats, and lose the types of decimals, dates and lists.
    with_nulls = {column.type for column in table.columns if column.null_count}

    def dtype_of(type_: pa.DataType) -> Any:
        if pa.types.is_integer(type_) or pa.types.is_boolean(type_):
            nullable = str(type_).replace("uint", "UInt").replace("int", "Int").replace("bool", "boolean")
            return pandas.api.types.pandas_dtype(nullable) if type_ in with_nulls else None
        is_native = pa.types.is_floating(type_) or pa.types.is_timestamp(type_) or pa.types.is_duration(type_) or is_string(type_)
        return None if is_native else pandas.ArrowDtype(type_)

    return table.to_pandas(types_mapper=dtype_of, use_threads=False)


def _from_pandas(frame: Any) -> pa.Table:
    # An index is data, as after groupby() or describe(), unless it only numbers the rows or repeats columns.
    index = frame.index
    if not _is_numbering(index) and not (index.name in frame and index.equals(frame.set_index(index.name).index)):
        frame = frame.reset_index()
    return _from_columns(list(frame.items()))


def _from_dicts(rows: Sequence[Any]) -> pa.Table:
    for row in rows:
        if not isinstance(row, Mapping):
            raise TypeError(f"Rows must be a data frame, an Arrow table, a dict or a list of dicts, but one is a {type(row).__name__}.")
        if row.keys() != rows[0].keys():
            raise TypeError(f"One row has the columns {list(rows[0])}, and another {list(row)}.")
    return _from_columns([(name, _keep_nanoseconds([row[name] for row in rows])) for name in (rows[0] if rows else ())])


def _keep_nanoseconds(values: list[Any]) -> Any:
    """In a list, Arrow would cut pandas' times to microseconds."""
    pandas = sys.modules.get("pandas")
    if pandas and any(isinstance(value, pandas.Timestamp | pandas.Timedelta) and value.unit == "ns" for value in values):
        return pandas.Series(values)
    return values


def _has_times(values: Any) -> bool:
    has_objects = isinstance(values, list) or values.dtype == object
    # NaT is a datetime too, and differs from itself.
    return has_objects and any(isinstance(value, datetime.datetime) and value == value for value in values)


def _from_columns(columns: list[tuple[Any, Any]]) -> pa.Table:
    arrays = []
    for name, values in columns:
        if not isinstance(name, str):
            raise TypeError(f"The name of a column must be a string, not {name!r}. After a pivot, call rename(columns=str).")
        try:
            arrays.append(pa.array(values, from_pandas=True))
        except (pa.ArrowException, OverflowError) as error:
            raise TypeError(f"The values of column {name!r} have no common type: {error}") from None
        if pa.types.is_date(arrays[-1].type) and _has_times(values):
            raise TypeError(f"The column {name!r} has dates with and without a time. Convert them with pandas.to_datetime.")
    return pa.Table.from_arrays(arrays, [name for name, _ in columns])
