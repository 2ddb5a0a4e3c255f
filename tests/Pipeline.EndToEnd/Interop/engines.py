"""Runs delta-rs, Polars and pandas for the tests in this folder: one JSON request per line of input, one line of output for each."""
import json
import sys

import pandas
import polars
import pyarrow.parquet
from deltalake import DeltaTable, write_deltalake
from deltalake.exceptions import CommitFailedError


def merge(table, file, on, clauses):
    merger = DeltaTable(table).merge(pyarrow.parquet.read_table(file), on, source_alias="s", target_alias="t")
    for clause in clauses:
        values = {"updates": clause["values"]} if clause["values"] else {}
        merger = getattr(merger, clause["method"])(predicate=clause["condition"], **values)
    merger.execute()


def convert(writer, source, file):
    if writer.startswith("polars"):
        frame = polars.read_parquet(source)
        {"polars csv": frame.write_csv, "polars jsonl": frame.write_ndjson, "polars arrow": frame.write_ipc,
         "polars parquet": frame.write_parquet}[writer](file)
        return
    frame = pandas.read_parquet(source, dtype_backend="pyarrow")
    if writer == "pandas jsonl":
        frame.to_json(file, orient="records", lines=True)
    else:
        {"pandas csv": frame.to_csv, "pandas arrow": frame.to_feather, "pandas parquet": frame.to_parquet}[writer](file)


def conflict(table):
    """Updates the version before the latest, which writes a data file and then fails to commit it."""
    stale = DeltaTable(table, version=DeltaTable(table).version() - 1)
    try:
        stale.update({"id": "id + 1000"})
    except CommitFailedError:
        return
    raise AssertionError("The update was committed.")


def run(action, table, file, partitionBy=None, on=None, clauses=None):
    if action == "delta-rs read":
        pyarrow.parquet.write_table(DeltaTable(table).to_pyarrow_table(), file)
    elif action == "polars read":
        polars.read_delta(table).write_parquet(file)
    elif action == "delta-rs append":
        write_deltalake(table, pyarrow.parquet.read_table(file), mode="append", partition_by=partitionBy)
    elif action == "delta-rs overwrite":
        write_deltalake(table, pyarrow.parquet.read_table(file), mode="overwrite")
    elif action == "polars append":
        polars.read_parquet(file).write_delta(table, mode="append", delta_write_options={"partition_by": partitionBy})
    elif action == "delta-rs merge":
        merge(table, file, on, clauses)
    elif action == "delta-rs conflict":
        conflict(table)
    elif action == "pyarrow copy":
        pyarrow.parquet.write_table(pyarrow.parquet.read_table(file), file)
    elif action.startswith("convert "):
        convert(action.removeprefix("convert "), table, file)
    else:
        raise ValueError(action)


print("ready", flush=True)
for line in sys.stdin:
    try:
        run(**json.loads(line))
        print("ok", flush=True)
    except BaseException as error:  # Polars reports a panic as a BaseException.
        print(repr(error).replace("\n", " "), flush=True)
