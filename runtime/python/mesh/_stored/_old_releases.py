"""All that serves only the peers, handlers and stored data of releases 0.2 to 0.5."""

from __future__ import annotations

import ast
import contextlib
import enum
import inspect
import json
import os
import sys
import weakref
from typing import Any, Callable, Container, Hashable, Mapping

from .._codec._class_names import _class_name
from .._codec._hints import _function_in
from .._codec._kinds import Kind
from .._codec._losses import _masked
from .._codec._typed import _Converter
from .._core._errors import _MAX_TEXT, _log, _text_of
from .._core._values import _MAX_VALUE_BYTES, Json, _dump
from ._entries import _EntryKind
from ._freezer import _CUTS, _dump_failure, _Freezer

# -- meshes at feature levels 1 to 4


class _Feature(enum.Enum):
    """The features of levels 2 to 5. Each comment says what a worker does without the feature."""

    __hash__ = object.__hash__  # that of Enum is slow

    NOTES = enum.auto()  # sends no note; a reply, a tag, a chunk or a vote fails the task
    POLICIES = enum.auto()  # warns that the retries, the time-out and the retention of a Kind are ignored
    LARGE_VALUES = enum.auto()  # takes no value for a reference; a large value fails the task
    NEW_FAILURES = enum.auto()  # also stores each failure in the form of 0.3, because the mesh may go back
    KEPT_FAILURES = enum.auto()  # lets the next attempt repeat a step that has failed for good
    UNDO = enum.auto()  # fails the task for good if the handler raises a stored failure
    LATE_SIGNALS = enum.auto()  # lets the time-out of the last call stand, even if the signal has come since
    SHARED_REPORTS = enum.auto()  # sends the report of each run by itself
    SHARED_SESSIONS = enum.auto()  # gives each claim a lease of its own
    RETURNS = enum.auto()  # ends a lost run with a report that the mesh refuses, or lets its lease end

    # From level 3 on.
    ADDITIONS = enum.auto()  # stores values and failures as 0.4 did, and warns of each loss
    WARNINGS = enum.auto()  # only logs its warnings
    STACKS = enum.auto()  # only logs the stack of a failure
    FINGERPRINTS = enum.auto()  # knows the calls of one name by their order alone
    LAST_ATTEMPTS = enum.auto()  # lets the parent of a failed child use up its retries
    LATE_RESULTS = enum.auto()  # lets a clean-up repeat a step whose result has come after the cancel
    UNKNOWN_OUTCOMES = enum.auto()  # passes the key on after a permanent failure by OutcomeUnknown
    STATES_OF_CLEANUPS = enum.auto()  # sends the latest state of a key, also after a cancel
    MARKS = enum.auto()  # lets no repair know which calls were inside uncancellable()
    WINNERS = enum.auto()  # fails a task that waits for a winner
    HEADERS = enum.auto()  # fails a task that starts a child with headers
    CACHES = enum.auto()  # gets the whole history for each run, and keeps no run alive
    BATCHES = enum.auto()  # runs the tasks of a key one by one

    # From level 4 on.
    COMPAT_KINDS = enum.auto()  # does not tell the mesh its MESH_COMPAT
    TIMERS_AROUND_LOCKS = enum.auto()  # leaves a time-out around a lock, an event or a queue to the loop's clock
    EXACT_RUNS = enum.auto()  # runs the new tasks of an exact kind by the rules of 0.5
    EMPTY_RESULTS = enum.auto()  # does not say that the empty result of a clean-up is the handler's own

    # From level 5 on.
    STANDING_WORK = enum.auto()  # refuses drop_undos(), and takes an undo that comes too late for a wrong version
    LISTENER_SCOPES = enum.auto()  # lets a listener inherit the shield of the waits that it pauses
    SETTLED_CHILDREN = enum.auto()  # lets a run begin before the mesh knows that its kind is exact
    WIDE_WAITS = enum.auto()  # waits for the first 100 events, with a warning
    FIX_MARKS = enum.auto()  # warns that a task cannot wait for a fix, and lets it fail without its undos
    CLIENT_OBJECTS = enum.auto()  # refuses an answer that its model cannot validate, and copies errors as 0.6 did
    TRY_REPORTS = enum.auto()  # leaves it to the leader to infer how a run went
    CLOCK_OF_UNDOS = enum.auto()  # sets the clock of the handler's loop back to 0 for the last undos


