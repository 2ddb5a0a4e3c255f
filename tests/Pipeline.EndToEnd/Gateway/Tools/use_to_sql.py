"""Writes with the defaults of pandas' to_sql, and reflects tables with SQLAlchemy. The argument is the endpoint's URL."""
import random
import sys

import pandas
import sqlalchemy

engine = sqlalchemy.create_engine(sys.argv[1])
random.seed(1)
frame = pandas.DataFrame({
    "x": [random.uniform(-1e7, 1e7) for _ in range(49)] + [float("inf")],
    "Name": ["it's 100% \\", None] * 25,
    "seen": pandas.date_range("2026-01-01", periods=50, freq="h", unit="us"),
})
frame.head(2).to_sql("by_pandas", engine)
frame.to_sql("by_pandas", engine, if_exists="replace")

with engine.connect().execution_options(stream_results=True) as connection:
    query = sqlalchemy.text("select * from by_pandas where index >= :least order by index")
    read = pandas.concat(pandas.read_sql(query, connection, params={"least": 0}, chunksize=20), ignore_index=True)
pandas.testing.assert_frame_equal(read.drop(columns="index"), frame, check_exact=True, check_dtype=False)

with engine.begin() as connection:
    connection.exec_driver_sql("create table keyed (a int, b int, c text unique, primary key (b, a))")
try:
    with engine.begin() as connection:
        connection.exec_driver_sql("create table rolled_back (a int)")
        connection.exec_driver_sql("insert into keyed values (1, 1, 'x'), (1, 1, 'y')")
    raise AssertionError("The key was not enforced.")
except sqlalchemy.exc.IntegrityError:
    pass

inspector = sqlalchemy.inspect(engine)
assert "by_pandas" in inspector.get_table_names()
assert "rolled_back" not in inspector.get_table_names()
assert inspector.get_pk_constraint("keyed")["constrained_columns"] == ["b", "a"]
assert [index["column_names"] for index in inspector.get_indexes("keyed")] == [["c"]]
