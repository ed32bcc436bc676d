"""Tests the order of the modules, and what keeps the package and the single file alike."""

from __future__ import annotations

import ast
import json
import re
import unittest
from pathlib import Path
from typing import Iterator
from xml.etree import ElementTree

import internals
import mesh

ROOT = Path(__file__).parents[1]
MODULES, KIT = ({it.stem: ast.parse(it.read_bytes(), feature_version=(3, 9)) for it in (ROOT / folder).glob("*.py")}
                for folder in ("mesh", "mesh/testing"))
ORDER = " ".join(re.findall(r"(?m)^    \w+ +(_.*)", mesh.__doc__ or "")).split()
KIT_ORDER = ["_record", "_keys", "_ledger", "_replays", "_scheduler", "_door", "_unread", "_exports", "_kit",
             "pytest_plugin"]


def names_of(module: str) -> Iterator[tuple[str, str]]:
    """Returns the names at the top of a module, each with the module that defines it."""
    for node in MODULES[module].body:
        if isinstance(node, (ast.ClassDef, ast.FunctionDef)):
            yield node.name, module
        elif isinstance(node, (ast.Assign, ast.AnnAssign)):
            target = node.targets[0] if isinstance(node, ast.Assign) else node.target
            yield from ((it.id, module) for it in ast.walk(target) if isinstance(it, ast.Name))
        elif isinstance(node, (ast.Import, ast.ImportFrom)):
            yield from ((it.asname or it.name, getattr(node, "module", "")) for it in node.names)


def imports_of(tree: ast.AST) -> Iterator[str]:
    """Returns the library's modules that a module imports, also for annotations and inside functions."""
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.level == 1:
            yield node.module or "__init__"
        elif isinstance(node, (ast.Import, ast.ImportFrom)) and not getattr(node, "level", 0):
            names = [node.module] if isinstance(node, ast.ImportFrom) else [it.name for it in node.names]
            yield from (it for it in names if it and it.partition(".")[0] == "mesh")


def texts_of(tree: ast.AST) -> Iterator[str]:
    return (it.value for it in ast.walk(tree) if isinstance(it, ast.Constant) and isinstance(it.value, str))


class Layout(unittest.TestCase):
    def test_a_module_imports_only_earlier_ones(self) -> None:
        self.assertCountEqual(MODULES, ["__init__", *ORDER])
        self.assertCountEqual(KIT, ["__init__", *KIT_ORDER])
        for modules, order in ((MODULES, ORDER), (KIT, KIT_ORDER)):
            for at, module in enumerate(order):
                self.assertEqual([], [it for it in imports_of(modules[module]) if it not in order[:at]], module)

    def test_the_single_file_has_the_modules_in_that_order(self) -> None:
        listed = ElementTree.parse(ROOT / "single-file.xml").findall(".//filelist")[0].attrib["files"]
        self.assertEqual([f"{it}.py" for it in ("__init__", *ORDER)], listed.split())

    def test_each_module_has_the_head_that_the_single_file_turns_into_a_heading(self) -> None:
        for module in ORDER:
            text = (ROOT / f"mesh/{module}.py").read_text(encoding="utf-8")
            self.assertRegex(text[:200], r'\A""".*"""\n\nfrom __future__ ', module)

    def test_no_index_and_no_set_has_an_assignment_which_python_3_9_may_refuse(self) -> None:
        for module, tree in (*MODULES.items(), *KIT.items()):
            parts = [it.slice for it in ast.walk(tree) if isinstance(it, ast.Subscript)]
            parts += [part for it in ast.walk(tree) if isinstance(it, (ast.Set, ast.SetComp))
                      for part in ast.iter_child_nodes(it)]
            self.assertEqual([], [it.lineno for it in parts if isinstance(it, ast.NamedExpr)], module)

    def test_only_one_module_spells_the_names_of_entries(self) -> None:
        prefixes = "|".join(it.prefix for it in internals._EntryKind if len(it.prefix) > 1)
        for module, tree in (*MODULES.items(), *KIT.items()):
            if module != "_entries":
                self.assertEqual([], [it for it in texts_of(tree) if re.match(f"'?({prefixes})(?! )", it)], module)

    def test_the_kinds_of_entries_are_those_of_the_specification(self) -> None:
        page = (ROOT.parent / "docs/histories.md").read_text(encoding="utf-8")
        cells = re.findall(r"(?m)^\| (`.*?) \|", page.partition("## The replay")[0])
        kinds = {internals._kind_of(it).name for cell in cells for it in re.findall("`(.*?)`", cell)}
        no_entries = {"ALL", "CONTINUE_AS_NEW", "OTHER"}
        self.assertEqual({it.name for it in internals._EntryKind} - no_entries, kinds)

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
                arguments = ("why", 1) if kind is mesh.RetryAfter else ("why",)
                self.assertEqual(f"mesh:{name}", json.loads(internals._freeze(kind(*arguments)))["type"])
                old = {"type": f"mesh:{name}", "message": "why", "python": {"args": ["'why'"], "fields": {}}}
                self.assertIs(kind, type(internals._thaw(json.dumps(old).encode())))

    @unittest.skipUnless(hasattr(mesh, "__path__"), "the single file has one module")
    def test_classes_that_release_0_4_may_have_stored_stay_in_their_modules(self) -> None:
        homes = {"_kinds": "Kind Signal", "_memory": "Change Entry", "_streams": "StreamEvent", "_votes": "Verdict",
                 "_errors": "_Left", "_transport": "_NotSent", "_typed": "_Misfit _Written"}
        for module, names in homes.items():
            for name in names.split():
                self.assertEqual(f"mesh.{module}", getattr(internals, name).__module__)


if __name__ == "__main__":
    unittest.main()
