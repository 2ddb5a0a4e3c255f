"""Finds the app that `pipeline serve` runs on this machine."""

import json
import os
import sys
from pathlib import Path

from ._errors import PipelineError

APP_FOLDER = ".pipeline"


def find_local_app(root: Path | None) -> tuple[str, str]:
    """Returns the URL and the key of the app in a folder: by default, the nearest .pipeline at or above the current one."""
    if root is None:
        candidates = [folder / APP_FOLDER for folder in (Path.cwd(), *Path.cwd().parents)]
        root = next((folder for folder in candidates if _is_own(folder)), candidates[0])
    url = _read(root / "app.json").get("url") if _is_locked(root / "app.lock") else None
    if not url:
        raise PipelineError(f"No app is running on {root}. Start one with 'pipeline serve', or pass the url and key of another.")
    return url, _read(root / "keys.json").get("function", "")


def _is_own(folder: Path) -> bool:
    """In a shared parent folder, another user's app would get the caller's data."""
    return folder.is_dir() and (sys.platform == "win32" or folder.stat().st_uid == os.getuid())


def _read(file: Path) -> dict[str, str]:
    try:
        return dict(json.loads(file.read_bytes()))
    except FileNotFoundError:
        return {}


def _is_locked(file: Path) -> bool:
    """A killed app leaves its address behind, and another program may listen there by now. Only a running app holds the lock."""
    try:
        with file.open("rb") as lock:
            if sys.platform != "win32":
                import fcntl

                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        return True
    except FileNotFoundError:
        pass
    return False
