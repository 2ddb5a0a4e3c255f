"""A client of Pipeline: SQL to data frames, data frames to tables, and your function over groups, batches or files."""

from ._app import App, connect
from ._changes import Changes
from ._errors import FunctionError, JobError, PipelineError, PipelineWarning, RequestError
from ._mapping import MapOptions, MapResult
from ._progress import Progress

__all__ = [
    "App",
    "Changes",
    "FunctionError",
    "JobError",
    "MapOptions",
    "MapResult",
    "PipelineError",
    "PipelineWarning",
    "Progress",
    "RequestError",
    "connect",
]
