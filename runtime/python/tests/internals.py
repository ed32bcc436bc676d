"""Gives the tests the private names of the library, which may be the package or the single file."""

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
    return __getattr__("_Handler")(handler, sticky_cancel, kind).execute(run)
