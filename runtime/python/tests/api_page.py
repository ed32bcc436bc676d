"""Writes docs/reference/python-api.md from the sources: python3 runtime/python/tests/api_page.py

It imports nothing of the package, and copies signatures as they are written, so each Python gives the same page.
"""

from __future__ import annotations

import ast
import re
from importlib.util import resolve_name
from pathlib import Path
from typing import Iterator, NamedTuple, Union

ROOT = Path(__file__).parents[1]
PAGE = ROOT.parent / "docs/reference/python-api.md"
MODULES = ("mesh", "mesh.testing", "mesh.opentelemetry", "mesh.openai_agents")
FIRST = ("Kind", "Signal", "Client", "Handle", "Worker", "Task", "Job", "Memory")
WITH_INNER_FIELDS = ("Child", "Step")  # which only the engine uses
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
Function = Union[ast.FunctionDef, ast.AsyncFunctionDef]
HEAD = """\
# Python API

This page lists each public class and function of the package `mesh-coordinator`.
Begin with [Python](../languages/python.md).
`python3 runtime/python/tests/api_page.py` writes the page from the docstrings, which `help()` shows in full.

`Seconds` is a number of seconds, a `timedelta` or a text like `"1m30s"`, and `Json` is a `dict`.
Await the calls of `AsyncClient`, `AsyncHandle` and `AsyncMemory` that talk to the mesh,
and read their iterators with `async for`.
"""


class Source:
    """One module of the package."""

    def __init__(self, module: str) -> None:
        path = ROOT / module.replace(".", "/")
        self.package = module if path.is_dir() else module.rpartition(".")[0]
        text = (path / "__init__.py" if path.is_dir() else path.with_suffix(".py")).read_text(encoding="utf-8")
        self.lines = text.encode().splitlines()  # the columns of a node count bytes
        self.tree = ast.parse(text)

    def text_of(self, node: ast.expr) -> str:
        lines = self.lines[node.lineno - 1:node.end_lineno]
        lines[-1] = lines[-1][:node.end_col_offset]
        return " ".join(b" ".join(lines)[node.col_offset:].decode().split())

    def comment_of(self, node: ast.stmt) -> str:
        comment = self.lines[node.lineno - 1].decode().partition("  # ")[2]
        return "" if re.match("type:|the same$|for a pickle", comment) else comment

    def find(self, name: str) -> Definition | None:
        """Returns the class or function of the package that has this name here. Of overloads, it takes the last."""
        for node in reversed(self.tree.body):
            if isinstance(node, (ast.ClassDef, *FUNCTIONS)) and node.name == name:
                return Definition(self, node)
            if isinstance(node, ast.ImportFrom) and node.level and name in [it.name for it in node.names]:
                return Source(resolve_name("." * node.level + (node.module or ""), self.package)).find(name)
        for call in ast.walk(self.tree):  # a class that type checkers know by another name
            if isinstance(call, ast.Call) and self.text_of(call.func) == "_published":
                if ast.literal_eval(call.args[1]) == name:
                    return self.find(self.text_of(call.args[0]))
        return None

    def exports(self) -> list[str]:
        lists = [it.value for it in self.tree.body
                 if isinstance(it, ast.Assign) and self.text_of(it.targets[0]) == "__all__"]
        return sorted(ast.literal_eval(lists[0]), key=lambda it: (FIRST.index(it) if it in FIRST else len(FIRST), it))


class Definition(NamedTuple):
    source: Source
    node: ast.ClassDef | Function


def escaped(text: str) -> str:
    """Returns one line, in which Markdown finds no emphasis and no tag."""
    return re.sub(r"(`.*?`)|([*<])", lambda it: it[1] or "\\" + it[2], " ".join(text.split()))


def summary_of(node: ast.ClassDef | Function) -> str:
    return escaped((ast.get_docstring(node) or "").partition("\n\n")[0])


def arguments_of(node: ast.ClassDef | Function, indent: str) -> Iterator[str]:
    """Returns the docstring's lines of the form `name: meaning`, as a list."""
    for names, meaning in re.findall(r"(?m)^([a-z_]+(?:, [a-z_]+)*): (.*(?:\n    .*)*)", ast.get_docstring(node) or ""):
        yield f"{indent}- `{names}`: {escaped(meaning)}"


def parameters_of(source: Source, function: Function) -> list[str]:
    def written(it: ast.arg, default: ast.expr | None = None, stars: str = "") -> str:
        hint = source.text_of(it.annotation) if it.annotation else "Any"
        is_typed = hint != "Any" and not re.search(r"\b_[A-Z]", hint)
        value = re.sub(r"^_\w+$", "...", source.text_of(default)) if default else ""
        return stars + it.arg + (f": {hint}" if is_typed else "") + (value and (" = " if is_typed else "=") + value)

    given = function.args
    positional = [*given.posonlyargs, *given.args]
    first_default = len(positional) - len(given.defaults)
    found = [written(it, given.defaults[at - first_default] if at >= first_default else None)
             for at, it in enumerate(positional) if it.arg != "self"]
    found += [written(given.vararg, stars="*")] if given.vararg else ["*"] if given.kwonlyargs else []
    found += map(written, given.kwonlyargs, given.kw_defaults)
    return found + ([written(given.kwarg, stars="**")] if given.kwarg else [])


