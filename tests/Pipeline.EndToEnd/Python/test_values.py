"""The promise: a table has the rows that the function returns when pandas or Arrow applies it, with the same keys and types."""

import datetime
import decimal
import math
import os
import random
from collections.abc import Iterator, Sequence
from typing import Any

import pandas as pd
import pyarrow as pa
import pytest

from pipeline_client import App, PipelineError, PipelineWarning, RequestError
from pipeline_client._protocol import Frame
from pipeline_client._schema import ResultSchema

SEED = int(os.environ.get("PIPELINE_SEED", "1"))
VALUES = {
    "tiny": "i::tinyint",
    "big": "9007199254740993 + i",
    "huge": "i::hugeint << 100",
    "unsigned": "18446744073709551615::ubigint - i::ubigint",
    "single": "(i / 3)::float",
    "dbl": "i / 7",
    "money": "(i * 1.25)::decimal(12,2)",
    "flag": "i % 2 = 0",
    "Text é": "['', '007', 'a''b', 'NULL', '日本'][i % 5 + 1]",
    "bytes": "'\\x00\\xFF'::blob || encode(i::text)",
    "day": "date '1500-01-01' + i::int",
    "clock": "time '10:00:00.000001' + to_hours(i)",
    "local": "timestamp '2020-03-29 02:30:00.123456' + to_days(i)",
    "instant": "timestamptz '2020-01-01 00:00:00+02' + to_days(i)",
    "span": "to_microseconds((i - 3) * 50000000001)",
    "id": "md5(i::text)::uuid",
    "doc": "json_object('a', i)",
    "list": "[i, null][:i % 3]",
    "nested": "{'a': i::int, 'b': ['x']}",
    "nothing": "null::text",
}
COLUMNS = ", ".join(f'case when i > 0 then {value} end as "{name}"' for name, value in VALUES.items())
ROWS = f"select i, {COLUMNS} from range(9) r(i)"
FRAMES = ["pandas", pytest.param("polars", marks=pytest.mark.long), pytest.param("arrow", marks=pytest.mark.long)]


def assert_same(app: App, table: str, query: str) -> None:
    def types(source: str) -> list[dict[str, str]]:
        return list(app.sql(f"describe {source}", frame="arrow").select(["column_name", "column_type"]).to_pylist())

    assert types(f"from {table}") == types(query)
    assert app.sql(f"(from {table} except all ({query})) union all (({query}) except all from {table})", frame="arrow").to_pylist() == []


@pytest.mark.cluster
@pytest.mark.parametrize("frame", FRAMES)
def test_identity_keeps_values_and_types(app: App, table: str, frame: Frame) -> None:
    assert app.map_groups(ROWS, "flag", lambda rows: rows, table, frame=frame).rows == 9
    assert_same(app, table, ROWS)


@pytest.mark.long
def test_keys_of_every_type_are_added_unchanged(app: App, table: str) -> None:
    rows = f"select {COLUMNS}, to_months(i % 2) as months, ['nan'::double, 0][i % 2 + 1] as odd from range(9) r(i), range(3)"
    app.map_groups(rows, [*VALUES, "MONTHS", "odd"], lambda group: {"n": len(group)}, table)
    assert_same(app, table, f"select *, count(*) as n from ({rows}) group by all")


@pytest.mark.cluster
@pytest.mark.long
@pytest.mark.parametrize("case", range(4))
def test_groups_equal_those_of_pandas(app: App, table: str, case: int) -> None:
    def last_totals(group: pd.DataFrame) -> pd.DataFrame:
        return group.assign(total=group.x.cumsum()).tail(len(group) % 3)

    chance = random.Random(SEED + case)
    count, groups = chance.choice([500, 300_000]), chance.choice([2, 150])
    keys = [chance.choice([None, "heavy", str(chance.randrange(groups))]) for _ in range(count)]
    rows = pd.DataFrame({"a": keys, "b": chance.choices(range(3), k=count), "x": chance.sample(range(count), count)})
    app.write(rows, f"{table}_in")

    app.map_groups(f"from {table}_in", ["a", "b"], last_totals, table, sort_by="x desc", tasks=chance.randint(1, 4))

    expected = pd.concat(last_totals(group) for _, group in rows.sort_values("x", ascending=False).groupby(["a", "b"], dropna=False))
    pd.testing.assert_frame_equal(app.sql(f"from {table} order by x"), expected.sort_values("x", ignore_index=True))


