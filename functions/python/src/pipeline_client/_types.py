"""Carries the SQL types that Parquet or data frames lack. A field's metadata names its type, as in the API's Arrow results."""

import json
import re
import uuid

import pyarrow as pa
import pyarrow.compute as pc

SQL_TYPE = b"pipeline:type"
PARQUET_TYPE_PREFIX = b"pipeline.type."
INTERVAL = pa.month_day_nano_interval()
MAX_DECIMAL_DIGITS = 38
HUGEINT = pa.decimal128(MAX_DECIMAL_DIGITS, 0)
MICROS_PER_DAY = 86_400_000_000

_INTERVAL_TEXT = re.compile(r"(?:(-?\d+) years? ?)?(?:(-?\d+) months? ?)?(?:(-?\d+) days? ?)?(?:(-)?(\d+):(\d+):(\d+)(?:\.(\d+))?)?")


def sql_type(field: pa.Field) -> str:
    return bytes((field.metadata or {}).get(SQL_TYPE, b"")).decode()


def is_string(type_: pa.DataType) -> bool:
    return type_ in (pa.string(), pa.large_string(), pa.string_view())


def is_interval(type_: pa.DataType) -> bool:
    return bool(type_ == INTERVAL or pa.types.is_duration(type_))


def children(type_: pa.DataType) -> list[pa.Field]:
    return [type_.field(index) for index in range(type_.num_fields)]


def decode(table: pa.Table, parquet_metadata: dict[bytes, bytes] | None = None) -> pa.Table:
    """Gives rows from the app the types that users see: UUID and JSON are strings, and intervals without months are durations."""
    fields, columns = [], []
    for field, column in zip(table.schema, table.columns, strict=True):
        name = sql_type(field) or (parquet_metadata or {}).get(PARQUET_TYPE_PREFIX + field.name.encode(), b"").decode()
        if isinstance(field.type, pa.UuidType):
            name, column = "UUID", pa.array([value and str(value) for value in column.to_pylist()], pa.string())
        elif isinstance(field.type, pa.JsonType):
            name, column = "JSON", column.cast(pa.string())
        elif name == "INTERVAL":
            column = _to_durations([_parse_interval(value) if isinstance(value, str) else value for value in column.to_pylist()])
        fields.append(pa.field(field.name, column.type, metadata={SQL_TYPE: name} if name else None))
        columns.append(column)
    return pa.Table.from_arrays(columns, schema=pa.schema(fields))


def concat(pieces: list[pa.Table]) -> pa.Table:
    """Concatenates decoded rows, of which some may have durations where others have intervals with months."""
    if all(piece.schema == pieces[0].schema for piece in pieces[1:]):
        return pa.concat_tables(pieces)
    return pa.concat_tables(
        pa.table([to_intervals(column) if pa.types.is_duration(column.type) else column for column in piece.columns], piece.column_names)
        for piece in pieces
    )


def encode(table: pa.Table, sql_types: dict[str, str]) -> pa.Table:
    """Prepares rows for a Parquet file. A column gets its SQL type back, if all of its values still have that type."""
    columns, metadata = [], {}
    for name, column in zip(table.column_names, table.columns, strict=True):
        column = to_storable(name, column)
        original = sql_types.get(name)
        if is_interval(column.type):
            column = _format_intervals(column)
            metadata[PARQUET_TYPE_PREFIX + name.encode()] = "INTERVAL"
        elif original == "HUGEINT" and column.type in (HUGEINT, pa.int64()):
            column = column.cast(HUGEINT)
            metadata[PARQUET_TYPE_PREFIX + name.encode()] = original
        elif original in ("UUID", "JSON") and is_string(column.type):
            column = _from_strings(column, original)
        columns.append(column)
    return pa.table(columns, table.column_names, metadata=metadata)


