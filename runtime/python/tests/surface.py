"""Prints all that a program can do with the package, one line for each use. PackageApiIT keeps these lines.

A change that breaks a program makes a line disappear. Other changes only add lines.
"""

from __future__ import annotations

import importlib
import inspect
import re
import sys
import types
from typing import Any, Callable, Iterator
from unittest import mock

import internals
import mesh
import mesh.testing

# The methods with a leading underscore that programs call through the language.
PROTOCOL = re.compile(r"__(a?enter|a?exit|a?iter|a?next|await|bool|call|contains|[gs]etitem|len)__")

# The calls that make a task take these as **fields, so no signature has them.
TASK_OPTIONS = ("key", "key_ttl", "key_wait", "debounce", "singleton", "tenant", "weight", "not_before", "after_any")


def is_ours(it: Any) -> bool:
    return str(getattr(it, "__module__", "")).partition(".")[0] == "mesh"


def uses_of_call(function: Callable[..., Any], skipped: int) -> Iterator[str]:
    parameters = list(inspect.signature(function).parameters.values())[skipped:]
    positional = [it for it in parameters if it.kind <= it.POSITIONAL_OR_KEYWORD]
    needed = "".join(f" and {it.name}=" for it in parameters if it.kind is it.KEYWORD_ONLY and it.default is it.empty)
    for count in range(sum(it.default is it.empty for it in positional), len(positional) + 1):
        yield f"takes ({', '.join(it.name for it in positional[:count])}){needed}"
    for it in parameters:
        if it.kind in (it.VAR_POSITIONAL, it.VAR_KEYWORD):
            yield "takes *args" if it.kind is it.VAR_POSITIONAL else "takes **fields"
        elif it.kind is not it.POSITIONAL_ONLY:
            yield f"takes {it.name}="
        if isinstance(it.default, (bool, int, float, str, tuple, type(None))):
            yield f"defaults to {it.name}={it.default!r}"
    if inspect.iscoroutinefunction(function):
        yield "is async"


def attributes_of(kind: type) -> Iterator[str]:
    """Returns the names that the class declares, or that its constructor sets."""
    yield from vars(kind)
    yield from vars(kind).get("__annotations__", ())
    if inspect.isfunction(constructor := vars(kind).get("__init__")) and constructor.__code__.co_filename != "<string>":
        yield from re.findall(r"\bself\.(\w+)(?=[^=(\n]*= )", inspect.getsource(constructor))


def lines_of_class(name: str, kind: type) -> Iterator[str]:
    yield from (f"{name} | is a {it.__name__}" for it in kind.__mro__[1:-1] if not it.__name__.startswith("_"))
    if hasattr(kind, "_fields"):
        yield f"{name} | unpacks to ({', '.join(kind._fields)})"
    elif is_ours(kind.__init__) and not re.search(r"\b_[A-Z]", str(inspect.signature(kind))):
        yield from (f"{name} | {it}" for it in uses_of_call(kind, 0))  # only the library has private arguments
    for member in {it for base in filter(is_ours, kind.__mro__) for it in attributes_of(base)}:
        if not member.startswith("_") or PROTOCOL.fullmatch(member):
            yield f"{name}.{member}"
            value = inspect.getattr_static(kind, member, None)
            if isinstance(value, property) and value.fset:
                yield f"{name}.{member} | can be set"
            elif isinstance(value, staticmethod):
                yield from (f"{name}.{member} | {it}" for it in uses_of_call(value.__func__, 0))
            elif inspect.isfunction(value) and not member.startswith("_"):
                yield from (f"{name}.{member} | {it}" for it in uses_of_call(value, 1))


def stand_in(name: str) -> types.ModuleType:
    """Returns a module that has a class for every name, in place of a package that need not be installed."""
    module = types.ModuleType(name)
    vars(module).update(__path__=[], __getattr__=lambda member: type(member, (), {"__module__": name}))
    return module


def lines_of_adapter() -> Iterator[str]:
    for name in ("agents", "agents.run", "agents.tracing.scope", "mcp", "mcp.types", "openai", "openai.types",
                 "pydantic"):
        sys.modules[name] = stand_in(name)
    adapter = importlib.import_module("mesh.openai_agents")
    for name in adapter.__all__:
        whole, value = f"{adapter.__name__}.{name}", getattr(adapter, name)
        yield whole
        if inspect.isclass(value):
            yield from lines_of_class(whole, value)
        else:
            yield from (f"{whole} | {it}" for it in uses_of_call(value, 0))


def lines() -> Iterator[str]:
    for module in (mesh, mesh.testing):
        for name, value in vars(module).items():
            if name.startswith("_") or name == "annotations" or inspect.ismodule(value):
                continue
            whole = f"{module.__name__}.{name}"
            yield whole
            if name in module.__all__:
                yield whole + " | is in __all__"
                yield from lines_of_class(whole, value) if inspect.isclass(value) else ()
    for name in ("opentelemetry", "opentelemetry.trace.propagation.tracecontext"):  # which need not be installed
        sys.modules[name] = mock.Mock()
    spans = importlib.import_module("mesh.opentelemetry")
    for name in spans.__all__:
        yield f"{spans.__name__}.{name}"
        yield from lines_of_class(f"{spans.__name__}.{name}", getattr(spans, name))
    yield from lines_of_adapter()
    with_headers = internals._task_fields("kind", {"task_headers": {"name": "text"}})
    yield f"**fields | task_headers= sets {', '.join(with_headers)}"
    for option in TASK_OPTIONS:
        yield f"**fields | {option}= sets {', '.join(internals._task_fields('kind', {option: 1}))}"


if __name__ == "__main__":
    print("\n".join(sorted(set(lines()))))
