"""What travels with a function, and what happens when it, its task or the app fails."""

import contextlib
import hashlib
import os
import random
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from conftest import Server

from pipeline_client import App, FunctionError, JobError, PipelineError, PipelineWarning, Progress, RequestError, connect
from pipeline_client._http import Connection, Response
from pipeline_client._jobs import Jobs

NOTEBOOK = """
import pipeline_client, model
def fit(group):
    from helpers.scale import factor
    print("fitting", group.zone[0])
    return {"slope": model.invert(factor() - 3)}
try:
    pipeline_client.connect().map_groups("select 'Soho' as zone", by="zone", function=fit, into="slopes")
except pipeline_client.FunctionError as error:
    print(error)
"""


def wait_for(file: Path) -> None:
    deadline = time.monotonic() + 300
    while not file.exists():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_a_script_finds_its_app_sends_its_modules_and_gets_its_traceback(server: Server) -> None:
    folder = server.root.parent / "notebooks"
    (folder / "helpers").mkdir(parents=True)
    files = {
        "notebook.py": NOTEBOOK,
        "model.py": "def invert(x):\n    import constants\n    return constants.ONE / x\n",
        "constants.py": "ONE = 1\n",
        "helpers/__init__.py": "",
        "helpers/factor.txt": "3",
        "helpers/scale.py": "import pathlib\ndef factor():\n    return int(pathlib.Path(__file__).with_name('factor.txt').read_text())\n",
    }
    for name, text in files.items():
        (folder / name).write_text(text)

    output = subprocess.check_output([sys.executable, "notebook.py"], cwd=folder, text=True)

    assert output.startswith("fitting Soho\nTraceback")
    assert 'return {"slope": model.invert(factor() - 3)}' in output
    assert "_worker.py" not in output
    assert output.endswith("ZeroDivisionError: division by zero\nThe function failed for the group zone='Soho'.\n")


@pytest.mark.long
@pytest.mark.parametrize(
    ("results", "options", "message"),
    [
        ([{"a": 1}, {"b": 1}], {}, r"\['i', 'b'\], but \['i', 'a'\] are expected.\n.*group i=1"),
        ([{"a": 1}, {"a": "1"}], {}, "'a' is string, but int64 is expected"),
        ([{"a": 2**53 + 1}, {"a": 0.5}], {}, "'a' is int64, but double is expected"),
        ([{"a": 0.5}, None], {"schema": {"a": "int32"}}, r"'a' is double, but int32 is expected.*\n.*group i=0"),
    ],
)
def test_a_wrong_result_fails_its_call(app: App, table: str, results: list[object], options: Any, message: str) -> None:
    with pytest.raises(FunctionError, match=message):
        app.map_groups("from range(2) r(i)", "i", lambda group: results[group.i[0]], table, tasks=1, **options)
    with pytest.raises(RequestError):
        app.sql(f"from {table}")


def test_a_script_is_rejected_before_it_runs(app: App, table: str) -> None:
    with pytest.raises(RequestError, match="not a script"):
        app.map_batches("select 1; select 2", lambda rows: rows, table)


@pytest.mark.long
def test_tasks_that_disagree_fail_before_the_rest_run_and_after_a_restart(server: Server, app: App, table: str) -> None:
    with pytest.raises(JobError, match=r"1 of 6 tasks failed, and 1 completed\. Its rows have the columns") as failure:
        app.map_batches("from range(1000)", lambda _: {f"c{os.getpid()}": 1}, table, tasks=6, parallel=1)

    jobs, failed = Jobs(server.api, progress=False), failure.value.job_id
    with pytest.raises(JobError, match=r"1 of 6 tasks failed, and 1 completed\. Its rows have the columns"):
        jobs.wait(jobs.submit({**server.api.get(f"jobs/{failed}/spec"), "from": failed}))


