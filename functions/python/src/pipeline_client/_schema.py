"""Holds the results of a function to one schema."""

import pyarrow as pa
import pyarrow.compute as pc

from ._types import INTERVAL, check_storable, children, is_interval, is_string, to_intervals, to_storable


class ResultSchema:
    """The columns of a task's results. Those that are not declared take their types from the values, and widen without loss."""

    def __init__(self, declared: pa.Schema | None, keys: pa.Schema, *, is_appended: bool) -> None:
        self._fixed = {field.name: field.type for field in (*keys, *(declared or ()))}
        self._allowed = declared.names if declared and is_appended else None
        self.types: dict[str, pa.DataType] = dict(self._fixed) if declared and not is_appended else {}

    def conform(self, table: pa.Table) -> pa.Table:
        """Casts rows to the schema, which may widen for them. Raises TypeError if they do not fit."""
        names = table.column_names
        if names == list(self.types) and table.schema.types == list(self.types.values()):
            return table
        self._check_names(names)
        self.types = self.types or {name: self._fixed.get(name, pa.null()) for name in names}
        return pa.table({name: self._conform(name, table[name]) for name in self.types})

    def _check_names(self, names: list[str]) -> None:
        if len({name.casefold() for name in names}) < len(names):
            raise TypeError(f"The names of its columns repeat: {names}.")
        if self._allowed and set(names) - set(self._allowed):
            raise TypeError(f"It has the columns {names}, but the table has {self._allowed}.")
        if self.types and set(names) != set(self.types):
            raise TypeError(f"It has the columns {names}, but {list(self.types)} are expected.")

    def _conform(self, name: str, column: pa.ChunkedArray) -> pa.ChunkedArray:
        expected = self.types[name]
        if column.null_count == len(column):
            return pa.nulls(len(column), expected)
        column = to_storable(name, column)
        if name in self._fixed and pa.types.is_date(expected) and _has_only_days(column):
            return column.cast(expected)
        try:
            if not _are_alike(column.type, expected):
                raise pa.ArrowInvalid
            if INTERVAL in (column.type, expected):
                self.types[name] = INTERVAL
                return column if column.type == INTERVAL else to_intervals(column)
            if name not in self._fixed:
                schemas = [pa.schema({name: type_}) for type_ in (expected, column.type)]
                self.types[name] = pa.unify_schemas(schemas, promote_options="permissive").types[0]
                check_storable(name, self.types[name])
            return _cast(column, self.types[name])
        except pa.ArrowException as error:
            advice = f"Convert it in the function. {error}".rstrip()
            raise TypeError(f"Its column {name!r} is {column.type}, but {expected} is expected. {advice}") from None


def _has_only_days(column: pa.ChunkedArray) -> bool:
    """NumPy has no dates, so they come back as midnights."""
    return bool(pa.types.is_timestamp(column.type) and column.type.tz is None and pc.floor_temporal(column, unit="day") == column)


def _cast(column: pa.ChunkedArray, type_: pa.DataType) -> pa.ChunkedArray:
    converted = column.cast(_intermediate_type(column.type, type_)).cast(type_)
    _check_digits(column, converted)
    return converted


def _intermediate_type(source: pa.DataType, target: pa.DataType) -> pa.DataType:
    """Returns the target, but with strings between floats and decimals.

    Directly, Arrow would miss the float that is nearest to a decimal, and give a float's decimal digits that it is not printed with.
    """
    if any(map(pa.types.is_decimal, (source, target))) and any(map(pa.types.is_floating, (source, target))):
        return pa.string()
    if not source.num_fields:
        return target
    pairs = zip(children(source), children(target), strict=True)
    fields = [field.with_type(_intermediate_type(given.type, field.type)) for given, field in pairs]
    if fields == children(target):
        return target
    if pa.types.is_map(target):
        return pa.map_(*children(fields[0].type))
    return pa.struct(fields) if pa.types.is_struct(target) else pa.list_(fields[0])


def _check_digits(before: pa.ChunkedArray, after: pa.ChunkedArray) -> None:
    """Arrow's safe cast checks integers, but rounds between floats and decimals."""
    if before.type in (after.type, pa.null()) or pa.types.is_integer(before.type):
        return
    if pa.types.is_floating(before.type) and pa.types.is_floating(after.type) and before.type.bit_width < after.type.bit_width:
        return
    if before.type.num_fields:
        for pair in zip(_flatten(before), _flatten(after), strict=True):
            _check_digits(*pair)
    elif pa.types.is_floating(before.type) or pa.types.is_floating(after.type):
        # As a float32, 0.1 has other bits but the same digits.
        differs = pc.and_not(pc.not_equal(before, after.cast(before.type, safe=False)), pc.is_nan(before))
        before, printed = before.filter(differs), after.filter(differs).cast(pa.string())
        if (row := pc.index(pc.equal(before, printed.cast(before.type)), False).as_py()) >= 0:
            raise pa.ArrowInvalid(f"{before[row]} would become {printed[row]}.")


def _flatten(column: pa.ChunkedArray) -> list[pa.ChunkedArray]:
    if pa.types.is_map(column.type):
        column = column.cast(pa.list_(column.type.field(0)))
    return list(column.flatten()) if pa.types.is_struct(column.type) else [pc.list_flatten(column)]


def _are_alike(one: pa.DataType, other: pa.DataType) -> bool:
    """Arrow would also cast numbers to strings, times to dates, and a struct to some of its fields."""
    if pa.null() in (one, other):
        return True
    if _kind(one) != _kind(other):
        return False
    return all(_are_alike(a.type, b.type) for a, b in zip(children(one), children(other), strict=True))


def _kind(type_: pa.DataType) -> object:
    if pa.types.is_struct(type_):
        return [field.name for field in type_]
    if pa.types.is_timestamp(type_):
        return "timestamp", type_.tz is None
    kinds = {
        "number": pa.types.is_integer(type_) or pa.types.is_floating(type_) or pa.types.is_decimal(type_),
        "string": is_string(type_),
        "binary": type_ in (pa.binary(), pa.large_binary(), pa.binary_view()),
        "time": pa.types.is_time(type_),
        "interval": is_interval(type_),
        "list": type_.num_fields == 1,
    }
    return next((kind for kind, applies in kinds.items() if applies), type_)