_OF_LEVEL_5 = frozenset(_Feature)
_OF_LEVEL_4 = _OF_LEVEL_5 - {_Feature.STANDING_WORK, _Feature.LISTENER_SCOPES, _Feature.SETTLED_CHILDREN,
                             _Feature.WIDE_WAITS, _Feature.FIX_MARKS, _Feature.CLIENT_OBJECTS, _Feature.TRY_REPORTS,
                             _Feature.CLOCK_OF_UNDOS}
_OF_LEVEL_3 = _OF_LEVEL_4 - {_Feature.COMPAT_KINDS, _Feature.TIMERS_AROUND_LOCKS, _Feature.EXACT_RUNS,
                             _Feature.EMPTY_RESULTS}
_OF_LEVEL_2 = _OF_LEVEL_3 - {_Feature.ADDITIONS, _Feature.WARNINGS, _Feature.STACKS, _Feature.FINGERPRINTS,
                             _Feature.LAST_ATTEMPTS, _Feature.LATE_RESULTS, _Feature.UNKNOWN_OUTCOMES,
                             _Feature.STATES_OF_CLEANUPS, _Feature.MARKS, _Feature.WINNERS, _Feature.HEADERS,
                             _Feature.CACHES, _Feature.BATCHES}


def _features_of(claimed: Json) -> frozenset[_Feature]:
    """Returns the features of the mesh from which a claimed task has come."""
    if (level := claimed.get("level", 0)) >= 3:
        return _OF_LEVEL_3 if level == 3 else _OF_LEVEL_4 if level == 4 else _OF_LEVEL_5
    return _OF_LEVEL_2 if claimed.get("notes") else frozenset()


_warned_of_policies: weakref.WeakSet[Kind[Any, Any]] = weakref.WeakSet()


def _warn_of_ignored_policy(kind: Kind[Any, Any]) -> None:
    """Warns once for each kind."""
    if kind not in _warned_of_policies:
        _warned_of_policies.add(kind)
        _log.warning("peers of 0.3 ignore the retries, the time-out and the retention of the kind '%s'; give"
                     " each task its own retries and time-out until the upgrade is finished", kind.name)


_warned_of_inexact_runs: weakref.WeakSet[Kind[Any, Any]] = weakref.WeakSet()


def _warn_of_inexact_runs(kind: Kind[Any, Any]) -> None:
    """Warns once for each kind."""
    if kind not in _warned_of_inexact_runs:
        _warned_of_inexact_runs.add(kind)
        _log.warning("the kind '%s' is exact, but the mesh is below feature level 4, so its tasks follow the rules of a"
                     " kind of 0.5 and ignore each id; finish the upgrade", kind.name)


_warned_of_fixes: weakref.WeakSet[Kind[Any, Any]] = weakref.WeakSet()


def _warn_of_missing_wait(kind: Kind[Any, Any]) -> None:
    """Warns once for each kind."""
    if kind not in _warned_of_fixes:
        _warned_of_fixes.add(kind)
        _log.warning("the tasks of kind '%s' cannot wait for a fix below feature level 5, so after their retries they"
                     " fail or are stuck, without being undone; finish the upgrade", kind.name)


# -- programs of release 0.4


