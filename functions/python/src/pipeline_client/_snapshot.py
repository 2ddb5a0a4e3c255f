"""Sends the files of a command job. They are concatenated and cut into chunks, of which the app asks only for the new ones."""

import hashlib
import io
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ._errors import PipelineError
from ._jobs import Jobs
from ._progress import Progress

Contents = Mapping[str, Path | bytes]

CHUNK_BYTES = 8 << 20


def send_snapshot(jobs: Jobs, contents: Contents) -> str:
    """Returns the name for a spec. The files, and the jobs that use them, are private to the caller."""
    connection = jobs.connection
    connection.send("PUT", f"copies/{connection.get('command-files')['privateArea']}")
    files: list[dict[str, Any]] = []
    hashes = [hashlib.sha256(chunk).hexdigest() for chunk in _read_chunks(contents, files)]
    position = 0
    for file in files:
        first, file["offset"] = divmod(position, CHUNK_BYTES)
        position += file["length"]
        file["chunks"] = hashes[first : -(-position // CHUNK_BYTES)]
    receipt = connection.send("POST", "command-files", {"files": files}, private=1).json()

    missing = set(receipt["missing"])
    for index, (chunk, expected) in enumerate(zip(_read_chunks(contents, []), hashes, strict=False)):
        if expected not in missing:
            continue
        if hashlib.sha256(chunk).hexdigest() != expected:
            raise PipelineError("A file has changed while it was sent. Try again when it is complete.")
        jobs.report(Progress("upload", index * CHUNK_BYTES, position, "bytes"))
        connection.send("PUT", "command-files", chunk, private=1)
    return str(receipt["snapshot"])


def _read_chunks(contents: Contents, files: list[dict[str, Any]]) -> Iterator[bytes]:
    """Yields the chunks, and describes each file that it has read in `files`."""
    chunk = bytearray()
    for path, content in contents.items():
        checksum = hashlib.sha256()
        with io.BytesIO(content) if isinstance(content, bytes) else content.open("rb") as source:
            while part := source.read(CHUNK_BYTES - len(chunk)):
                checksum.update(part)
                chunk += part
                if len(chunk) == CHUNK_BYTES:
                    yield bytes(chunk)
                    chunk.clear()
            length = source.tell()
        files.append({"path": path, "length": length, "checksum": checksum.hexdigest(), "modified": "2000-01-01T00:00:00Z", "mode": 0o644})
    if chunk:
        yield bytes(chunk)