def lines_of_function(source: Source, function: Function, owner: str = "") -> list[str]:
    marks = [source.text_of(it) for it in function.decorator_list]
    result = source.text_of(function.returns) if function.returns else "None"
    if "_calls" in marks:  # plain or async, as its object is
        result = re.sub(r"AsyncGenerator\[(.*), None]", r"Iterator[\1]", result)
    elif "_block" in marks or "contextlib.contextmanager" in marks:
        result = result.replace("Iterator", "ContextManager")
    if any(it.endswith("property") for it in marks):
        signature = f"{function.name}: {result}"
    else:
        prefix = "async " if isinstance(function, ast.AsyncFunctionDef) and not {"_call", "_calls"} & {*marks} else ""
        name = f"{owner}.{function.name}" if {"staticmethod", "classmethod"} & {*marks} else function.name
        arrow = "" if result == "None" or re.search(r"\b_[A-Z]", result) else f" -> {result}"
        signature = f"{prefix}{name}({', '.join(parameters_of(source, function))}){arrow}"
    return [f"- `{signature}` {summary_of(function)}".rstrip(), *arguments_of(function, "  ")]


def members_of(source: Source, node: ast.ClassDef) -> dict[str, list[str]]:
    """Returns the lines of each public field and method that a class itself declares."""
    members: dict[str, list[str]] = {}
    in_constructor = [it for method in node.body if isinstance(method, FUNCTIONS) and method.name == "__init__"
                      for it in method.body]
    for statement in (*in_constructor, *node.body):
        if isinstance(statement, (ast.Assign, ast.AnnAssign)):
            target = source.text_of(statement.targets[0] if isinstance(statement, ast.Assign) else statement.target)
            if field := re.fullmatch(r"self\.(\w+)" if statement in in_constructor else r"(\w+)", target):
                hint = f": {source.text_of(statement.annotation)}" if isinstance(statement, ast.AnnAssign) else ""
                value = source.text_of(statement.value) if statement.value else ""
                is_alias = value in members and statement not in in_constructor
                meaning = f"Another name of `{value}`." if is_alias else ""
                line = f"- `{field[1]}{hint}` {escaped(meaning or source.comment_of(statement))}".rstrip()
                members[field[1]] = max([line], members.get(field[1], [""]), key=lambda it: len(it[0]))
        elif isinstance(statement, FUNCTIONS) and statement not in in_constructor:
            if not any(source.text_of(it).endswith(".setter") for it in statement.decorator_list):
                members[statement.name] = lines_of_function(source, statement, node.name)
    return {name: lines for name, lines in members.items() if not name.startswith("_")}


def base_names(source: Source, node: ast.ClassDef) -> list[str]:
    return [source.text_of(it).partition("[")[0] for it in node.bases]


def with_private_bases(source: Source, node: ast.ClassDef) -> Iterator[tuple[Source, ast.ClassDef]]:
    yield source, node
    for name in base_names(source, node):
        if name.startswith("_") and (base := source.find(name)) and isinstance(base.node, ast.ClassDef):
            yield from with_private_bases(base.source, base.node)


def lines_of_class(title: str, source: Source, node: ast.ClassDef, shown_at: dict[str, str]) -> Iterator[str]:
    """shown_at: for each private base class so far, the public class that lists its members"""
    parts = list(with_private_bases(source, node))
    bases = [f"`{it}`" for part in parts for it in base_names(*part) if not re.match("_|Generic$", it)]
    sharers, members = dict[str, None](), dict[str, list[str]]()
    for part in parts:
        if (home := shown_at.setdefault(part[1].name, title)) == title:
            members.update({name: it for name, it in members_of(*part).items() if name not in members})
        elif members_of(*part):
            sharers[f"[`{home}`](#{home.lower()})"] = None
    if title in WITH_INNER_FIELDS:
        members = {name: it for name, it in members.items() if f"{name}(" in it[0]}
    sentences = [f"Extends {', '.join(bases)}."] if bases else []
    sentences += [summary_of(node), *(f"Its other members are those of {it}." for it in sharers)]
    yield from (f"### {title}", "", " ".join(sentences), "")
    constructors = [parameters_of(home, it) for home, part in parts for it in reversed(part.body)
                    if isinstance(it, FUNCTIONS) and it.name == "__init__" and is_for_users(home, it)]
    if constructors:
        yield f"- `{title}({', '.join(constructors[0])})`"
    yield from arguments_of(node, "  " * bool(constructors))
    if bare := [it[0][2:] for it in members.values() if re.fullmatch(r"- `[^(`]*`", it[0])]:
        yield f"- Fields: {', '.join(bare)}"
    yield from (line for it in members.values() if it[0][2:] not in bare for line in it)


def is_for_users(source: Source, constructor: Function) -> bool:
    """Only the library calls a constructor that needs a private type, an answer of the mesh, or a task."""
    hints = [source.text_of(it.annotation) for it in constructor.args.args if it.annotation]
    return not re.search(r"\b(_[A-Z]|Json|AsyncTask)", " ".join(hints))


def page() -> str:
    lines, shown_at = [HEAD], dict[str, str]()
    for module in MODULES:
        door = Source(module)
        found = {name: it for name in door.exports() if (it := door.find(name))}
        assert [*found] == door.exports(), f"{module} exports a name that is neither a class nor a function"
        lines += [f"## {module}", ""]
        lines += [line for source, it in found.values() if isinstance(it, FUNCTIONS)
                  for line in lines_of_function(source, it)]
        lines += [line for name, (source, it) in found.items() if isinstance(it, ast.ClassDef)
                  for line in ("", *lines_of_class(name, source, it, shown_at), "")]
    return re.sub(r"\n{3,}", "\n\n", "\n".join(lines)).rstrip() + "\n"


if __name__ == "__main__":
    PAGE.write_bytes(page().encode())
