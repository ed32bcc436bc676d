"""Tests the order of the modules, and what keeps the package and the single file alike."""

from __future__ import annotations

import ast
import itertools
import json
import pickle
import re
import unittest
from importlib.util import resolve_name
from pathlib import Path
from typing import Iterator
from xml.etree import ElementTree

import internals
import mesh

ROOT = Path(__file__).parents[1]
ROOMS = ["_core", "_codec", "_stored", "_http", "_replay/host", "_replay/history", "_replay/flow", "_replay/calls",
         "_replay/loop", "_release05", "_replay", "_checks", "_clients", "_workers"]
# A module is named by its path, like mesh/_core/_errors.
TREES = {it.relative_to(ROOT).with_suffix("").as_posix(): ast.parse(it.read_bytes(), feature_version=(3, 9))
         for it in (ROOT / "mesh").rglob("*.py")}
MODULES, KIT = ({name: it for name, it in TREES.items() if name.startswith(prefix)}
                for prefix in ("mesh/_", "mesh/testing/"))
ORDER = [f"{it.attrib['dir']}/{file.removesuffix('.py')}"
         for it in ElementTree.parse(ROOT / "single-file.xml").iter("filelist")
         for file in it.attrib["files"].split()][1:]
KIT_ORDER = [f"mesh/testing/{it}" for it in ("_letters", "_record", "_keys", "_ledger", "_endings", "_fixes",
                                             "_replays", "_scheduler", "_starts", "_mailbox", "_door", "_unread",
                                             "_exports", "_clocks", "_async_tests", "_new_process", "_kit",
                                             "pytest_plugin", "__init__")]
EXACT_ENDING = ["_execution", "_exact_endings", "calls/_endings", "calls/_undos", "calls/_continuation",
                "calls/_key_state", "flow/_flow", "flow/_scopes", "flow/_cancellation", "flow/_settling", "flow/_lost",
                "flow/_failed_attempts", "flow/_decisions"]
# The modules by which release 0.5 names classes in stored failures and pickles.
HOMES = {"_async_task": "AsyncRequest AsyncTask", "_awaiting": "AsyncPending", "_client": "AsyncClient Client",
         "_errors": "_Left", "_handles": "AsyncHandle Handle", "_json_forms": "_OrderedFrozenSet _OrderedSet",
         "_interceptors": "Interceptor NewTask TaskRun _Interceptors", "_kinds": "Kind Signal", "_locks": "Lock",
         "_memory": "AsyncMemory Change Entry Memory", "_passes": "Pass",
         "_pending": "Pending", "_replies": "Request", "_streams": "StreamEvent", "_task": "Task",
         "_transport": "_NotSent", "_tries": "_GivenUp", "_typed": "_Misfit _Written", "_votes": "Verdict",
         "_worker": "Worker"}


def names_of(module: str) -> Iterator[tuple[str, str]]:
    """Returns the names at the top of a module, each with the module that defines it."""
    for node in MODULES[module].body:
        if isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
            yield node.name, module
        elif isinstance(node, (ast.Assign, ast.AnnAssign)):
            target = node.targets[0] if isinstance(node, ast.Assign) else node.target
            yield from ((it.id, module) for it in ast.walk(target) if isinstance(it, ast.Name))
        elif isinstance(node, (ast.Import, ast.ImportFrom)) and not getattr(node, "level", 0):
            yield from ((it.asname or it.name, getattr(node, "module", "")) for it in node.names)


def imports_of(module: str) -> Iterator[str]:
    """Returns the library's modules that a module imports, also for annotations and inside functions."""
    package = module.rpartition("/")[0].replace("/", ".")
    for node in ast.walk(TREES[module]):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            base = "" if isinstance(node, ast.Import) else resolve_name("." * node.level + (node.module or ""), package)
            for alias in node.names:
                paths = [it.strip(".").replace(".", "/") for it in (f"{base}.{alias.name}", base)]
                yield from [it for path in paths for it in (path, f"{path}/__init__") if it in TREES][:1]


def texts_of(tree: ast.AST) -> Iterator[str]:
    return (it.value for it in ast.walk(tree) if isinstance(it, ast.Constant) and isinstance(it.value, str))


