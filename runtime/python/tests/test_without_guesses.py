"""Runs the corpus and the drawn programs of exact kinds in a process that has none of the frozen guesses."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import types
import unittest
from pathlib import Path
from typing import Any, NoReturn

ROOT = Path(__file__).resolve().parents[1]
TESTS = ["test_histories.Suite.test_each_exact_run_has_its_trace_and_its_end", "test_drawn_exact.NewTasks",
         "test_exact_loop", "test_drawn_sagas"]


class Guess:
    """Takes the place of each name in a frozen module. Its use ends the process, so no handler can catch that."""

    def __new__(cls, *args: Any) -> NoReturn:
        print("an exact run has used", cls.__name__, file=sys.stderr, flush=True)
        os._exit(1)


class EmptyModule(types.ModuleType):
    def __getattr__(self, name: str) -> type:
        if name.startswith("__"):
            raise AttributeError(name)
        return type(name, (Guess,), {})


def run_without_guesses(tests: list[str]) -> None:
    for file in (ROOT / "mesh").rglob("_release05/*.py"):
        name = ".".join(file.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__")
        sys.modules[name] = EmptyModule(name)
    sys.path.insert(0, str(ROOT))
    functions = asyncio.as_completed.__code__, asyncio.wait.__code__
    result = unittest.main(module=None, argv=["", *tests], exit=False).result
    assert functions == (asyncio.as_completed.__code__, asyncio.wait.__code__), "asyncio is patched"
    sys.exit(not result.wasSuccessful())


class WithoutGuesses(unittest.TestCase):
    def test_exact_kinds_need_no_frozen_package(self) -> None:
        end = subprocess.run([sys.executable, "-B", __file__, *TESTS], env={"MESH_SEEDS": "1000,20", **os.environ},
                             capture_output=True, text=True)
        self.assertEqual(0, end.returncode, end.stderr)


if __name__ == "__main__":
    run_without_guesses(sys.argv[1:] or TESTS)
