"""Runs an app for the tests of the Python package. PythonPackageTests names its program in PIPELINE_TEST_PROGRAM."""

import os
import secrets
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from pipeline_client import App, connect
from pipeline_client._discovery import find_local_app
from pipeline_client._http import Connection


class Server:
    def __init__(self, folder: Path, **settings: str) -> None:
        self.root = folder / ".pipeline"
        self._settings = {"Pipeline__EventHubs__Port": "0", "Pipeline__EventHubs__KafkaPort": "0", **settings}
        self._port = "0"
        self.start()

    def start(self) -> None:
        command = ["dotnet", os.environ["PIPELINE_TEST_PROGRAM"], "serve", "--root", str(self.root), "--port", self._port]
        self._process = subprocess.Popen(command, env=os.environ | self._settings, stdout=subprocess.PIPE, text=True)
        assert self._process.stdout
        assert any(line.startswith("Serving ") for line in self._process.stdout)
        self.api = Connection(*find_local_app(self.root))
        self._port = self.api.url.rpartition(":")[2]

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def add_user(self, name: str, role: str) -> App:
        return connect(self.api.url, self.api.send("POST", f"users/{name}", {"role": role}).json()["key"])


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "long: runs only in the long tier")
    config.addinivalue_line("markers", "cluster: also runs on a cluster, which PIPELINE_URL names")
    config.addinivalue_line("filterwarnings", "error::pipeline_client.PipelineWarning")


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    started = Server(tmp_path_factory.mktemp("app"), PipelineCommandRole="submitter", PipelineRegion="westeurope")
    yield started
    started.kill()


@pytest.fixture(scope="session")
def app(request: pytest.FixtureRequest) -> App:
    return connect() if "PIPELINE_URL" in os.environ else connect(root=request.getfixturevalue("server").root)


@pytest.fixture
def table() -> str:
    return f"t_{secrets.token_hex(4)}"
