"""Submits jobs and follows them."""

import contextlib
import secrets
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from ._errors import JobError, PipelineError, RequestError, warn
from ._http import Connection
from ._progress import Progress, StatusLine
from ._protocol import PROGRESS_PREFIX

Json = dict[str, Any]

POLL_SECONDS = 2
LOG_ENTRIES = 1_000


class Jobs:
    def __init__(self, connection: Connection, progress: bool | Callable[[Progress], None]) -> None:
        self.connection = connection
        self._progress = progress
        self._line = StatusLine()

    def submit(self, spec: Json) -> str:
        # With an id of its own, a repeated request starts no second job.
        job_id = f"{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}-{secrets.token_hex(6)}"
        try:
            with self._cancelling(job_id):
                self.connection.send("POST", "jobs", spec, id=job_id)
        except RequestError as error:
            if error.status != 409 or job_id not in str(error):
                raise
        return job_id

    def wait(self, job_id: str, observe: Callable[[Json], None] | None = None) -> Json:
        """Returns the output of a job. An interrupt cancels it."""
        with self._cancelling(job_id):
            while True:
                job = self.connection.get(f"jobs/{job_id}", waitSeconds=POLL_SECONDS)
                (observe or self._report_tasks)(job)
                if has_ended(job):
                    break
        if job["status"] != "Completed":
            error = job.get("error") or {"message": "It was cancelled."}
            message = f"Job {job_id} has not completed. {error['message']}\n{error.get('advice') or ''}"
            raise JobError(message.rstrip(), job_id, error.get("code"))
        warn(job["output"].get("warnings"))
        return dict(job["output"])

    def report(self, progress: Progress) -> None:
        if callable(self._progress):
            self._progress(progress)
        elif self._progress:
            self._line.show(progress)

    def echo(self, line: str, stream: str) -> None:
        self._line.clear()
        print(line, file=sys.stdout if stream == "stdout" else sys.stderr)

    def _report_tasks(self, job: Json) -> None:
        progress = job.get("progress") or {}
        if progress.get("tasksTotal"):
            self.report(Progress("query", progress["tasksDone"], progress["tasksTotal"], "tasks"))

    @contextlib.contextmanager
    def _cancelling(self, job_id: str) -> Iterator[None]:
        try:
            yield
        except KeyboardInterrupt as interrupt:
            try:
                self.connection.send_once("DELETE", f"jobs/{job_id}")
            except PipelineError as error:
                interrupt.add_note(f"Job {job_id} was not cancelled. {error}")
            raise
        finally:
            self._line.clear()


class LogFollower:
    """Reads a command job's log for the progress of its workers, and prints what the function prints."""

    def __init__(self, jobs: Jobs, stage: str, total: int, unit: str) -> None:
        self._jobs = jobs
        self._stage = stage
        self._total = total
        self._unit = unit
        self._done_by_task: dict[str, int] = {}
        self._seen: set[str] = set()
        self._started = time.monotonic()
        self._next_read = self._started + POLL_SECONDS

    def __call__(self, job: Json) -> None:
        now = time.monotonic()
        if now >= self._next_read or has_ended(job):
            # The log of a long job costs more to read.
            self._next_read = now + min(POLL_SECONDS + (now - self._started) / 20, 60)
            self._read(job)
        done = self._total if job["status"] == "Completed" else sum(self._done_by_task.values())
        self._jobs.report(Progress(self._stage, done, self._total, self._unit))

    def _read(self, job: Json) -> None:
        log = self._jobs.connection.get(f"jobs/{job['id']}/logs", top=LOG_ENTRIES)
        entries = [entry for entry in log["entries"] if entry["id"] not in self._seen]
        if log["truncated"] and len(entries) == len(log["entries"]):
            self._jobs.echo(f"Some output is left out. See: pipeline logs {job['id']}", "stderr")
        self._seen = {entry["id"] for entry in log["entries"]}
        for entry in entries:
            text, is_progress, done = (entry.get("message") or "").partition(PROGRESS_PREFIX)
            if is_progress and done.isdigit():
                self._done_by_task[entry["task"]] = int(done)
            # The exception of a failed job has the end of standard error.
            if text and (entry.get("stream") == "stdout" or (entry.get("stream") and job["status"] != "Failed")):
                self._jobs.echo(text, entry["stream"])


def has_ended(job: Json) -> bool:
    return job["status"] in ("Completed", "Failed", "Canceled")
