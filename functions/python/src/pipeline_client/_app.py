"""The package's entry points."""

import glob
import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, NoReturn, Unpack, overload

import pyarrow as pa

from ._changes import Changes, subscribe
from ._discovery import find_local_app
from ._entra import Credential, Tokens
from ._errors import warn
from ._frames import INDEX_WARNING, from_arrow, loses_index, to_arrow
from ._http import Connection
from ._jobs import Jobs
from ._mapping import MapJob, MapOptions, MapResult
from ._progress import Progress
from ._protocol import Batches, Dtypes, Frame, Groups, RowFormat
from ._tables import Mode, run_query, upload

if TYPE_CHECKING:
    import pandas
    import polars

Parameters = Mapping[str, object] | None


def connect(
    url: str | None = None,
    key: str | None = None,
    *,
    root: str | os.PathLike[str] | None = None,
    client_id: str | None = None,
    credential: Credential | None = None,
    progress: bool | Callable[[Progress], None] = True,
    dtypes: Dtypes = "exact",
) -> "App":
    """Connects to the app at `url`, in the folder `root`, at PIPELINE_URL, or in the nearest folder named .pipeline.

    The key defaults to PIPELINE_KEY, or that of the local app. `progress` turns the status line off, or replaces it with a callback.
    With `dtypes="duckdb"`, pandas gets decimals as floats and dates as datetime64, as it does from DuckDB.

    Without a key, it signs in to the Entra app registration `client_id` or PIPELINE_ENTRA_CLIENT_ID. The default `credential` is
    DefaultAzureCredential.
    """
    url = url or (None if root else os.environ.get("PIPELINE_URL"))
    wants_entra = bool(client_id or credential)
    client_id = client_id or os.environ.get("PIPELINE_ENTRA_CLIENT_ID") or "none"
    if wants_entra and (key or not url or client_id == "none"):
        raise ValueError("To sign in with Entra, pass the app's url and client_id, and no key.")
    key = None if wants_entra else key or os.environ.get("PIPELINE_KEY")
    tokens = Tokens(credential, client_id) if url and not key and client_id != "none" else None
    if not url:
        url, local_key = find_local_app(Path(root) if root else None)
        key = key or local_key
    connection = Connection(url, key, tokens)
    connection.check()
    return App(Jobs(connection, progress), dtypes)


class App:
    """A running Pipeline app. Get one from `connect`."""

    def __init__(self, jobs: Jobs, dtypes: Dtypes = "exact") -> None:
        self._jobs = jobs
        self._dtypes = dtypes

    def __repr__(self) -> str:
        return f"<Pipeline app at {self._jobs.connection.url}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError("an App has your key")

    @overload
    def sql(self, query: str, parameters: Parameters = None, *, frame: Literal["pandas"] = "pandas") -> "pandas.DataFrame": ...
    @overload
    def sql(self, query: str, parameters: Parameters = None, *, frame: Literal["polars"]) -> "polars.DataFrame": ...
    @overload
    def sql(self, query: str, parameters: Parameters = None, *, frame: Literal["arrow"]) -> pa.Table: ...
    def sql(self, query: str, parameters: Parameters = None, *, frame: Frame = "pandas") -> Any:
        """Runs a query or a statement, and returns all of its rows. The parameter `day` sets `$day`."""
        format_ = RowFormat(frame, self._dtypes)
        return from_arrow(run_query(self._jobs, query, parameters), format_)

    def write(self, rows: object, into: str, *, mode: Mode = "fail") -> int:
        """Writes a pandas or Polars frame, an Arrow table or a list of dicts to a table in one commit. Returns the number of rows."""
        if loses_index(rows):
            warn([INDEX_WARNING])
        return upload(self._jobs, to_arrow(rows), into, mode)

    def subscribe(self, view: str, cursor: str | None = None, *, match: str | Sequence[str] = ()) -> Iterator[Changes]:
        """Yields the rows of a live view and then its changes, without end. The `cursor` of a page resumes after that page.

        With `match`, such as "symbol=A", a row must have one of the given values of each column that is named.
        """
        return subscribe(self._jobs.connection, view, cursor or "", _as_list(match))

    def map_groups(
        self,
        query: str,
        by: str | Sequence[str],
        function: Callable[[Any], object],
        into: str,
        *,
        sort_by: str | Sequence[str] = (),
        frame: Frame = "pandas",
        parameters: Parameters = None,
        **options: Unpack[MapOptions],
    ) -> MapResult:
        """Calls a function with the rows of each group, and writes what it returns to a table, with the group's key."""
        groups = Groups(_as_list(by), RowFormat(frame, self._dtypes))
        if not groups.by:
            raise ValueError("by must name at least one column. Without groups, use map_batches.")
        distribute = {"by": groups.by, "sortBy": _as_list(sort_by)}
        return MapJob(self._jobs, function, into, options).over_query(groups, query, parameters, distribute)

    def map_batches(
        self,
        query: str,
        function: Callable[[Any], object],
        into: str,
        *,
        batch_size: int = 10_000,
        frame: Frame = "pandas",
        parameters: Parameters = None,
        **options: Unpack[MapOptions],
    ) -> MapResult:
        """Calls a function with at most `batch_size` rows at a time, in no particular order, and writes what it returns to a table."""
        if batch_size < 1:
            raise ValueError(f"batch_size must be at least 1, not {batch_size}.")
        batches = Batches(batch_size, RowFormat(frame, self._dtypes))
        return MapJob(self._jobs, function, into, options).over_query(batches, query, parameters, {})

    def map_files(
        self,
        files: str | os.PathLike[str] | Iterable[str | os.PathLike[str]],
        function: Callable[[Path], object],
        into: str,
        **options: Unpack[MapOptions],
    ) -> MapResult:
        """Calls a function with a copy of each local file of a glob or a list, and writes what it returns, with the column `file`."""
        if isinstance(files, str | os.PathLike):
            paths = [Path(path) for path in sorted(glob.glob(os.path.expanduser(files), recursive=True)) if not os.path.isdir(path)]
        else:
            paths = [Path(path) for path in files]
        if not paths:
            raise FileNotFoundError(f"No file matches {files!r}. For the files of a folder, write 'FOLDER/**'.")
        return MapJob(self._jobs, function, into, options).over_files(paths)


def _as_list(names: str | Sequence[str]) -> list[str]:
    return [names] if isinstance(names, str) else list(names)