class _Compat(enum.Enum):
    """The release whose behaviour a program gets where two releases contradict each other."""

    UNSET = ""  # like 0.5, but the mesh is told nothing
    RELEASE_0_4 = "0.4"
    RELEASE_0_5 = "0.5"

    @staticmethod
    def of_environment() -> _Compat:
        value = os.environ.get("MESH_COMPAT", "")
        try:
            return _Compat(value)
        except ValueError:
            raise ValueError(f"MESH_COMPAT is {value!r:.120}; set it to 0.4 or 0.5, or leave it unset") from None

    @property
    def is_0_4(self) -> bool:
        return self is _Compat.RELEASE_0_4


# -- peers and tasks of release 0.3


def _is_missing_route_of_0_3(status: int, message: object) -> bool:
    """Returns whether an error means "no-route", which 0.3 says only in words."""
    return status == 404 and str(message).startswith("there is no route ")


def _is_answer_of_0_3(headers: Mapping[str, str]) -> bool:
    return "mesh-api" not in headers


def _may_repeat_task_of_0_3(kind: object, task: Json) -> bool:
    """Returns whether 0.3 may have submitted the same task. A field that 0.3 did not send would then conflict."""
    return not isinstance(kind, Kind) and bool(task.get("id"))


# -- histories of release 0.2, which has only first signals and marks none as taken


def _may_lack_marks(entries: Container[str]) -> bool:
    """Returns whether release 0.2 has written a part of a history."""
    return _EntryKind.UPGRADED.entry() in entries


def _is_always_marked(signal_number: int) -> bool:
    """Returns whether each release that could take this signal has marked it."""
    return signal_number > 1


# -- handlers for release 0.3, which ignored annotations

# White space after a step's JSON. It says that the handler gets the JSON as it is, whatever the annotation is.
_AS_JSON = b" \t\t \t  \t"

# Whether a decorator leaves the results of a function as they are, by the decorated function.
_passes_on: weakref.WeakKeyDictionary[Any, bool] = weakref.WeakKeyDictionary()


class _LooseAnnotation:
    """The annotation of a step's work, which may be wrong. The handler then gets plain JSON."""

    def __init__(self, step: str, work: Callable[..., Any], hint: Any, trusts_decorators: bool) -> None:
        self._step = step
        self._outer = None if hint is Any or trusts_decorators else _decorated_function(work)
        self._hint = hint

    def call(self, work: Callable[[], Any]) -> Any:
        """Calls the work. Watches a decorated function until it is known whether its decorator converts results."""
        outer = self._outer
        if outer is None or outer in _passes_on or sys.getprofile():  # a profiler comes first
            return work()
        inner, returned = getattr(inspect.unwrap(outer), "__code__", None), list[Any]()

        def watch(frame: Any, event: str, value: Any) -> None:
            if event == "return" and frame.f_code is inner:
                returned[:] = [value]

        sys.setprofile(watch)
        try:
            result = work()
        finally:
            sys.setprofile(None)
        if returned and returned[0] is not None and returned[0] not in ([], {}):  # these show no conversion
            try:
                _passes_on[outer] = returned[0] is result or _dump(returned[0]) == _dump(result)
            except (TypeError, ValueError, RecursionError):
                _passes_on[outer] = False
        return result

    def is_plain(self, data: bytes) -> bool:
        """Returns whether the annotation does not describe a stored result."""
        if data == b"null" and self._hint is not bytes:  # release 0.3 stored None without the mark
            return bool(self._misfit(None, data))
        return data.endswith(_AS_JSON)

    def write_misfit(self, result: Any, warn: Callable[[str], None]) -> bytes | None:
        """Writes a result of plain JSON that the annotation does not describe, and warns. Returns None for others."""
        if self._hint is Any:
            return None
        try:
            data = _dump(result)
        except (TypeError, ValueError, RecursionError):
            return None
        if not (misfit := self._misfit(result, data)):
            return None
        warn(f"step '{self._step}' gives its handler plain JSON, because {misfit}; correct the annotation, or name"
             " the type with returns=")
        return data + _AS_JSON

    def _misfit(self, result: Any, data: bytes) -> str:
        """Says why the annotation does not describe a result of plain JSON; empty if it does."""
        if self._hint is bytes:
            return "its result is no bytes"
        try:
            converted = _Converter(True).read_once(data, self._hint)
        except ValueError as error:
            return f"{_masked(getattr(error, 'path', 'value'))} does not fit its annotation"
        # An annotation that a decorator has copied describes only the inner function.
        outer = self._outer
        if outer is not None and not _passes_on.get(outer) and _has_objects_for_dicts(converted, result):
            return "its decorator returns a dict in place of the annotated class"
        return ""


