"""Requests to the HTTP API."""

import http.client
import json
import re
import time
import urllib.parse
import urllib.request
from dataclasses import dataclass
from typing import Any

from ._entra import Tokens
from ._errors import PipelineError, RequestError, warn

VERSION = (1, 7)
TIMEOUT_SECONDS = 300
RETRY_SECONDS = 120
MAX_BACKOFF_SECONDS = 5
TRANSIENT_STATUSES = (429, 502, 503, 504)
# The Functions host buffers a body that declares its length, at four times that size. It streams a chunked one.
MAX_DECLARED_BYTES = 1 << 20


@dataclass(frozen=True)
class Response:
    status: int
    body: bytes
    location: str
    version: str

    def json(self) -> Any:
        return json.loads(self.body)


class Connection:
    """Sends requests with a key or a token. It follows no redirect, which would pass those on."""

    def __init__(self, url: str, key: str | None, tokens: Tokens | None = None) -> None:
        parts = urllib.parse.urlsplit(url)
        if parts.scheme not in ("http", "https"):
            raise ValueError(f"The app's URL must start with http:// or https://, but is {url!r}.")
        self.url = url.rstrip("/")
        self.is_local = parts.hostname in ("localhost", "127.0.0.1", "::1")
        if tokens and parts.scheme != "https" and not self.is_local:
            raise ValueError(f"An Entra token is sent only over https://, but the app's URL is {url!r}.")
        self._tokens = tokens
        self._headers = {"x-functions-key": key.strip()} if key else {}
        self._opener = urllib.request.OpenerDirector()
        self._opener.add_handler(urllib.request.ProxyHandler({} if self.is_local else None))
        self._opener.add_handler(urllib.request.HTTPHandler())
        self._opener.add_handler(urllib.request.HTTPSHandler())

    def check(self) -> None:
        """Checks the credentials, and rejects an app that is older than this client: it would ignore options that it does not know."""
        version = self.send_once("GET", "me").version
        if tuple(map(int, re.findall("[0-9]+", version))) < VERSION:
            own = ".".join(map(str, VERSION))
            advice = "Upgrade the app, or use a client of its version."
            raise PipelineError(f"The app at {self.url} is older than this client ({own}). {advice}")

    def get(self, path: str, **query: object) -> Any:
        return self.send("GET", path, **query).json()

    def send(self, method: str, path: str, body: object = None, /, **query: object) -> Response:
        """Sends a request that may be repeated. Its retries outlast a restart of the app."""
        deadline = time.monotonic() + RETRY_SECONDS
        backoff = 0.1
        while True:
            try:
                return self.send_once(method, path, body, **query)
            except PipelineError as error:
                is_permanent = isinstance(error, RequestError) and error.status not in TRANSIENT_STATUSES
                if is_permanent or time.monotonic() > deadline:
                    raise
            time.sleep(backoff)
            backoff = min(2 * backoff, MAX_BACKOFF_SECONDS)

    def send_once(self, method: str, path: str, body: object = None, /, **query: object) -> Response:
        """Sends bytes as they are, and any other body as JSON."""
        url = f"{self.url}/api/{urllib.parse.quote(path)}?{urllib.parse.urlencode(query, doseq=True)}"
        headers = {**self._headers, "Content-Type": "application/octet-stream", "Prefer": "respond-async"}
        # Without this header, the app audits the rows as a download.
        if query.get("format") == "arrow":
            headers["Accept"] = "application/vnd.apache.arrow.file"
        if self._tokens:
            headers["Authorization"] = f"Bearer {self._tokens.get()}"
        if not isinstance(body, bytes | None):
            body = json.dumps(body, default=_to_json, allow_nan=False).encode()
            headers["Content-Type"] = "application/json"
        if body is not None and len(body) > MAX_DECLARED_BYTES:
            headers["Transfer-Encoding"] = "chunked"
        try:
            with self._opener.open(urllib.request.Request(url, body, headers, method=method), timeout=TIMEOUT_SECONDS) as received:
                location, version = received.headers.get("Location", ""), received.headers.get("Pipeline-Version", "")
                response = Response(received.status, received.read(), location, version)
                warn(map(urllib.parse.unquote, received.headers.get_all("Pipeline-Warning", ())))
        except (OSError, http.client.HTTPException) as error:
            raise PipelineError(f"Cannot reach the app at {self.url}: {error}") from None
        if response.status >= 300:
            raise _rejection(response)
        return response

    def complete(self, response: Response) -> Response:
        """Waits for a request that the app continues in the background."""
        _, is_operation, operation = response.location.partition("/api/operations/")
        while is_operation and response.status == 202:
            response = self.send("GET", f"operations/{operation}")
        return response


def _to_json(value: Any) -> object:
    """Converts dates, times, and NumPy's numbers and arrays."""
    for method in ("isoformat", "tolist"):
        if hasattr(value, method):
            return getattr(value, method)()
    raise TypeError(f"A {type(value).__name__} cannot be sent. Pass it as a string, and cast that in the query.")


def _rejection(response: Response) -> RequestError:
    try:
        problem = response.json()
        details = [error["detail"] for error in problem.get("errors") or ()] or [problem["detail"]]
        return RequestError("\n".join(details), response.status, problem.get("code"))
    except (ValueError, KeyError, AttributeError):
        advice = "Pass a valid key or client_id, or set PIPELINE_KEY." if response.status == 401 else "Check the app's URL."
        return RequestError(f"The response has the status {response.status}. {advice}", response.status)
