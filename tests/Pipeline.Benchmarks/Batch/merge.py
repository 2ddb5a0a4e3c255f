"""Creates a Delta table and merges into it with delta-rs: one JSON request per input line, one result per request."""
import json
import sys
import time

import deltalake
import pyarrow.compute
import pyarrow.parquet


def run(action, table, files):
    if action == "create":
        for file in files:
            deltalake.write_deltalake(table, pyarrow.parquet.read_table(file), mode="append")
        return 0
    if action == "sum":
        return pyarrow.compute.sum(deltalake.DeltaTable(table).to_pyarrow_table(columns=["quantity"])["quantity"]).as_py()
    began = time.perf_counter()
    merger = deltalake.DeltaTable(table).merge(pyarrow.parquet.read_table(files[0]), "t.id = s.id", source_alias="s", target_alias="t")
    merger.when_matched_update_all().when_not_matched_insert_all().execute()
    return (time.perf_counter() - began) * 1000


print("ready", deltalake.__version__, flush=True)
for line in sys.stdin:
    print("delta-result", run(**json.loads(line)), flush=True)
