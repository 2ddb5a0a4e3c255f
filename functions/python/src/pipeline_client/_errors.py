"""The package's errors and warnings."""

import warnings
from collections.abc import Iterable


class PipelineError(Exception):
    """The app cannot be reached, or has not done what was asked."""


class RequestError(PipelineError):
    """The app has rejected a request. `code` is one of the API's error codes, such as "unknown-table"."""

    def __init__(self, message: str, status: int, code: str | None = None) -> None:
        super().__init__(message)
        self.status = status
        self.code = code


class JobError(PipelineError):
    """A job has failed or was cancelled. `code` is one of the API's error codes, if one applies."""

    def __init__(self, message: str, job_id: str, code: str | None = None) -> None:
        super().__init__(message)
        self.job_id = job_id
        self.code = code


class FunctionError(JobError):
    """Your function has raised an exception, or returned the wrong columns. The message has its input and its traceback."""


class PipelineWarning(UserWarning):
    """Something was guessed, skipped or converted."""


def warn(messages: Iterable[str] | None) -> None:
    for message in messages or ():
        warnings.warn(message, PipelineWarning, stacklevel=3)
