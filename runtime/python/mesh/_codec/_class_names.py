"""Finds a class by its stored name, in a process that may have started differently and imported less."""

from __future__ import annotations

import contextlib
import contextvars
import importlib
import importlib.util
import inspect
import os
import sys
from typing import Any, Iterator

# Stored data must not choose code to run, so it can have only the modules of these two lists imported.
# A step often loads them without naming them.
_IMPORTABLE = {"asyncio.exceptions", "concurrent.futures._base", "concurrent.futures.process",
               "concurrent.futures.thread", "multiprocessing.context", "multiprocessing.pool",
               "sqlite3", "urllib.error", "http.client", "pydantic_core._pydantic_core"}
_CLIENT_PACKAGES = ("aiohttp", "anthropic", "anyio", "asyncpg", "h11", "httpcore", "httpcore2", "httpx", "httpx2",
                    "multidict", "openai", "psycopg", "psycopg2", "psycopg2.errors", "requests", "sqlalchemy",
                    "sqlalchemy.dialects.postgresql", "sqlalchemy.orm", "urllib3", "yarl")

_MAIN_MODULES = ("__main__", "__mp_main__")  # the second in a process that multiprocessing has spawned
_handler_module = contextvars.ContextVar("mesh_handler_module", default="__main__")


class _NotImported(LookupError):
    """The module of a class is installed, but this process has not imported that module."""


def _class_name(kind: type) -> str:
    return f"{kind.__module__}:{kind.__qualname__}"


def _find_class(name: str) -> Any:
    """Raises LookupError."""
    module, _, path = name.partition(":")
    for found in _modules_named(module):
        for part in path.split("."):
            found = inspect.getattr_static(found, part, None)
        if issubclass(type(found), type):
            return found
    raise (_NotImported if _first_unimported(module) else LookupError)(f"there is no class {name}")


def _load_class(name: str) -> Any:
    """Finds a class like _find_class(), but first imports a well-known client that has the class."""
    for package in _CLIENT_PACKAGES:
        if name.startswith((f"{package}.", f"{package}:")):
            with contextlib.suppress(ImportError):
                importlib.import_module(package)
    return _find_class(name)


def _is_findable(kind: type) -> bool:
    with contextlib.suppress(LookupError):
        return _find_class(_class_name(kind)) is kind
    return False


def _modules_named(name: str) -> Iterator[Any]:
    """One file may be the main program of one process, and an imported module of another."""
    yield importlib.import_module(name) if name in _IMPORTABLE else sys.modules.get(name)
    main = sys.modules.get("__main__")
    if name in _MAIN_MODULES:
        yield from (sys.modules.get(_handler_module.get()), main)
    elif (spec := _first_unimported(name)) and spec.name == name and spec.origin and (
            os.path.realpath(spec.origin) == os.path.realpath(getattr(main, "__file__", None) or "")):
        yield main


def _first_unimported(module: str) -> Any:
    """Returns the spec of the first module that an import would load, or None. Imports nothing."""
    while (parent := module.rpartition(".")[0]) and parent not in sys.modules:
        module = parent
    with contextlib.suppress(ImportError, ValueError):
        return None if module in sys.modules else importlib.util.find_spec(module)
    return None
