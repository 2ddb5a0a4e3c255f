"""Uses the SQL endpoint through psycopg and SQLAlchemy. The argument is its URL."""
import datetime as dt
import sys
import threading
import uuid
from decimal import Decimal

import pandas
import psycopg
import sqlalchemy

url = sys.argv[1]
values = [
    True, 7, -2**40, 10**30, 0.1, Decimal("-12.3400"), Decimal("1E+3"), "it's \\ é", b"\x00\xff", uuid.UUID(int=5),
    dt.date(2026, 1, 2), dt.time(3, 4, 5, 60), dt.datetime(1900, 1, 2, 3, 4, 5, 600), dt.timedelta(days=-1, seconds=5, microseconds=7),
    dt.datetime(2026, 1, 2, 3, tzinfo=dt.timezone(dt.timedelta(hours=2))), [1, None], None,
]

with psycopg.connect(url) as connection:
    for placeholder in "%t", "%b":
        for binary in False, True:
            row = connection.execute(f"select {', '.join([placeholder] * len(values))}", values, binary=binary).fetchone()
            assert list(row) == values, (placeholder, binary, row)

    # From the sixth run on, psycopg uses a prepared statement.
    for day in range(2, 10):
        query = "select id from sales where day = %s and region = any(%s) limit %s"
        assert connection.execute(query, [f"2026-01-0{day}", ["north", "south"], 5]).fetchall() == [(day - 1,)]

    query = "select column_name, data_type from information_schema.columns where table_name = %s order by ordinal_position"
    assert connection.execute(query, ["north"]).fetchall() == [("id", "integer"), ("amount", "numeric")]
    assert ("sales",) in connection.execute("select tablename from pg_tables where schemaname = 'public'").fetchall()
    assert "totals" in [row[0] for row in connection.execute("show tables")]
    assert "One task" in connection.execute("explain from sales").fetchone()[0]
    assert sum(1 for _ in connection.cursor().stream("from range(70000)")) == 70000

    stopped = threading.Event()

    def cancel():
        while not stopped.wait(0.2):
            connection.cancel_safe()

    canceller = threading.Thread(target=cancel)
    canceller.start()
    try:
        connection.execute("select count(*) from range(100000000000000) where hash(range) = 7")
        raise AssertionError("The query was not cancelled.")
    except psycopg.errors.QueryCanceled:
        pass
    finally:
        stopped.set()
        canceller.join()

for driver in "psycopg", "psycopg2":
    engine = sqlalchemy.create_engine(url.replace("postgresql:", f"postgresql+{driver}:"))
    inspector = sqlalchemy.inspect(engine)
    assert "sales" in inspector.get_table_names()
    assert (inspector.get_view_names(), inspector.get_materialized_view_names()) == (["north"], ["totals"])
    columns = [f"{column['name']} {column['type'].compile(engine.dialect)}" for column in inspector.get_columns("sales")]
    assert columns == ["id INTEGER", "region TEXT", "amount NUMERIC(10, 2)", "day DATE", "tags TEXT[]"], columns

    query = sqlalchemy.text("select region, sum(amount) as amount from sales where id < :max group by region order by region")
    assert pandas.read_sql(query, engine, params={"max": 4}).values.tolist() == [["north", 2.5], ["south", 5.0]]
    assert pandas.read_sql("sales", engine).sort_values("id").iloc[9].tolist() == [
        9, "south", 11.25, dt.datetime(2026, 1, 10), ["a", "b c"]]