def check_storable(name: str, type_: pa.DataType) -> None:
    """Rejects the types that would silently become integers or floats in a table."""
    if pa.types.is_dictionary(type_):
        type_ = type_.value_type
    if pa.types.is_decimal(type_) and type_.precision > MAX_DECIMAL_DIGITS:
        raise TypeError(f"A table cannot store {name!r} of type {type_}. Round it to {MAX_DECIMAL_DIGITS} digits, or convert it to floats.")
    if getattr(type_, "extension_name", None) == "pandas.period":
        raise TypeError(f"A table cannot store {name!r} as a Period. Convert it with dt.start_time or astype(str).")
    if isinstance(type_, pa.ExtensionType) or any(is_interval(child.type) for child in children(type_)):
        raise TypeError(f"A table cannot store {name!r} of type {type_}. Convert it to strings or numbers.")
    for child in children(type_):
        check_storable(name, child.type)


def to_storable(name: str, column: pa.ChunkedArray) -> pa.ChunkedArray:
    """Decodes categories, and counts times and durations in microseconds. Raises TypeError if a table cannot hold the values."""
    check_storable(name, column.type)
    if pa.types.is_dictionary(column.type):
        column = column.cast(column.type.value_type)
    if not (pa.types.is_duration(column.type) or pa.types.is_time(column.type)):
        return column
    try:
        return column.cast(pa.duration("us") if pa.types.is_duration(column.type) else pa.time64("us"))
    except pa.ArrowInvalid:
        raise TypeError(f"A table cannot store the nanoseconds of {name!r}. Round it to microseconds.") from None


def to_intervals(durations: pa.Array) -> pa.Array:
    days, micros = (part.to_pylist() for part in _split_days(durations))
    return pa.array([None if day is None else (0, day, rest * 1_000) for day, rest in zip(days, micros, strict=True)], INTERVAL)


def _parse_interval(text: str) -> tuple[int, int, int]:
    match = _INTERVAL_TEXT.fullmatch(text)
    if not match:
        raise ValueError(f"{text!r} is not an interval.")
    years, months, days, sign, hours, minutes, seconds, fraction = match.groups("0")
    nanos = ((int(hours) * 60 + int(minutes)) * 60 + int(seconds)) * 10**9 + int(fraction.ljust(9, "0"))
    return 12 * int(years) + int(months), int(days), -nanos if sign == "-" else nanos


def _to_durations(intervals: list[tuple[int, int, int] | None]) -> pa.Array:
    if any(interval and interval[0] for interval in intervals):
        return pa.array(intervals, INTERVAL)
    return pa.array([interval and interval[1] * MICROS_PER_DAY + interval[2] // 1_000 for interval in intervals], pa.duration("us"))


def _split_days(durations: pa.Array) -> tuple[pa.Array, pa.Array]:
    micros = durations.cast(pa.duration("us")).cast(pa.int64())
    days = pc.divide(micros, MICROS_PER_DAY)
    return days, pc.subtract(micros, pc.multiply(days, MICROS_PER_DAY))


def _format_intervals(column: pa.ChunkedArray) -> pa.Array:
    if column.type == INTERVAL:
        texts = [v and f"{v.months} months {v.days} days {v.nanoseconds // 1_000} microseconds" for v in column.to_pylist()]
        return pa.array(texts, pa.string())
    days, micros = _split_days(column)
    return pc.binary_join_element_wise(days.cast(pa.string()), "days", micros.cast(pa.string()), "microseconds", " ")


def _from_strings(column: pa.ChunkedArray, type_name: str) -> pa.Array:
    values = column.drop_null().to_pylist()
    try:
        if type_name == "JSON":
            for value in values:
                json.loads(value)
            return column.cast(pa.string()).cast(pa.json_())
        if all(str(uuid.UUID(value)) == value for value in values):
            return pa.array([value and uuid.UUID(value).bytes for value in column.to_pylist()], pa.binary(16)).cast(pa.uuid())
    except ValueError:
        pass
    return column