class Layout(unittest.TestCase):
    def test_a_module_imports_only_earlier_ones(self) -> None:
        order = [*ORDER, "mesh/__init__", *KIT_ORDER]
        self.assertCountEqual([*MODULES, *KIT], [*order, *(f"mesh/{it}/__init__" for it in ROOMS)])
        for at, module in enumerate(order):
            self.assertEqual([], [it for it in imports_of(module) if it not in order[:at]], module)

    def test_the_modules_and_the_readme_have_the_rooms_in_their_order(self) -> None:
        folders = itertools.groupby(it.removeprefix("mesh/").rpartition("/")[0] for it in ORDER)
        self.assertEqual(ROOMS, [it for it, _ in folders])
        self.assertEqual(ROOMS, re.findall(r"(?m)^\| `(.*?)`", (ROOT / "README.md").read_text(encoding="utf-8")))

    def test_a_room_has_no_code_at_its_door_which_the_single_file_would_lack(self) -> None:
        for room in ROOMS:
            self.assertEqual([ast.Expr], [type(it) for it in TREES[f"mesh/{room}/__init__"].body], room)

    def test_only_three_modules_import_the_frozen_guesses(self) -> None:
        importers = [module for module in TREES
                     if "/_release05/" not in module and any("/_release05/" in it for it in imports_of(module))]
        self.assertCountEqual(["mesh/_replay/_handlers", "mesh/_clients/_memory", "mesh/openai_agents/_durable"],
                              importers)

    def test_only_the_module_that_puts_a_run_together_imports_the_endings(self) -> None:
        endings = {"mesh/_replay/_exact_endings",
                   *(f"mesh/_release05/{it}" for it in ("_cleanup_cancels", "_cleanups", "_older_tasks"))}
        imported = {it: found for it in TREES.keys() - endings if (found := endings.intersection(imports_of(it)))}
        self.assertEqual({"mesh/_replay/_handlers": endings}, imported)

    def test_the_exact_ending_asks_for_no_mode(self) -> None:
        question = r"\b(?:_RunMode|is_exact|has_exact_kind|acts_as_0_4|has_sticky_cancel)\b|\.(?:mode|exact)\b"
        for module in EXACT_ENDING:
            self.assertEqual([], re.findall(question, ast.unparse(TREES[f"mesh/_replay/{module}"])), module)

    def test_the_adapter_for_exact_agents_names_no_private_part_of_a_library(self) -> None:
        nodes = [it for module, tree in TREES.items() if "/openai_agents/" in module and "/_release05/" not in module
                 for it in ast.walk(tree)]
        imports = {it.module for it in nodes if isinstance(it, ast.ImportFrom) and not it.level}
        imports |= {alias.name for it in nodes if isinstance(it, ast.Import) for alias in it.names}
        self.assertEqual({"agents", "agents.run", "agents.tracing.scope", "openai", "openai.types", "mcp.types"},
                         {it for it in imports if re.match("agents|openai|mcp|gc", it)})
        names = {it.attr for it in nodes if isinstance(it, ast.Attribute) and ast.unparse(it.value) != "self"}
        names |= {it.args[1].value for it in nodes if isinstance(it, ast.Call) and len(it.args) > 1
                  and ast.unparse(it.func).endswith("attr") and isinstance(it.args[1], ast.Constant)}
        own, documented_by_openai = {"_flow", "_step", "_lost_fields"}, {"_request_id"}
        self.assertEqual(own | documented_by_openai, {it for it in names if re.match("_[a-z]", it)})

    def test_each_module_has_the_head_that_the_single_file_turns_into_a_heading(self) -> None:
        for module in ORDER:
            text = (ROOT / f"{module}.py").read_text(encoding="utf-8")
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
            if module != "mesh/_stored/_entries":
                self.assertEqual([], [it for it in texts_of(tree) if re.match(f"'?({prefixes})(?! )", it)], module)

    def test_the_kinds_of_entries_are_those_of_the_specification(self) -> None:
        page = (ROOT.parent / "docs/internals/histories.md").read_text(encoding="utf-8")
        cells = re.findall(r"(?m)^\| (`.*?) \|", page.partition("## The replay")[0])
        kinds = {internals._kind_of(it).name for cell in cells for it in re.findall("`(.*?)`", cell)}
        no_entries = {"MORE", "ALL", "UNTIL", "CONTINUE_AS_NEW", "OTHER"}
        self.assertEqual({it.name for it in internals._EntryKind} - no_entries, kinds)

    def test_a_name_means_the_same_in_all_modules(self) -> None:
        origins: dict[str, str] = {}
        for module in MODULES:
            for name, origin in names_of(module):
                self.assertEqual(origins.setdefault(name, origin), origin, name)

    def test_the_names_of_release_0_3_stay(self) -> None:
        names = "Cancelled Client Handler Json MeshError NotCompleted Pending PermanentFailure Seconds T Task Worker"
        self.assertLessEqual({*names.split(), "WrongVersion"}, set(vars(mesh)))

    def test_stored_failures_name_no_inner_module(self) -> None:
        for name in mesh.__all__:
            if isinstance(kind := getattr(mesh, name), type) and issubclass(kind, Exception):
                arguments = ("why", 1) if kind is mesh.RetryAfter else ("why",)
                self.assertEqual(f"mesh:{name}", json.loads(internals._freeze(kind(*arguments)))["type"])
                old = {"type": f"mesh:{name}", "message": "why", "python": {"args": ["'why'"], "fields": {}}}
                self.assertIs(kind, type(internals._thaw(json.dumps(old).encode())))

    @unittest.skipUnless(hasattr(mesh, "__path__"), "the single file has one module")
    def test_classes_keep_the_names_under_which_releases_have_stored_them(self) -> None:
        for module, names in HOMES.items():
            for name in names.split():
                kind = getattr(internals, name)
                self.assertEqual(f"mesh.{module}:{name}", internals._class_name(kind))
                self.assertIs(kind, internals._find_class(f"mesh.{module}:{name}"))
                self.assertIs(kind, pickle.loads(pickle.dumps(kind)))


if __name__ == "__main__":
    unittest.main()
