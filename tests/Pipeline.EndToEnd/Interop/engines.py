"""Runs delta-rs and Polars for DeltaInteropTests: one JSON request per line of input, one line of output for each."""
import json
import sys

import polars
import pyarrow.parquet
from deltalake import DeltaTable, write_deltalake


def run(action, table, file, partitionBy=None):
    if action == "delta-rs read":
        pyarrow.parquet.write_table(DeltaTable(table).to_pyarrow_table(), file)
    elif action == "polars read":
        polars.read_delta(table).write_parquet(file)
    elif action == "delta-rs append":
        write_deltalake(table, pyarrow.parquet.read_table(file), mode="append", partition_by=partitionBy)
    elif action == "polars append":
        polars.read_parquet(file).write_delta(table, mode="append", delta_write_options={"partition_by": partitionBy})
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
