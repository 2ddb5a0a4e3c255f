"""Reads each CSV file of a folder with Python's csv module, and writes the rows beside the file as JSON.

The first argument is the folder, and the second the separator. "quoted" has the rows by the default rules, and "plain" the rows
without quoting.
"""

import csv
import json
import sys
from pathlib import Path


def read(path: Path, separator: str, has_quotes: bool) -> list[list[str]]:
    with path.open(newline="", encoding="utf-8") as file:
        return list(csv.reader(file, delimiter=separator, quoting=csv.QUOTE_MINIMAL if has_quotes else csv.QUOTE_NONE))


for source in Path(sys.argv[1]).glob("*.csv"):
    rows = {"quoted": read(source, sys.argv[2], has_quotes=True), "plain": read(source, sys.argv[2], has_quotes=False)}
    source.with_suffix(".json").write_text(json.dumps(rows), encoding="utf-8")
