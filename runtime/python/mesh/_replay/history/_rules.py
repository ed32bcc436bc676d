"""The rules that a handler chooses by its kind, its options and its signature."""

from __future__ import annotations

from typing import Any, NamedTuple

from ..._codec._kinds import Kind
from ..._codec._packing import _Place
from ..._core._errors import PermanentFailure
from ..._core._values import Seconds, _millis


class _HandlerRules(NamedTuple):
    """The rules that hold for all runs of one handler. Those of a single run are in its _RunMode."""

    has_sticky_cancel: bool  # each new call outside uncancellable() raises Cancelled, and not only the first
    fails_on_unkept_result: bool  # a result that the mesh could not keep fails the task; else it is a NotCompleted
    numbers_repeated_names: bool  # a name that is used again becomes NAME.2; else the task fails
    gets_exceptions_of_children: bool  # a typed child's own exception takes the place of NotCompleted
    trusts_annotations: bool  # a step's result always has its annotated type; else see _LooseAnnotation
    policy: Kind[Any, Any] | None = None  # has the retries, the time-out and the retention that the mesh is told

    @property
    def is_strict(self) -> bool:
        return bool(self.policy and self.policy.strict)

    @property
    def is_job(self) -> bool:
        return bool(self.policy and self.policy._is_job)

    @property
    def result_place(self) -> _Place:
        return _Place("the result", self.policy.result if self.policy else Any)

    @property
    def do_not_retry(self) -> tuple[type[Exception], ...]:
        return self.policy.do_not_retry if self.policy else ()

    def is_permanent(self, error: BaseException) -> bool:
        return isinstance(error, (PermanentFailure, *self.do_not_retry))

    @property
    def undo_grace_millis(self) -> int:
        return _millis(self.policy.undo_grace or 0) if self.policy else 0

    @property
    def keep_alive(self) -> int:
        return self.policy.keep_alive if self.policy else 0

    @property
    def step_retries(self) -> int:
        return self.policy.retries if self.policy else 0

    @property
    def step_backoff(self) -> tuple[Seconds, Seconds]:
        return self.policy.backoff if self.policy else (0.2, 30)


_TYPED = _HandlerRules(has_sticky_cancel=True, fails_on_unkept_result=True, numbers_repeated_names=True,
                       gets_exceptions_of_children=True, trusts_annotations=True)
_UNTYPED = _HandlerRules(has_sticky_cancel=False, fails_on_unkept_result=False, numbers_repeated_names=False,
                         gets_exceptions_of_children=False, trusts_annotations=False)


def _rules_for(kind: Kind[Any, Any] | None, sticky_cancel: bool | None, has_typed_signature: bool) -> _HandlerRules:
    """Returns a preset, changed by what the handler asks for.

    sticky_cancel: None keeps the preset's
    has_typed_signature: whether the handler is async or takes its payload
    """
    rules = _TYPED._replace(policy=kind) if kind else _UNTYPED
    if sticky_cancel is not None:
        rules = rules._replace(has_sticky_cancel=sticky_cancel, fails_on_unkept_result=sticky_cancel)
    return rules._replace(trusts_annotations=True) if has_typed_signature else rules
