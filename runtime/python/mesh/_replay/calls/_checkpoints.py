"""The checkpoints of long steps."""

from __future__ import annotations

import threading
from typing import Any

from ..._codec._additions import _changes_value, _split_additions
from ..._codec._packing import _Place
from ..._codec._tagger import _Undeclared
from ..._core._errors import WrongVersion, _Left, _refusal
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _encode_checkpoints, _parse_checkpoints
from ..._stored._old_releases import _Feature
from ..flow._flow import _Flow
from ._chunks import _is_spared, _sparing


class _Checkpoints:
    """The checkpoints of a run's open steps. Thread-safe.

    They share the note CHECKPOINTS, a JSON object that has the stored form of each value as a text.
    """

    MAX_BYTES = 32 * 1024

    def __init__(self, flow: _Flow) -> None:
        self._flow = flow
        self._run = flow.run
        self._history = flow.history
        self._values = flow.values
        self._lock = threading.Lock()
        self._by_step: dict[str, str] | None = None

    def load(self, default: Any, hint: Any) -> Any:
        """Returns the checkpoint of the step whose work calls this."""
        step = self._flow.own_try("a checkpoint").step.name
        with self._lock:
            text = self._of_open_steps().get(step)
        if text is None:
            return default
        data = text.encode(errors="surrogateescape")
        try:
            return self._values.convert(f"the checkpoint of step '{step}'", data, hint, is_own=True)
        except ValueError as error:
            raise WrongVersion(f"step '{step}' cannot use its checkpoint: {error}") from None

    def save(self, value: Any) -> None:
        """Adds the checkpoint of the step whose work calls this."""
        run, current = self._run, self._flow.own_try("a checkpoint")
        if run.is_forked():
            raise RuntimeError("a forked process cannot save a checkpoint; hand it to the worker's process")
        if run.is_lost and _is_spared():
            return
        if run.is_lost or run.has_returned or current.step.is_interrupted:
            raise _Left()
        with current.lock, _sparing(self._flow):
            if current.is_over:
                raise RuntimeError(f"step '{current.step.name}' has ended; save its checkpoint before its work returns")
            current.beat()
            self._add(current.step.name, value)

    def _add(self, step: str, value: Any) -> None:
        """Adds the request, which the caller then sends. Raises PermanentFailure for a value that cannot be stored."""
        history = self._history
        data = self._values.checked(value, _Place(f"the checkpoint of step '{step}'", is_own=True,
                                                  undeclared=_Undeclared.VALUES, is_known_to_0_4=False))
        needs_additions = (not isinstance(value, bytes) and history.admits_workers_of_0_4()
                           and _changes_value(_split_additions(data)[1]))
        with self._lock:
            by_step = {**self._of_open_steps(), step: data.decode(errors="surrogateescape")}
            note = _encode_checkpoints(by_step)
            if len(note) > self.MAX_BYTES:
                raise _refusal(f"with that of step '{step}', the checkpoints have {len(note)} bytes, more than"
                               f" {self.MAX_BYTES}; save only a position")
            self._by_step = by_step
            if history.run.has(_Feature.NOTES):
                history.unsent.add_result(_EntryKind.CHECKPOINTS.entry(), note, needs_additions=needs_additions)
            else:
                self._values.warn(f"peers of 0.3 store no checkpoints, so step '{step}' may begin afresh")

    def _of_open_steps(self) -> dict[str, str]:
        history = self._history
        if self._by_step is None:
            try:
                stored = _parse_checkpoints(history.text(_EntryKind.CHECKPOINTS.entry()))
            except (TypeError, ValueError) as error:
                raise WrongVersion(f"another library has written the checkpoints: {error}") from None
            self._by_step = {step: it for step, it in stored.items() if isinstance(it, str)}
        return {step: it for step, it in self._by_step.items()
                if step not in history and _EntryKind.FAILED.entry(step) not in history}