@pytest.mark.long
def test_a_variable_that_the_function_would_lack_is_named(app: App, table: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def read(_: object) -> object:
        def seed() -> str:
            return os.getenv("SEED", "default")

        return {"seed": seed(), "rate": os.environ["RATE"]}

    for name in ("SEED", "RATE", "UNUSED"):
        monkeypatch.setenv(name, "7")
    with pytest.warns(PipelineWarning, match="Pass SEED in the option env"):
        app.map_batches("select 1", read, table, env={"RATE": "2"})
    assert app.sql(f"from {table}").to_numpy().tolist() == [["default", "2"]]


@pytest.mark.long
@pytest.mark.parametrize("leave", [sys.exit, os._exit])
def test_an_exit_is_no_success(app: App, table: str, leave: Any) -> None:
    with pytest.raises(JobError, match=r"SystemExit|function-finished"):
        app.map_groups("from range(50) r(i)", "i", lambda group: leave(0) if group.i[0] == 7 else group, table)


@pytest.mark.cluster
@pytest.mark.long
def test_files_arrive_whole_and_share_processes(app: App, table: str, tmp_path: Path) -> None:
    sizes = {"empty": 0, "large": 9 << 20, "a b/é [1] {task}.dat": 5, ".hidden": 1, **{f"{i}/same": i for i in range(20)}}
    files = {tmp_path / name: random.Random(size).randbytes(size) for name, size in sizes.items()}
    for file, content in files.items():
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(content)

    def describe(path: Path) -> object:
        return {"name": path.name, "hash": hashlib.sha256(path.read_bytes()).digest(), "process": os.getpid()}

    app.map_files(files, describe, table, tasks=2)

    rows = app.sql(f"from {table}")
    assert dict(zip(rows.file, rows.hash, strict=True)) == {file.as_posix(): hashlib.sha256(data).digest() for file, data in files.items()}
    assert rows.name.tolist() == [Path(file).name for file in rows.file]
    assert rows.process.nunique() == 2
    assert app.map_files(tmp_path / "**" / "same", lambda path: {"name": path.name}, table, mode="replace").rows == 20


@pytest.mark.long
def test_the_output_is_one_commit_after_a_retry_and_a_kill(server: Server, app: App, table: str, tmp_path: Path) -> None:
    crashed, running, restarted = tmp_path / "crashed", tmp_path / "running", tmp_path / "restarted"

    def copy(group: Any) -> Any:
        if group.k[0] == 9 and not crashed.exists():
            crashed.touch()
            os._exit(9)
        if group.k[0] == 9:
            running.touch()
            wait_for(restarted)
        return group

    with ThreadPoolExecutor() as threads:
        job = threads.submit(app.map_groups, "select i % 20 as k, i from range(999) r(i)", "k", copy, table, tasks=4, retries=1)
        job.add_done_callback(lambda _: running.touch())
        wait_for(running)
        assert not job.done(), job.result()
        server.kill()
        with pytest.raises(PipelineError, match="No app is running"):
            connect(root=server.root)
        restarted.touch()
        server.start()
        assert job.result().rows == 999

    assert app.sql(f"select i from {table} order by i").i.tolist() == list(range(999))
    assert server.api.get(f"datasets/{table}")["version"] == 0
    query_id = server.api.get(f"jobs/{job.result().job_id}/spec")["each"]["result"]
    with pytest.raises(RequestError, match="was temporary"):
        server.api.get(f"jobs/{query_id}/result")
    assert not list((server.root / "store" / "results" / query_id).rglob("*.parquet"))


@pytest.mark.cluster
def test_one_of_several_writes_creates_a_table(app: App, table: str, monkeypatch: pytest.MonkeyPatch) -> None:
    send, uploaded = Connection.send, threading.Barrier(3, timeout=300)

    def complete_together(connection: Connection, method: str, path: str, *body: object, **query: object) -> Response:
        if path.endswith("/complete"):
            uploaded.wait()
        return send(connection, method, path, *body, **query)

    monkeypatch.setattr(Connection, "send", complete_together)
    with ThreadPoolExecutor(3) as threads:
        writes = [threads.submit(app.write, [{"n": n}], table) for n in range(3)]

    errors = [write.exception() for write in writes]
    assert [error.status for error in errors if isinstance(error, RequestError)] == [409, 409]
    assert app.sql(f"from {table}").n.tolist() == [errors.index(None)]


@pytest.mark.parametrize("partitioning", ["", "partitioned by (k)"])
def test_a_lost_response_hides_no_rejection(app: App, table: str, partitioning: str, monkeypatch: pytest.MonkeyPatch) -> None:
    send = Connection.send

    def send_twice(connection: Connection, method: str, path: str, *body: object, **query: object) -> Response:
        with contextlib.suppress(RequestError):
            send(connection, method, path, *body, **query)
        return send(connection, method, path, *body, **query)

    app.sql(f"create table {table} (k integer, n bigint) {partitioning}")
    monkeypatch.setattr(Connection, "send", send_twice)

    assert app.write([{"k": 1, "n": 7}], table) == 1
    with pytest.raises(PipelineError, match="response was lost"):
        app.write([{"k": 1, "n": [8]}], table, mode="append")
    assert app.sql(f"from {table}").n.tolist() == [7]


@pytest.mark.long
def test_requests_and_tasks_do_not_grow_with_the_groups(server: Server, app: App, table: str) -> None:
    with mock.patch.object(Connection, "send_once", autospec=True, side_effect=Connection.send_once) as send:
        result = app.map_groups("from range(5000) r(i)", "i", lambda rows: rows, table, frame="arrow", tasks=2)

    polls = [call for call in send.call_args_list if "waitSeconds" in call.kwargs or call.args[2].endswith("/logs")]
    assert send.call_count - len(polls) <= 7
    assert server.api.get(f"jobs/{result.job_id}")["output"]["statistics"]["tasks"] == 2


@pytest.mark.long
def test_progress_counts_rows_and_an_interrupt_cancels(server: Server, table: str) -> None:
    def interrupt(progress: Progress) -> None:
        if progress.unit == "rows" and 0 < progress.done < progress.total == 9999:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        connect(root=server.root, progress=interrupt).map_batches("from range(9999)", lambda _: time.sleep(0.1), table, batch_size=1)
    job = server.api.get("jobs")["jobs"][0]
    while job["status"] == "Running":
        job = server.api.get(f"jobs/{job['id']}", waitSeconds=30)
    assert job["status"] == "Canceled"


@pytest.mark.long
def test_the_output_inherits_grants_and_residency(server: Server, table: str) -> None:
    anna, ben = server.add_user("anna", "submitter"), server.add_user("ben", "submitter")
    anna.sql(f"create table {table}_in as select 1 as k")
    server.api.send("PUT", f"datasets/{table}_in/policy", {"regions": ["westeurope"]})
    anna.map_groups(f"from {table}_in", "k", lambda rows: rows, table)
    assert server.api.get(f"datasets/{table}/policy")["regions"] == ["westeurope"]
    assert [node["inputs"] for node in server.api.get("lineage")["nodes"] if node["name"] == table] == [[f"datasets/{table}_in"]]
    assert len(ben.sql(f"from {table}")) == 1

    with pytest.warns(UserWarning, match="ben|only its owner"):
        anna.sql(f"grant select on {table}_in to anna")

    assert anna.map_groups(f"from {table}_in", "k", lambda rows: rows, table, mode="append").rows == 1
    with pytest.raises(RequestError, match=f"{table}_in"):
        ben.sql(f"from {table}")
    with pytest.raises(RequestError, match=f"{table}_in"):
        ben.map_groups(f"from {table}_in", "k", lambda rows: rows, f"{table}_copy")


@pytest.mark.long
def test_an_app_that_allows_no_programs_runs_no_job(tmp_path: Path) -> None:
    server = Server(tmp_path)
    try:
        with pytest.raises(RequestError, match="PipelineCommandRole"):
            connect(root=server.root).map_batches("select 1", lambda rows: rows, "t")
        assert server.api.get("jobs")["jobs"] == []
    finally:
        server.kill()


def test_a_plain_program_may_write_empty_frames_and_columns_of_none(server: Server, app: App, table: str) -> None:
    script = """
import pandas as pd
frames = [pd.DataFrame(dict(note=["late"])), pd.DataFrame(dict(note=[None])), pd.DataFrame(columns=["note"]), pd.DataFrame()]
for number, frame in enumerate(frames):
    frame.to_parquet(str(number) + ".parquet")
"""
    jobs = Jobs(server.api, progress=False)
    output = {"files": "*.parquet", "dataset": table}
    jobs.wait(jobs.submit({"kind": "command", "name": "frames", "command": [sys.executable, "-c", script], "output": output}))
    assert app.sql(f"from {table} order by note", frame="arrow").to_pydict() == {"note": ["late", None]}


@pytest.mark.long
def test_the_example_of_the_manual_prints_what_it_shows(server: Server) -> None:
    page = (Path(__file__).parents[3] / "functions" / "docs" / "guides" / "python.md").read_text("utf-8")
    code, shown = (page.split(f"```{language}\n")[1].split("```")[0] for language in ("python", "text"))
    assert subprocess.check_output([sys.executable, "-c", code], cwd=server.root.parent, text=True) == shown
