"""Checks the arguments of a step's call, and gives them their types."""

from __future__ import annotations

import concurrent.futures
import contextlib
import contextvars
import functools
import inspect
from typing import Any, Awaitable, Callable, TypedDict, Union

from ..._codec._classes import _UNSET
from ..._codec._hints import _function_in, _signature_of
from ..._codec._kinds import Kind, _error_classes, _ErrorClasses, _Unnamed
from ..._codec._mocks import _RESULT_OF_MOCK, _is_mock, _is_mocked
from ..._core._values import Json, Seconds, T, _pauses_of, _seconds
from ..._http._interceptors import _Around
from ..._stored._old_releases import _Feature, _LooseAnnotation
from ..flow._flow import _Flow
from ..flow._names import _CallId
from ..flow._scopes import _id_or_inherited
from ..flow._tries import _result_hint, _Step
from ..history._history import _OLD_WAY
from ._undos import _give_undo, _has_announced_undo, _refuse_inside_undo, _Undo

_Later = Union["concurrent.futures.Future[T]", Awaitable[T]]


class _StepOptions(TypedDict, total=False):
    id: _CallId
    retries: int | None
    backoff: tuple[Seconds, Seconds] | None
    returns: Any
    timeout: Seconds | None
    heartbeat_timeout: Seconds | None
    do_not_retry: _ErrorClasses
    final_failure: bool
    at_most_once: bool
    repeatable: bool
    undo: _Undo | None


def _takes_keyword(work: Callable[..., Any], args: tuple[Any, ...], keyword: str) -> bool:
    try:
        _signature_of(work, False).bind_partial(*args, **{keyword: None})
    except (TypeError, ValueError) as error:  # the second: a built-in function has no signature
        return isinstance(error, ValueError)
    return True


def _may_have_parameter(function: Any, name: str) -> bool:
    """Rules most functions out, at far less cost than that of their signatures."""
    if inspect.isbuiltin(function):
        return name in (getattr(function, "__text_signature__", None) or "")
    code = getattr(function, "__code__", None)
    return not inspect.iscode(code) or name in code.co_varnames or bool(code.co_flags & inspect.CO_VARKEYWORDS)


def _misses_argument(work: Callable[..., Any], args: tuple[Any, ...], keyword: str, value: object) -> bool:
    """Returns whether the work has a parameter for this keyword, which neither a position nor a partial fills."""
    if _is_mock(work) or not _may_have_parameter(_function_in(work), keyword):
        return False
    while isinstance(work, functools.partial):
        if keyword in work.keywords:
            return False
        args, work = (*work.args, *args), work.func
    if hasattr(_function_in(work), "__wrapped__") and any(it is value for it in args):
        return False  # a decorator may add arguments, which moves the positions
    try:
        given = _signature_of(work, True).bind_partial(*args, **{keyword: _UNSET})
    except (TypeError, ValueError):
        return False
    return given.arguments.get(keyword) is _UNSET


def _take_options(flow: _Flow, name: str, work: Callable[..., Any], args: tuple[Any, ...], keywords: Json) -> Json:
    """Moves the step's options out of some keywords. Outside exact kinds, the work keeps those that it takes."""
    taken: Json = {}
    owns_options = flow.run.mode.has_exact_kind
    for keyword in ("id", "undo", "repeatable", "heartbeat_timeout", "do_not_retry"):
        if keyword in keywords and (owns_options or not _takes_keyword(work, args, keyword)):
            taken[keyword] = keywords.pop(keyword)
            if owns_options and _misses_argument(work, args, keyword, taken[keyword]):
                flow.values.warn(f"step '{name}' takes {keyword}= as its own option, so its work gets no argument for"
                                 f" the parameter '{keyword}'; pass one by position or with functools.partial")
    return taken


def _checked_limits(flow: _Flow, name: str, options: Json) -> tuple[float | None, tuple[type[Exception], ...]]:
    """Returns the values of the options heartbeat_timeout and do_not_retry."""
    span, classes = options.get("heartbeat_timeout"), options.get("do_not_retry")
    try:
        if span is not None and not _seconds(span) > 0:
            raise ValueError(f"step '{name}' has the heartbeat time-out {span}; choose more than 0, or None")
        return None if span is None else _seconds(span), _error_classes(f"step '{name}'", classes or ())
    except (TypeError, ValueError) as error:
        raise flow.run.refuse(str(error)) from None


def _check_undo(flow: _Flow, entry: str, undo: _Undo | None) -> None:
    """Ends the run unless a call may have this undo, or may lack one."""
    if undo is None:
        if _has_announced_undo(flow, entry):
            raise flow.run.wrong_version(f"'{entry}' has no undo, but an earlier run has begun it with one; {_OLD_WAY}")
        return
    flow.run.require_exact_kind(f"an undo for '{entry}'")
    _refuse_inside_undo(flow, f"an undo for '{entry}'")
    if not callable(undo) or (inspect.iscoroutinefunction(undo) and not flow.run.is_async):
        raise flow.run.refuse(f"'{entry}' has the undo {undo!r:.120}; give it a function like lambda was:"
                              " task.step(...), which may be async only in an async handler")


