"""Uses the endpoint through ibis. The argument is its URL."""
import sys

import ibis
import pandas

connection = ibis.connect(sys.argv[1])
assert "sales" in connection.list_tables()

sales = connection.table("sales")
least = ibis.param("int32")
query = sales.filter(sales.region.re_search("ort"), sales.id >= least).group_by("region").agg(n=ibis._.count(), half=(ibis._.id // 4).sum())
assert query.execute(params={least: 3}).values.tolist() == [["north", 3, 4]]
assert connection.sql("select max(id) / 2 as half from sales").execute().values.tolist() == [[4]]

frame = pandas.DataFrame({"id": [1, 2], "x": [1 / 3, 2.5]})
connection.create_table("by_ibis", frame, overwrite=True)
connection.insert("by_ibis", frame.tail(1))
assert connection.table("by_ibis").order_by("id").execute().values.tolist() == [[1, 1 / 3], [2, 2.5], [2, 2.5]]
