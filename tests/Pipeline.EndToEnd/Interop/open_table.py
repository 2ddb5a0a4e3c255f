"""Keeps a table on Azurite open in delta-rs, from version 0.18 on: one JSON request per line of input, one line of output for each."""
import json
import os
import sys
from urllib.parse import unquote

from deltalake import DeltaTable

tables: list[DeltaTable] = []


def run(action: str, name: str | None = None, options: dict[str, str] | None = None) -> str:
    if action == "open":
        tables.append(DeltaTable(f"abfs://datasets/{name}", storage_options=options))
        return "ok"
    table = tables[-1]
    if action == "update":
        table.update_incremental()
    elif action == "compact":
        table.optimize.compact()
    elif action == "checkpoint":
        table.create_checkpoint()
    elif action == "vacuum":
        table.vacuum(dry_run=False)
    elif action == "read":
        return " ".join(sorted(str(n) for n in table.to_pyarrow_table()["n"].to_pylist()))
    elif action == "files":
        removed = table.vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=True)
        # Version 1.5.0 reports the ~ of a removed file as %7E.
        return " ".join(unquote(path.rsplit("/", 1)[-1]) for path in table.file_uris() + removed)
    else:
        raise ValueError(action)
    return "ok"


print("ready", flush=True)
for line in sys.stdin:
    try:
        print(run(**json.loads(line)), flush=True)
    except BaseException as error:  # A panic is a BaseException.
        print("error:", repr(error).replace("\n", " "), flush=True)
os._exit(0)  # Arrow's threads can hang or abort a regular exit.