def _check_repeatable(flow: _Flow, step: _Step) -> None:
    flow.run.require_exact_kind(f"repeatable=True for step '{step.name}'")
    if step.undo or step.is_at_most_once:
        conflict = "has an undo" if step.undo else "may start at most once"
        raise flow.run.refuse(f"step '{step.name}' is repeatable, but {conflict}; leave out one of the two")


def _hint_despite_mock(known: Json | None, entry: str, work: Callable[..., Any], hint: Any) -> Any:
    """A test may mock a function after a step has called it. The stored result then keeps its type."""
    if hint is Any and _is_mocked(work):
        return (known or {}).get(entry, _RESULT_OF_MOCK)
    if known is not None:
        known[entry] = hint
    return hint


def _start_step(flow: _Flow, name: str, work: Callable[..., Any], args: tuple[Any, ...], keywords: Json,
                options: _StepOptions, is_own: bool = False) -> _Step:
    """Adds a step to the run, or fails the task for good if the step cannot work. is_own: like now()"""
    retries, timeout, returns = options.get("retries"), options.get("timeout"), options.get("returns", _UNSET)
    is_at_most_once = options.get("at_most_once", False)
    is_final = is_at_most_once or options.get("final_failure", False)
    if retries is None:
        retries = 0 if is_final else flow.rules.step_retries
    backoff = options.get("backoff") or flow.rules.step_backoff
    try:
        pauses = _pauses_of(f"step '{name}'", backoff)
    except TypeError as error:
        raise flow.run.refuse(str(error)) from None
    first, longest = map(_seconds, pauses)
    if isinstance(work, Kind):
        raise flow.run.refuse(f"step '{name}' has {work!r} as its work; start a child with task.child(name, kind,"
                              " payload)")
    if not callable(work):
        raise flow.run.refuse(f"step '{name}' has no function; pass it without calling it")
    if not (0 <= retries <= 1000 and 0 <= first <= longest):
        raise flow.run.refuse(f"step '{name}' has {retries} retries and the back-off"
                              f" {backoff}; choose 0 to 1,000, and the shorter pause first")
    if is_at_most_once and retries:
        raise flow.run.refuse(f"step '{name}' starts at most once, and has {retries} retries; choose one of the two")
    if timeout is not None and not _seconds(timeout) > 0:
        raise flow.run.refuse(f"step '{name}' has the time-out {timeout}; choose more than 0, or None")
    taken = _take_options(flow, name, work, args, keywords) if keywords else {}
    call_id, undo, repeatable = taken.pop("id", _UNSET), taken.pop("undo", None), taken.pop("repeatable", False)
    call_id = call_id if is_own else _id_or_inherited(call_id)
    heartbeat_timeout, do_not_retry = _checked_limits(flow, name, taken) if taken else (None, ())
    if keywords and not _is_mock(work):
        with contextlib.suppress(ValueError):  # some built-in functions have no signature
            _signature_of(work, False).bind_partial(**keywords)  # finds a misspelt option
    if not (ignores_cancel := is_own and flow.run.mode.is_exact):
        flow.cancels.check_may_start()
    hint = _result_hint(work, flow.rules.trusts_annotations) if returns is _UNSET else returns
    entry = flow.names.of_step(name, work, args, keywords, is_at_most_once, call_id)
    if returns is _UNSET and flow.run.mode.is_exact:
        hint = _hint_despite_mock(flow.run.step_hints, entry, work, hint)
    step = _Step(flow, entry, functools.partial(work, *args, **keywords), retries, (first, longest), hint)
    _check_undo(flow, entry, undo)
    _give_undo(flow, step, undo)
    step.call_id, step.ignores_cancel = call_id, ignores_cancel
    if returns is _UNSET and not flow.rules.trusts_annotations:
        step.loose = _LooseAnnotation(entry, work, hint, flow.run.acts_as_0_4)
    if timeout is not None:
        step.timeout = _seconds(timeout)
    step.heartbeat_timeout, step.do_not_retry = heartbeat_timeout, do_not_retry + flow.rules.do_not_retry
    if is_final:
        step.is_final, step.is_at_most_once = is_final, is_at_most_once
    step.names_retries = not isinstance(options.get("retries"), (_Unnamed, type(None)))
    if flow.scope.is_shielded:
        step.is_shielded, step.may_end_late = True, flow.run.has(_Feature.LATE_RESULTS) and not flow.run.mode.is_exact
    if repeatable:
        _check_repeatable(flow, step)
        step.is_repeatable = flow.run.mode.is_exact and not step.is_shielded
    step.context, step.has_async_handler = contextvars.copy_context(), flow.is_handler()
    if step.has_async_handler and flow.run.HAS_PARALLEL_STEPS:
        step.may_use_loop, step.is_async = True, inspect.iscoroutinefunction(work)
    step.guards_variables = bool(flow.interceptors.all)  # without any, a step shares the context, as in release 0.4
    if flow.interceptors.steps:
        step.around = functools.partial(_Around, flow.interceptors.steps, flow.task_run, entry)
    if flow.run.on_call:
        flow.run.on_call(entry, functools.partial(work, *args, **keywords))
    flow.steps.add(step)
    return step
