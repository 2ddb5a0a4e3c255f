"""Packs a function with the local modules that it imports."""

import dis
import importlib.util
import io
import linecache
import os
import pickle
import sys
from collections.abc import Iterator
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any

import cloudpickle

from ._errors import warn
from ._mistakes import check_signature, find_random_generators

MAX_DATA_FILE_BYTES = 16 << 20


class PackedFunction:
    def __init__(self, function: object) -> None:
        if not callable(function):
            raise TypeError(f"function must be callable, but is a {type(function).__name__}.")
        check_signature(function)
        buffer = io.BytesIO()
        pickler = _Pickler(buffer)
        try:
            pickler.dump(function)
        except (TypeError, pickle.PicklingError) as error:
            raise TypeError(f"The function uses an object that cannot be sent ({error}). Create that inside the function.") from None
        warn(
            f"Each task gets a copy of {name!r}, and so draws the same numbers. Create the generator in the function."
            for name in sorted(pickler.generators)
        )
        self.pickle = buffer.getvalue()
        self.sources = pickler.sources
        self.modules: dict[str, Path] = {}
        codes = list(pickler.codes)
        for path, file, compiled in _find_local_modules(pickler.imports):
            self.modules[path] = file
            codes.extend(compiled)
        self.variables = _find_variables(codes)


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    """Notes the modules that a pickle refers to, and those that its code imports when it runs."""

    def __init__(self, file: io.BytesIO) -> None:
        super().__init__(file)
        self.imports: set[str] = set()
        self.generators: set[str] = set()
        self.codes: list[CodeType] = []
        self.sources: dict[str, list[str]] = {}

    def reducer_override(self, value: object) -> Any:
        reduced = super().reducer_override(value)
        if isinstance(value, ModuleType):
            self.imports.add(value.__name__)
        elif isinstance(value, CodeType):
            self.imports.update(_imports_of(value))
            self.codes.append(value)
            self.sources[value.co_filename] = linecache.getlines(value.co_filename)
        elif reduced is NotImplemented or not isinstance(value, type | FunctionType):
            self.imports.add(str(getattr(value, "__module__", "")))
        elif isinstance(value, FunctionType):
            self.generators |= find_random_generators(value)
        return reduced


def _imports_of(code: CodeType) -> Iterator[str]:
    return (instruction.argval for instruction in dis.get_instructions(code) if instruction.opname == "IMPORT_NAME")


def _find_variables(codes: list[CodeType]) -> set[str]:
    """Returns the environment variables of this process that the code names, if it reads any."""
    if all({"environ", "getenv"}.isdisjoint(code.co_names) for code in codes):
        return set()
    strings = {constant for code in codes for constant in code.co_consts if isinstance(constant, str)}
    # Those of the shell and of the client, such as its key, are not for tasks.
    return {name for name in strings & os.environ.keys() if not name.startswith(("_", "PIPELINE_"))}


def _with_nested(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _with_nested(constant)


def _find_local_modules(imports: set[str]) -> Iterator[tuple[str, Path, list[CodeType]]]:
    """Yields the path below the import root, the file and the code of modules that are not installed, and of those that they import."""
    visited = {"", "__main__", __name__.partition(".")[0], *sys.stdlib_module_names}
    pending = list(imports)
    while pending:
        name = pending.pop().partition(".")[0]
        if name in visited:
            continue
        visited.add(name)
        spec = getattr(sys.modules[name], "__spec__", None) if name in sys.modules else importlib.util.find_spec(name)
        for path, file in _files_of(spec) if spec else ():
            codes = _codes_of_file(file)
            pending.extend(name for code in codes for name in _imports_of(code))
            yield path, file, codes


def _codes_of_file(file: Path) -> list[CodeType]:
    try:
        return list(_with_nested(compile(file.read_bytes(), file, "exec"))) if file.suffix == ".py" else []
    except SyntaxError:
        return []  # If the function imports it, the task reports that.


def _files_of(spec: ModuleSpec) -> Iterator[tuple[str, Path]]:
    if spec.submodule_search_locations is None:
        if spec.origin and (file := Path(spec.origin)).is_file() and not _is_installed(file):
            yield file.name, file
        return
    for folder in map(Path, spec.submodule_search_locations):
        if _is_installed(folder):
            continue
        # A folder without __init__.py may be any folder, such as one with data.
        for file in sorted(folder.rglob("*" if spec.origin else "*.py")):
            path = file.relative_to(folder)
            if not file.is_file() or any(part.startswith(".") or part == "__pycache__" for part in path.parts):
                continue
            if file.suffix in (".py", ".so", ".pyd") or file.stat().st_size <= MAX_DATA_FILE_BYTES:
                yield f"{spec.name}/{path.as_posix()}", file
            else:
                warn([f"{file} is not sent with its package, because it is larger than {MAX_DATA_FILE_BYTES >> 20} MB."])


def _is_installed(path: Path) -> bool:
    return not {"site-packages", "dist-packages"}.isdisjoint(path.parts)
