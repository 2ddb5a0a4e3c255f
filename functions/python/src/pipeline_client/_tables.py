"""Reads and writes tables."""

import contextlib
import secrets
from collections.abc import Mapping
from typing import Literal, get_args

import pyarrow as pa

from ._errors import PipelineError, RequestError, warn
from ._http import Connection
from ._jobs import Jobs
from ._results import ROW_GROUP_ROWS, open_parquet
from ._types import decode, encode, sql_type

Mode = Literal["fail", "append", "replace"]

FILE_BYTES = 64 << 20
MAX_LISTED_FILES = 100_000


def run_query(jobs: Jobs, query: str, parameters: Mapping[str, object] | None) -> pa.Table:
    # A statement must not run twice.
    response = jobs.connection.send_once("POST", "query", {"query": query, "parameters": dict(parameters or {})}, format="arrow")
    if response.status == 202:
        job_id = response.json()["id"]
        jobs.wait(job_id)
        response = jobs.connection.send("GET", f"jobs/{job_id}/result", format="arrow")
    return decode(pa.ipc.open_file(response.body).read_all())


def find_rows(jobs: Jobs, table: str, limit: int) -> pa.Table | None:
    """Returns the first rows of a table, or None if it does not exist."""
    name = table.replace('"', '""')
    try:
        return run_query(jobs, f'select * from "{name}" limit {limit}', None)
    except RequestError as error:
        if error.code != "unknown-table":
            raise
        return None


def upload(jobs: Jobs, rows: pa.Table, table: str, mode: Mode) -> int:
    if mode not in get_args(Mode):
        raise ValueError(f"mode must be one of {get_args(Mode)}, not {mode!r}.")
    if not rows.num_columns or "/" in table:
        raise ValueError("A table needs at least one column, and a name without a slash.")
    existing = None if mode == "replace" else find_rows(jobs, table, limit=1)
    if mode == "fail" and existing is not None and existing.num_rows:
        raise PipelineError(f"The table {table!r} already has data. Choose another name, or set mode to 'append' or 'replace'.")
    known = [*rows.schema, *(() if existing is None else existing.schema)]
    rows = encode(rows, {field.name: sql_type(field) for field in known})

    connection = jobs.connection
    upload_id = secrets.token_hex(6)
    # Rows are written as INSERT writes them, so equal ones count again.
    options = {"upload": upload_id, "replace": int(mode == "replace"), "allowDuplicates": 1}
    file_rows = max(1, rows.num_rows * FILE_BYTES // max(FILE_BYTES, rows.nbytes))
    try:
        for first in range(0, max(1, rows.num_rows), file_rows):
            path = f"datasets/{table}/files/{upload_id}-{first:012}.parquet"
            connection.complete(connection.send("PUT", path, _to_parquet(rows.slice(first, file_rows)), **options))
        response = connection.send("POST", f"datasets/{table}/complete", ifEmpty=int(mode == "fail"), **options)
        completed = connection.complete(response).json()
    except BaseException:
        with contextlib.suppress(PipelineError):
            connection.send_once("DELETE", f"datasets/{table}/uploads/{upload_id}")
        raise
    if not completed.get("upload"):
        _check_committed(connection, table, upload_id)
    elif mode != "replace":
        warn(completed["upload"].get("warnings"))
    return int(rows.num_rows)


def _check_committed(connection: Connection, table: str, upload_id: str) -> None:
    """After a lost response, the retry finds no files to add, whether they were committed or rejected."""
    files = connection.get(f"datasets/{table}/files", top=MAX_LISTED_FILES)
    if not any(upload_id in part["path"] for file in files for part in (file, *(file.get("sources") or ()))):
        raise PipelineError(f"A response was lost, and the rows were not found in {table!r}. Check the table, and then write them again.")


def _to_parquet(rows: pa.Table) -> bytes:
    buffer = pa.BufferOutputStream()
    with open_parquet(buffer, rows.schema) as writer:
        writer.write_table(rows, ROW_GROUP_ROWS)
    return bytes(buffer.getvalue())
