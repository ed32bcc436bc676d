"""Gives the tests the private names of the library, which may be the package or the single file."""

import asyncio
import contextvars
import sys
from pathlib import Path
from typing import Any

import mesh

# The entry of PYTHONPATH with which another process gets the same library.
FOLDER = str(Path(mesh.__file__).parents[1 if hasattr(mesh, "__path__") else 0])


def __getattr__(name: str) -> Any:
    for module_name, module in list(sys.modules.items()):
        if module_name.partition(".")[0] == "mesh" and name in vars(module):
            return vars(module)[name]
    raise AttributeError(name)


def execute(run: Any, handler: Any, sticky_cancel: bool, kind: Any = None) -> Any:
    """Runs a handler without a worker, and returns the last report."""
    return finish(run, __getattr__("_Handler")(handler, sticky_cancel, kind))


def finish(run: Any, handler: Any, home: Any = None) -> Any:
    """Is execute() for a handler that a worker has registered."""
    if handler.is_async:
        return asyncio.run_coroutine_threadsafe(handler.execute(run, home), run.move_to_loop()).result()
    return contextvars.copy_context().run(__getattr__("_finish"), handler.execute(run, home))
