"""Reads and writes with Polars through ADBC, which uses binary COPY. The argument is the endpoint's URL."""
import datetime as dt
import sys

import adbc_driver_postgresql.dbapi
import polars

url = sys.argv[1]
with adbc_driver_postgresql.dbapi.connect(url) as connection:
    [catalog] = connection.adbc_get_objects(db_schema_filter="public", table_name_filter="sales").read_all().to_pylist()
    [table] = catalog["catalog_db_schemas"][0]["db_schema_tables"]
    assert [column["column_name"] for column in table["table_columns"]] == ["id", "region", "amount", "day", "tags"]

rows = polars.read_database_uri("select id, region, day, tags from sales where id = 3", url, engine="adbc").rows()
assert rows == [(3, "south", dt.date(2026, 1, 4), ["a", "b c"])], rows

frame = polars.DataFrame({"id": [1, 2**53 + 1], "x": [1 / 3, None], "name": ["it's", ""], "seen": [dt.datetime(2026, 1, 2, 3), None]})
frame.write_database("by_adbc", url, engine="adbc", if_table_exists="replace")
assert polars.read_database_uri("select * from by_adbc order by id", url, engine="adbc").equals(frame)
