"""Reads with Polars' default engine, connectorx, which uses COPY. The argument is the endpoint's URL."""
import datetime as dt
import sys

import polars

url = sys.argv[1]
assert "sales" in polars.read_database_uri("select tablename from pg_tables", url)["tablename"]

query = "select id, region, amount, day from sales where id in (2, 3)"
for options in {}, {"protocol": "csv"}, {"protocol": "cursor"}, {"partition_on": "id", "partition_num": 2}:
    rows = polars.read_database_uri(query, url, **options).sort("id").rows()
    assert rows == [(2, "north", 2.5, dt.date(2026, 1, 3)), (3, "south", 3.75, dt.date(2026, 1, 4))], (options, rows)
