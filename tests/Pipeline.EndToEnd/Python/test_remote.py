"""What an app on other machines needs: tokens, chunked bodies, and a check of its interpreter."""

import json
import os
import sys
import threading
import time
from collections.abc import Iterator
from decimal import Decimal
from email.message import Message
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from unittest import mock

import pytest
from conftest import Server

from pipeline_client import App, PipelineError, RequestError, connect
from pipeline_client._changes import subscribe
from pipeline_client._http import VERSION

Recorder = tuple[str, list[Message]]


@pytest.fixture
def recorder() -> Iterator[Recorder]:
    seen: list[Message] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            seen.append(self.headers)
            while "Transfer-Encoding" in self.headers and len(self.rfile.read(int(self.rfile.readline(), 16) + 2)) > 2:
                pass
            self.send_response(200)
            # The path before /api stands for the version of the app.
            if (version := self.path.partition("/api/")[0].strip("/") or "99.0") != "none":
                self.send_header("Pipeline-Version", version)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{listener.server_port}", seen
        listener.shutdown()


def test_token_replaces_the_key_and_is_renewed_before_it_expires(recorder: Recorder, monkeypatch: pytest.MonkeyPatch) -> None:
    url, seen = recorder
    monkeypatch.setenv("PIPELINE_KEY", "of another app")
    credential = mock.Mock()
    credential.get_token.side_effect = [("first", time.time() + 60), ("second", time.time() + 3600)]
    connection = connect(url, client_id="app", credential=credential)._jobs.connection
    for _ in range(2):
        connection.send("GET", "me")

    assert [headers["Authorization"] for headers in seen] == ["Bearer first", "Bearer second", "Bearer second"]
    assert not any("x-functions-key" in headers for headers in seen)
    credential.get_token.assert_called_with("app/.default")
    with pytest.raises(RequestError, match="az login"):
        connect(url, client_id="app", credential=credential)


@pytest.mark.parametrize("version", ["none", "1.6", "0.12"])
def test_older_app_is_rejected_before_any_change(recorder: Recorder, version: str) -> None:
    url, seen = recorder

    with pytest.raises(PipelineError, match=r"older than this client .* Upgrade the app"):
        connect(f"{url}/{version}", "key")
    assert len(seen) == 1


def test_client_has_the_version_of_the_app(server: Server) -> None:
    assert server.api.send("GET", "me").version == ".".join(map(str, VERSION))


def test_large_body_declares_no_length_and_arrives_whole(recorder: Recorder, app: App, table: str) -> None:
    url, seen = recorder
    content = os.urandom(2 << 20)
    connect(url, "key")._jobs.connection.send_once("GET", "me", content)
    app.write([{"content": content}], table)

    assert "Content-Length" not in seen[-1]
    assert app.sql(f"from {table}").content[0] == content


def test_function_that_the_app_cannot_load_is_rejected_before_its_query(app: App, server: Server, table: str, tmp_path: Path) -> None:
    def unloadable(rows: object) -> object:
        return rows

    python = tmp_path / "python"
    python.touch(0o755)
    python.write_text(f'#!/bin/sh\nexec "{sys.executable}" -S "$@"\n')
    with pytest.raises(PipelineError, match=r"No module named .* -m pip install cloudpickle pandas pyarrow") as raised:
        app.map_batches("select 1 as n", unloadable, table, python=str(python))
    assert f"in {sys.executable} on " in str(raised.value)
    assert "Traceback" not in str(raised.value)
    assert "unloadable-input" not in [job["name"] for job in server.api.get("jobs")["jobs"]]

    python.write_text(python.read_text().replace(" -S", ""))
    assert app.map_batches("select 1 as n", unloadable, table, python=str(python)).rows == 1


def test_subscriber_waits_as_long_as_it_is_told() -> None:
    pages: list[dict[str, object]] = [{"cursor": "1", "retryAfterSeconds": 7.5}, {"cursor": "1"}, {"cursor": "2"}]
    rest = {"reset": False, "columns": [], "deleted": [], "inserted": [], "isConsistent": True}
    connection = mock.Mock(**{"send.side_effect": [mock.Mock(body=json.dumps(page | rest)) for page in pages]})

    with mock.patch("time.sleep") as sleep, mock.patch("time.monotonic", return_value=100):
        changes = subscribe(connection, "v", "", [])
        assert [next(changes).cursor, next(changes).cursor] == ["1", "2"]

    assert [call.args[0] for call in sleep.call_args_list] == [7.5, 0]
    assert [call.kwargs["wait"] for call in connection.send.call_args_list] == [[], ["0"], []]


@pytest.mark.long
def test_subscriber_resumes_at_its_cursor(app: App, server: Server, table: str) -> None:
    def post(amount: str) -> None:
        server.api.send("POST", f"hubs/{table}/events", {"amount": amount})
        app.sql("flush")

    server.api.send("PUT", f"hubs/{table}", {})
    app.sql(f"create source {table}_in (amount decimal(20,2)) with (hub = '{table}')")
    app.sql(f"create materialized view {table} as select sum(amount) as total from {table}_in")
    post("123456789012345678.10")
    first = next(app.subscribe(table))
    post("0.01")

    change = next(app.subscribe(table, first.cursor))

    assert (first.reset, change.reset) == (True, False)
    assert change.deleted == first.inserted == [{"total": Decimal("123456789012345678.10")}]
    assert change.inserted == [{"total": Decimal("123456789012345678.11")}]
