"""Uses the endpoint through psqlODBC, which fetches through cursors here. The argument is its URL."""
import datetime as dt
import sys
from decimal import Decimal
from urllib.parse import urlparse

import pyodbc

url = urlparse(sys.argv[1])
connection = pyodbc.connect(
    driver="PostgreSQL Unicode", server=url.hostname, port=url.port, database="pipeline", uid=url.username, pwd=url.password,
    UseDeclareFetch=1, Fetch=3, CommLog=0)
cursor = connection.cursor()

assert "sales" in [table.table_name for table in cursor.tables(schema="public")]
assert [column.column_name for column in cursor.columns("sales")] == ["id", "region", "amount", "day", "tags"]

query = "select id from pipeline.public.sales where amount > ? and day < ? and region <> ? order by id"
assert [row.id for row in cursor.execute(query, Decimal("1.249"), dt.date(2026, 1, 10), "west")] == list(range(1, 9))

cursor.execute("create table by_odbc (name text, id int primary key)")
cursor.executemany("insert into by_odbc values (?, ?)", [("Zoë", 1), (None, 2)])
connection.commit()
assert [tuple(row) for row in cursor.execute("select * from by_odbc order by id")] == [("Zoë", 1), (None, 2)]
assert [key.column_name for key in cursor.primaryKeys("by_odbc")] == ["id"]
assert [index.column_name for index in cursor.statistics("by_odbc")] == ["id"]
assert cursor.foreignKeys(foreignTable="by_odbc").fetchall() == []
