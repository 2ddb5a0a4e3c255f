"""Results can be calculated with, and the usual mistakes in a function do not pass silently."""

import random
from collections.abc import Iterator
from typing import Any

import duckdb
import pandas as pd
import pytest
from conftest import Server
from test_values import ROWS, assert_same

from pipeline_client import App, FunctionError, PipelineWarning, connect

TOTALS = """
    select date '2026-10-30' + i::int as day, sum(qty) as units, sum(qty * 1.10::decimal(9,2)) as revenue
    from (values (0, 1), (1, 0), (2, 0)) t(i, qty) group by all
"""


@pytest.fixture
def like_duckdb(server: Server) -> App:
    return connect(root=server.root, dtypes="duckdb")


@pytest.mark.parametrize("frame", ["pandas", "polars"])
def test_sums_of_integers_are_integers(app: App, frame: Any) -> None:
    units = app.sql(f"{TOTALS} order by day", frame=frame)["units"]
    assert str(units.dtype).lower() == "int64"
    assert units.mean() == 1 / 3
    assert list(units + 1) == [2, 1, 1]
    assert app.sql("select 1::hugeint << 100 as n", frame=frame)["n"][0] == 2**100


def test_the_option_gives_the_types_of_duckdb(like_duckdb: App) -> None:
    query = f'select * exclude (id, "nothing", instant) from ({ROWS}) order by i'
    ours, theirs = like_duckdb.sql(query), duckdb.sql(query).df()
    pd.testing.assert_series_equal(ours.dtypes, theirs.dtypes)
    scalars = ours.columns[ours.dtypes != "object"]
    pd.testing.assert_frame_equal(ours[scalars], theirs[scalars], check_exact=True)

    totals = like_duckdb.sql(f"{TOTALS} order by day")
    assert len(totals[totals.day == "2026-10-31"]) == 1
    assert totals.resample("MS", on="day").revenue.sum().tolist() == [1.1, 0]
    assert (totals.revenue / totals.units.cumsum()).tolist() == [1.1, 0, 0]


def test_keys_and_sums_keep_their_types_through_a_function(like_duckdb: App, table: str) -> None:
    like_duckdb.map_groups(TOTALS, ["day", "revenue"], lambda group: group.assign(half=group.units / 2), table, tasks=1)
    assert_same(like_duckdb, table, f"select *, units / 2 as half from ({TOTALS})")


def test_a_changed_key_and_a_shared_generator_are_reported(app: App, table: str) -> None:
    chance = random.Random(1)
    with pytest.warns(PipelineWarning) as reported:
        app.map_groups("select 7 as shop from range(2)", "shop", lambda group: group.sum() + chance.randrange(1), table, tasks=1)
    assert [str(warning.message).split("'")[1] for warning in reported] == ["chance", "shop"]


def forgets_return(rows: pd.DataFrame) -> None:
    if len(rows):
        rows.sum()


class Model:
    def __call__(self, rows: object) -> object:
        return rows


@pytest.mark.parametrize(
    ("function", "options", "message"),
    [
        (forgets_return, {"mode": "replace"}, "Add a return"),
        (lambda key, rows: rows, {}, "one argument"),
        (Model, {}, "Pass an instance"),
        (lambda rows: rows if len(rows) else None, {"mode": "replace", "schema": "n long"}, "not a string"),
    ],
)
def test_a_mistake_is_rejected_before_any_job(app: App, table: str, function: Any, options: dict[str, Any], message: str) -> None:
    with pytest.raises(TypeError, match=message):
        app.map_groups("select 1 as n", "n", function, table, **options)


@pytest.mark.long
def test_a_loop_over_frames_gets_a_hint(app: App, table: str) -> None:
    def first_rows(frames: Iterator[pd.DataFrame]) -> Iterator[pd.DataFrame]:
        for frame in frames:
            yield frame.head()

    with pytest.raises(FunctionError, match="not an iterator"):
        app.map_batches("select 1 as n", first_rows, table)