def _decorated_function(work: Any) -> Any:
    """Returns the function, or else the class, that a decorator has made; None if the work has no decorator."""
    for it in (work, _function_in(work)):
        if hasattr(it, "__wrapped__"):
            function = getattr(it, "__func__", it)
            is_key = isinstance(function, Hashable) and type(function).__weakrefoffset__
            return function if is_key else type(function)
    return None


def _has_objects_for_dicts(converted: Any, plain: Any) -> bool:
    """Returns whether reading plain JSON as a type has turned one of its dicts into an object."""
    if isinstance(plain, dict):
        return not isinstance(converted, dict) or any(map(_has_objects_for_dicts, converted.values(), plain.values()))
    is_list = isinstance(plain, (list, tuple)) and isinstance(converted, (list, tuple, set, frozenset))
    return is_list and any(map(_has_objects_for_dicts, converted, plain))


# -- failures in the form of release 0.3
#
# That form is the field "python" of a stored failure. Without it, a worker of 0.3 stops with a wrong version.
# An entry has the form if that says the same as "objects". Without the feature NEW_FAILURES, each entry has
# it, with what 0.3 itself would have kept.


def _in_form_of_0_3(error: Exception) -> Json:
    """Returns the literals of a failure, with its class or the nearest base class that 0.3 can create."""
    literals = _literals_of(error, _literal_or_text)
    for kind in type(error).__mro__:
        form = {"type": _class_name(kind), "python": literals}
        with contextlib.suppress(Exception):
            if type(_thaw_literals(form)) is kind:
                return form
    raise TypeError(f"release 0.3 cannot create a {type(error).__name__}")


def _literals_of(error: Exception, write: Callable[[Any], str]) -> Json:
    args = OSError.__reduce__(error)[1] if isinstance(error, OSError) else error.args
    return {"args": [write(it) for it in args], "fields": {name: write(it) for name, it in vars(error).items()}}


def _literal_or_text(value: Any) -> str:
    with contextlib.suppress(Exception):
        if len(source := repr(value)) <= _MAX_TEXT and ast.literal_eval(source) == value:
            return source
    return repr(_text_of(value))


def _with_literals(stored: Json, copy: Exception) -> bytes | None:
    """Returns the entry with the form of release 0.3 added; None if that form would lack something."""
    with contextlib.suppress(Exception):
        both = {**stored, "python": _literals_of(copy, repr)}
        if len(entry := _dump_failure(both)) <= _MAX_VALUE_BYTES:
            old = _Freezer(_thaw_literals(both), _CUTS[0])
            if json.dumps(old.objects) == json.dumps(stored["objects"]):
                return entry
    return None


def _thaw_literals(stored: Json) -> Exception:
    """Reads the form of release 0.3, in which arguments and attributes are Python literals."""
    module, _, name = stored["type"].partition(":")
    kind: Any = sys.modules[module]
    for part in name.split("."):
        kind = getattr(kind, part)
    if not issubclass(kind, Exception):
        raise TypeError(f"{name} is no exception")
    args = [ast.literal_eval(it) for it in stored["python"]["args"]]
    error: Exception = kind.__new__(kind, *args)
    next(it for it in kind.__mro__ if it.__module__ == "builtins").__init__(error, *args)
    vars(error).update({key: ast.literal_eval(it) for key, it in stored["python"]["fields"].items()})
    return error
