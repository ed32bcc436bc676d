"""Tests what keeps the package and the single file alike."""

from __future__ import annotations

import ast
import json
import re
import unittest
from pathlib import Path
from typing import Iterator

import internals
import mesh

ROOT = Path(__file__).parents[1]
MODULES = {it.stem: ast.parse(it.read_bytes(), feature_version=(3, 9)) for it in (ROOT / "mesh").glob("*.py")}


def names_of(module: str) -> Iterator[tuple[str, str]]:
    """Returns the names at the top of a module, each with the module that defines it."""
    for node in MODULES[module].body:
        if isinstance(node, (ast.ClassDef, ast.FunctionDef)):
            yield node.name, module
        elif isinstance(node, (ast.Assign, ast.AnnAssign)):
            yield ast.unparse(node.targets[0] if isinstance(node, ast.Assign) else node.target), module
        elif isinstance(node, (ast.Import, ast.ImportFrom)):
            yield from ((it.asname or it.name, getattr(node, "module", "")) for it in node.names)


class Layout(unittest.TestCase):
    def test_the_single_file_has_each_module_after_those_that_it_imports(self) -> None:
        order = re.findall(r"\b(_\w+)\.py", (ROOT / "single-file.xml").read_text())
        self.assertCountEqual(MODULES, order)
        for at, module in enumerate(order[1:], 1):
            self.assertEqual([], [it for _, it in names_of(module) if it in order[at + 1:]], module)

    def test_a_name_means_the_same_in_all_modules(self) -> None:
        origins: dict[str, str] = {}
        for module in MODULES:
            for name, origin in names_of(module):
                if origin == module or origin not in MODULES:
                    self.assertEqual(origins.setdefault(name, origin), origin, name)

    def test_the_names_of_release_0_3_stay(self) -> None:
        names = "Cancelled Client Handler Json MeshError NotCompleted Pending PermanentFailure Seconds T Task Worker"
        self.assertLessEqual({*names.split(), "WrongVersion"}, set(vars(mesh)))

    def test_stored_failures_name_no_inner_module(self) -> None:
        for name in mesh.__all__:
            if issubclass(kind := getattr(mesh, name), Exception):
                self.assertEqual(f"mesh:{name}", json.loads(internals._freeze(kind("why")))["type"])
                old = {"type": f"mesh:{name}", "message": "why", "python": {"args": ["'why'"], "fields": {}}}
                self.assertIs(kind, type(internals._thaw(json.dumps(old).encode())))


if __name__ == "__main__":
    unittest.main()
