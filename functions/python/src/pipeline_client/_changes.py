"""Subscribes to a live view."""

import json
import time
from collections.abc import Iterator
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from ._http import Connection

Row = dict[str, Any]


@dataclass(frozen=True)
class Changes:
    """A page of a view's changes. With `reset`, drop all earlier rows. Then remove the `deleted` rows, and add the `inserted` ones.

    The result is a version of the view if `is_consistent`. Values are those of JSON, so times are strings; decimals are Decimal.
    """

    reset: bool
    deleted: list[Row]
    inserted: list[Row]
    is_consistent: bool
    cursor: str


def subscribe(connection: Connection, view: str, cursor: str, matches: list[str]) -> Iterator[Changes]:
    wait: list[str] = []
    while True:
        body = connection.send("GET", f"datasets/{view}/changes", cursor=cursor, match=matches, wait=wait).body
        page, exact = json.loads(body), json.loads(body, parse_float=str)
        wait = [] if page.get("retryAfterSeconds") is None else ["0"]
        next_request = time.monotonic() + (page.get("retryAfterSeconds") or 0)
        if page["reset"] or page["cursor"] != cursor:
            cursor = page["cursor"]
            yield Changes(page["reset"], _rows(page, exact, "deleted"), _rows(page, exact, "inserted"), page["isConsistent"], cursor)
        time.sleep(max(0.0, next_request - time.monotonic()))


def _rows(page: Any, exact: Any, kind: str) -> list[Row]:
    return [
        {column["name"]: _value(column["type"], value, text) for column, value, text in zip(page["columns"], row, texts, strict=True)}
        for row, texts in zip(page[kind], exact[kind], strict=True)
    ]


def _value(sql_type: str, value: Any, text: Any) -> Any:
    return Decimal(text) if sql_type.startswith("DECIMAL") and isinstance(text, str) else value
