"""Writes the tables and queries of TPC-H or TPC-DS as a folder for the benchmarks suite and flex. Needs DuckDB's generators."""

import argparse
import re
from pathlib import Path

import duckdb

PARTS_PER_SCALE = 2
FIXED_TABLES = {"nation", "region"}


def tables_of(connection: duckdb.DuckDBPyConnection) -> set[str]:
    return {name for (name,) in connection.execute("show tables").fetchall()}


def write_tables(connection: duckdb.DuckDBPyConnection, tables: set[str], folder: Path, part: int) -> None:
    for table in tables:
        (folder / table).mkdir(parents=True, exist_ok=True)
        connection.table(table).write_parquet(str(folder / table / f"{part}.parquet"))


def write_tpch(scale: int, folder: Path) -> None:
    # In parts, so that a large scale factor fits in memory.
    parts = PARTS_PER_SCALE * scale
    for part in range(parts):
        with duckdb.connect() as connection:
            connection.execute(f"call dbgen(sf = {scale}, children = {parts}, step = {part})")
            write_tables(connection, tables_of(connection) - FIXED_TABLES, folder, part)
    with duckdb.connect() as connection:
        connection.execute("call dbgen(sf = 0.01)")
        write_tables(connection, FIXED_TABLES, folder, 0)


def write_tpcds(scale: int, folder: Path) -> None:
    with duckdb.connect() as connection:
        connection.execute(f"call dsdgen(sf = {scale})")
        write_tables(connection, tables_of(connection), folder, 0)


def write_queries(suite: str, folder: Path) -> None:
    folder.mkdir()
    with duckdb.connect() as connection:
        for number, query in connection.execute(f"select query_nr, query from {suite}_queries()").fetchall():
            # TPC-DS's query 90 has the alias AT, which later versions of DuckDB reserve.
            (folder / f"{number:02}.sql").write_text(re.sub(r"\) AT,", ') "at",', query), encoding="utf-8")


def main() -> None:
    writers = {"tpch": write_tpch, "tpcds": write_tpcds}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", choices=writers)
    parser.add_argument("scale", type=int, help="the scale factor: about the gigabytes of the tables as text")
    parser.add_argument("folder", type=Path, help="a folder that does not exist yet")
    arguments = parser.parse_args()
    if arguments.scale < 1:
        parser.error("the scale factor must be at least 1")
    if arguments.folder.exists():
        parser.error(f"{arguments.folder} exists; name a new folder")
    writers[arguments.suite](arguments.scale, arguments.folder)
    write_queries(arguments.suite, arguments.folder / "queries")


if __name__ == "__main__":
    main()
