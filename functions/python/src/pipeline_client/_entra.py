"""Signs in with Microsoft Entra ID."""

import importlib
import time
from typing import Protocol, cast

from ._errors import PipelineError, RequestError

RENEW_BEFORE_SECONDS = 300


class Credential(Protocol):
    """A credential of azure-identity, or anything else that returns a token and its expiry in Unix seconds."""

    def get_token(self, scope: str, /) -> tuple[str, int]: ...


class Tokens:
    """Caches a token until shortly before it expires. The Azure CLI takes a second for each."""

    def __init__(self, credential: Credential | None, client_id: str) -> None:
        self._credential = credential or _default_credential()
        self._scope = f"{client_id}/.default"
        self._token, self._expires_on = "", 0

    def get(self) -> str:
        if self._expires_on < time.time() + RENEW_BEFORE_SECONDS:
            try:
                self._token, self._expires_on = self._credential.get_token(self._scope)
            except Exception as error:
                raise RequestError(f"You are not signed in to Microsoft Entra. Run 'az login', or pass a key.\n{error}", 401) from error
        return self._token


def _default_credential() -> Credential:
    try:
        return cast(Credential, importlib.import_module("azure.identity").DefaultAzureCredential())
    except ImportError:
        raise PipelineError("Signing in with Microsoft Entra needs the package azure-identity. Install it, or pass a key.") from None
