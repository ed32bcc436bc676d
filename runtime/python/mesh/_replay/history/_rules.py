"""The differences between the handlers of exact kinds, of other typed kinds, and of plain names."""

from __future__ import annotations

from typing import Any, NamedTuple

from ..._codec._kinds import Kind
from ..._core._values import Seconds


class _HandlerRules(NamedTuple):
    """The rules that hold for one handler. Everything else is the same for all handlers."""

    has_sticky_cancel: bool  # each new call outside uncancellable() raises Cancelled, and not only the first
    fails_on_unkept_result: bool  # a result that the mesh could not keep fails the task; else it is a NotCompleted
    numbers_repeated_names: bool  # a name that is used again becomes NAME.2; else the task fails
    gets_exceptions_of_children: bool  # a typed child's own exception takes the place of NotCompleted
    trusts_annotations: bool  # a step's result always has its annotated type; else see _LooseAnnotation
    policy: Kind[Any, Any] | None = None  # has the retries, the time-out and the retention that the mesh is told
    is_exact: bool = False  # whether the run is, which its history decides; see for_exact_run()

    def for_exact_run(self) -> _HandlerRules:
        return self._replace(is_exact=True, numbers_repeated_names=False)

    @property
    def has_exact_kind(self) -> bool:
        return bool(self.policy and self.policy.exact)

    @property
    def only_warns_of_losses(self) -> bool:
        """An older task of an exact kind may have begun under a kind that was not strict."""
        return self.has_exact_kind and not self.is_exact

    @property
    def refuses_losses(self) -> bool:
        return self.is_strict and not self.only_warns_of_losses

    @property
    def hides_frames_of_steps(self) -> bool:
        return self.is_exact

    @property
    def keeps_models_in_failures(self) -> bool:
        return self.is_exact

    @property
    def has_own_loop(self) -> bool:
        return self.is_exact

    @property
    def keeps_http_bodies(self) -> bool:
        return self.is_exact

    @property
    def settles(self) -> bool:
        """Whether the run announces its steps, gets a cancel while its task is open, and waits for all its work."""
        return self.is_exact

    @property
    def warns_of_correct_programs(self) -> bool:
        """Whether mere advice, such as that about 0 retries, is shown as a warning of the task."""
        return not self.is_exact

    @property
    def times_steps(self) -> bool:
        return self.is_exact

    @property
    def warns_of_copied_failures(self) -> bool:
        return not self.is_exact

    @property
    def is_strict(self) -> bool:
        return bool(self.policy and self.policy.strict)

    @property
    def do_not_retry(self) -> tuple[type[Exception], ...]:
        return self.policy.do_not_retry if self.policy else ()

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