@pytest.mark.long
@pytest.mark.parametrize("tasks", [1, 6])
def test_empty_results_and_nulls_take_the_types_of_the_others(app: App, table: str, tasks: int) -> None:
    results = [
        None,
        pd.DataFrame(),
        pd.DataFrame({"note": [], "n": [], "tags": [], "took": []}),
        {"note": None, "n": 1, "tags": [], "took": None},
        pd.Series({"note": float("nan"), "n": None, "tags": None, "took": None}),
        [{"n": 0.5, "note": "late", "tags": ["a"], "took": datetime.timedelta(hours=25)}],
    ]
    app.map_groups("from range(6) r(i)", "i", lambda group: results[group.i[0]], table, tasks=tasks)
    expected = "values (3::bigint, null, 1::double, [], null), (4, null, null, null, null), (5, 'late', 0.5, ['a'], interval 25 hours)"
    assert_same(app, f"(select i, note, n, tags, took from {table})", f"from ({expected}) v(i, note, n, tags, took)")


@pytest.mark.long
def test_no_rows_make_an_empty_table(app: App, table: str) -> None:
    with pytest.raises(PipelineError, match="set the option schema"):
        app.map_batches("from range(0)", lambda rows: rows, table)
    app.write([{"old": 1}], table)
    assert app.map_groups("from range(0) r(i)", "i", lambda rows: rows, table, schema={"y": "float32"}, mode="replace").rows == 0
    assert_same(app, table, "select i, 1::float as y from range(0) r(i)")


@pytest.mark.long
def test_batches_have_every_row_once_and_take_the_types_of_the_table(app: App, table: str) -> None:
    def count(rows: pd.DataFrame) -> Iterator[pd.DataFrame]:
        assert len(rows) <= 70
        yield rows.groupby("k").count()
        yield pd.DataFrame({"k": [9], "n": [0]})

    app.sql(f"create schema s{table}")
    app.sql(f"create table s{table}.t (k smallint, n integer, note text default 'new')")
    query = "select i % 2 as k, i as n from range(9999) r(i) where i < $count"
    app.map_batches(query, count, f"s{table}.t", batch_size=70, parameters={"count": 1001}, mode="append")
    totals = app.sql(f"select k, sum(n)::int, note from s{table}.t group by all order by k")
    assert totals.to_numpy().tolist() == [[0, 501, "new"], [1, 500, "new"], [9, 0, "new"]]


@pytest.mark.parametrize(
    ("type_", "exact", "rounded"),
    [
        (pa.decimal128(9, 2), [cents / 100 for cents in range(-999, 999)], 1.23456),
        (pa.float32(), [0.1, 2.0**-30, math.nan, math.inf], 1 / 3),
        (pa.decimal128(38, 18), [0.1, 1e15, 1e-10], 1e-19),
        (pa.float32(), [1e38], 1e39),
        (pa.float64(), [decimal.Decimal("0.10000000000000000000")], decimal.Decimal("0.10000000000000000001")),
        (pa.list_(pa.struct({"x": pa.float32()})), [[{"x": 0.1}, None], []], [{"x": 1 / 3}]),
    ],
)
def test_a_result_is_converted_only_if_it_keeps_its_digits(type_: pa.DataType, exact: list[object], rounded: object) -> None:
    schema = ResultSchema(pa.schema({"a": type_}), pa.schema([]), is_appended=True)
    assert schema.conform(pa.table({"a": [*exact, None]})).schema.types == [type_]
    with pytest.raises(TypeError, match=r"would become|data loss"):
        schema.conform(pa.table({"a": [*exact, None, rounded]}))


@pytest.mark.parametrize("list_of", [pa.list_, pa.large_list, lambda type_: pa.list_(type_, 2)])
def test_nested_floats_and_decimals_convert_as_python_prints_them(list_of: Any) -> None:
    def nest(numbers: Sequence[object], type_: pa.DataType) -> pa.Table:
        rows = [{"items": [number, None], "by_name": [("a", number)]} for number in numbers]
        return pa.table({"a": pa.array([*rows, None], pa.struct({"items": list_of(type_), "by_name": pa.map_(pa.string(), type_)}))})

    generator = random.Random(SEED)
    numbers = [round(generator.uniform(-1e6, 1e6), generator.randrange(9)) for _ in range(500)]
    floats, decimals = nest(numbers, pa.float64()), nest([decimal.Decimal(str(number)) for number in numbers], pa.decimal128(38, 18))
    for given, expected in ((floats, decimals), (decimals, floats)):
        assert ResultSchema(expected.schema, pa.schema([]), is_appended=True).conform(given) == expected


