"""Runs delta-rs and Polars for the tests in this folder: one JSON request per line of input, one line of output for each."""
import json
import sys

import polars
import pyarrow.parquet
from deltalake import DeltaTable, write_deltalake


def merge(table, file, on, clauses):
    merger = DeltaTable(table).merge(pyarrow.parquet.read_table(file), on, source_alias="s", target_alias="t")
    for clause in clauses:
        values = {"updates": clause["values"]} if clause["values"] else {}
        merger = getattr(merger, clause["method"])(predicate=clause["condition"], **values)
    merger.execute()


def run(action, table, file, partitionBy=None, on=None, clauses=None):
    if action == "delta-rs read":
        pyarrow.parquet.write_table(DeltaTable(table).to_pyarrow_table(), file)
    elif action == "polars read":
        polars.read_delta(table).write_parquet(file)
    elif action == "delta-rs append":
        write_deltalake(table, pyarrow.parquet.read_table(file), mode="append", partition_by=partitionBy)
    elif action == "polars append":
        polars.read_parquet(file).write_delta(table, mode="append", delta_write_options={"partition_by": partitionBy})
    elif action == "delta-rs merge":
        merge(table, file, on, clauses)
    elif action == "pyarrow copy":
        pyarrow.parquet.write_table(pyarrow.parquet.read_table(file), file)
    else:
        raise ValueError(action)


print("ready", flush=True)
for line in sys.stdin:
    try:
        run(**json.loads(line))
        print("ok", flush=True)
    except BaseException as error:  # Polars reports a panic as a BaseException.
        print(repr(error).replace("\n", " "), flush=True)