@pytest.mark.long
def test_an_index_that_may_be_data_is_kept_or_reported(app: App, table: str) -> None:
    sales = pd.DataFrame({"n": [5, 6]}, index=[2020, 2021])
    with pytest.warns(PipelineWarning, match="rename_axis"):
        app.write(sales, table)
    with pytest.warns(PipelineWarning, match="rename_axis") as reported:
        app.map_groups("from range(20) r(i)", "i", lambda _: sales, table, mode="replace")
    assert len(reported) == 1
    app.write(sales.rename_axis("year"), table, mode="replace")
    assert app.sql(f"from {table} order by n").year.tolist() == [2020, 2021]


@pytest.mark.long
def test_a_lost_index_is_reported_when_the_log_is_full(app: App, table: str) -> None:
    def report(_: object) -> pd.DataFrame:
        print("line\n" * 100_001)
        return pd.DataFrame({"n": [5]}, index=[2020])

    with pytest.warns(PipelineWarning, match="rename_axis"):
        app.map_batches("select 1", report, table)


@pytest.mark.long
def test_a_worker_holds_one_group_at_a_time(app: App, table: str) -> None:
    def first(group: pa.Table) -> pa.Table:
        return group[:1].append_column("held", [[pa.total_allocated_bytes()]])

    query = "select i % 100 as k, repeat(md5(i::text), 4) as text from range(2000000) r(i)"
    app.map_groups(query, "k", first, table, frame="arrow", tasks=1)
    assert app.sql(f"from {table}").held.max() < 64 << 20  # All rows have 280 MB.


@pytest.mark.long
def test_a_type_that_becomes_a_string_is_reported(app: App, table: str) -> None:
    with pytest.warns(PipelineWarning, match="strings for 'b' of type BIT"):
        app.map_batches("select '01'::bit as b", lambda rows: rows, table)


@pytest.mark.parametrize("frame", ["pandas", "polars", "arrow"])
def test_write_stores_what_sql_has_read(app: App, table: str, frame: Any) -> None:
    # A data frame does not say that its strings are UUIDs or JSON.
    query = ROWS if frame == "arrow" else f"select * exclude (id, doc, huge) from ({ROWS})"
    assert app.write(app.sql(query, frame=frame), table) == 9
    assert_same(app, table, query)


def test_write_follows_its_mode(app: App, table: str) -> None:
    app.write(pd.DataFrame({"n": [1]}, dtype="int16"), table)
    with pytest.raises(PipelineError, match="already has data"):
        app.write([{"n": 2}], table)
    app.write([{"n": None}], table, mode="append")
    assert_same(app, table, "select unnest([1, null])::smallint as n")
    app.write([{"day": datetime.date(2026, 1, 2)}], table, mode="replace")
    assert len(app.sql(f"from {table} where day = $day", {"day": datetime.date(2026, 1, 2)})) == 1
    with pytest.raises(RequestError, match="dya") as error:
        app.sql(f"select dya from {table}")
    assert error.value.code == "unknown-column"


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        ({"a": [1, 2]}, "columns or one row"),
        ([{"a": 1}, {"b": 1}], "One row has the columns"),
        ([{"a": 1}, {"a": "x"}], "column 'a' have no common type"),
        (pd.DataFrame([[1]]), "must be a string"),
        (pd.DataFrame({"p": pd.period_range("2026-01", periods=1, freq="M")}), "cannot store 'p'"),
        (pd.DataFrame({"bin": pd.cut([1, 2], 2)}), "cannot store 'bin'"),
        ({"d": pd.Timedelta(1500, "ns")}, "nanoseconds of 'd'"),
        ({"d": decimal.Decimal(10**40)}, "Round it to 38 digits"),
        (pd.Series([1, 2], index=["a", "a"]), "labels repeat"),
        ([{"t": datetime.date(2026, 1, 1)}, {"t": datetime.datetime(2026, 1, 1, 9)}], "with and without a time"),
        (3.5, "one is a float"),
    ],
)
def test_rows_that_would_need_a_guess_are_rejected(app: App, table: str, rows: object, message: str) -> None:
    with pytest.raises(TypeError, match=message):
        app.write(rows, table)
