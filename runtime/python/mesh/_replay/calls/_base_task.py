"""The calls of a handler that never wait."""

from __future__ import annotations

import inspect
import re
import threading
import typing
import uuid
from typing import Any, Callable, Iterator, overload

from ..._codec._classes import _UNSET
from ..._codec._hints import _is_record
from ..._codec._json_forms import _write_json
from ..._codec._kinds import Signal
from ..._codec._packing import _Place
from ..._codec._typed import _is_beyond_json
from ..._core._background import _running_loop
from ..._core._blocks import _block
from ..._core._errors import _Left
from ..._core._modes import _finish
from ..._core._values import _MAX_STATE_BYTES, Json, T
from ..._http._routes import _tag_value
from ..._stored._entries import _RETIRED, _EntryKind, _signal_entry
from ..._stored._old_releases import _Feature
from ..flow._flow import _Flow
from ..flow._scopes import _set_shields
from ..flow._signals import _Signal
from ..flow._tries import _current_try
from ._checkpoints import _Checkpoints
from ._chunks import _is_spared
from ._endings import _Endings
from ._listening import Listening, _listen
from ._logging import _QuietLogger
from ._versions import _has_version


def _default_and_hint(default: Any, hint: Any) -> tuple[Any, Any]:
    if hint is Any and (inspect.isclass(default) or typing.get_origin(default)):
        return None, default
    return default, type(default) if hint is Any and _is_beyond_json(type(default)) else hint


class _BaseTask:
    """The part that Task and AsyncTask share."""

    def __init__(self, flow: _Flow, endings: _Endings, checkpoints: _Checkpoints) -> None:
        self._flow = flow
        self._endings = endings
        self._key_state = endings.key_state
        self._checkpoints = checkpoints
        claimed = flow.run.claimed
        cancel = flow.history.entries.get(_EntryKind.CANCEL.entry())
        self.id: str = cancel.value.decode() if cancel else claimed["id"]
        self.kind: str = claimed["kind"]
        self._attempt: int = claimed["attempt"]
        self.token: int = claimed["token"]  # the fencing token: a later run has a greater one
        self.key: str | None = claimed.get("serialKey")
        self.tenant: str | None = claimed.get("fairTenant")
        self.traceparent: str | None = claimed.get("traceparent")
        self.tracestate: str | None = claimed.get("tracestate")
        self.headers: dict[str, str] = dict(claimed.get("taskHeaders", ()))
        self.tags: dict[str, str] = claimed.get("tags", {})  # at the start of this run, so with those of earlier runs
        self._raw_payload: bytes | None = None
        self._payload: Any = _UNSET
        self._payload_lock = threading.RLock()
        flow.on_claim.append(self._take_claim)

    def _take_claim(self, claimed: Json) -> None:
        self._attempt, self.token = claimed["attempt"], claimed["token"]

    @property
    def raw_payload(self) -> bytes:
        """The payload's bytes. A large payload is read from the mesh at its first use."""
        with self._payload_lock:
            if self._raw_payload is None:
                self._raw_payload = self._flow.run.download("the payload", self._flow.run.payload)
            return self._raw_payload

    @raw_payload.setter
    def raw_payload(self, data: bytes) -> None:
        self._raw_payload = data

    @property
    def payload(self) -> Any:
        """The payload as its type. Without one: as JSON, or else as text, or else as bytes."""
        with self._payload_lock:
            if self._payload is _UNSET:
                if self._read_payload() and not _running_loop():
                    _finish(self._flow.history.unsent.send_ahead())
            return self._payload

    @payload.setter
    def payload(self, payload: Any) -> None:
        self._payload = payload

    def _read_payload(self) -> bool:
        """Returns whether that has generated defaults. These must leave now, because a handler may act on them."""
        values = self._flow.values
        known = values.choices.defaults_of("its payload")
        self._payload = values.read("its payload", self.raw_payload, self._flow.payload_type)
        return values.choices.defaults_of("its payload") != known

    @property
    def attempt(self) -> int:
        """The number of this run, from 1. Runs after a wait count, too."""
        self._flow.knows_attempt = True
        return self._attempt

    @attempt.setter
    def attempt(self, attempt: int) -> None:
        self._attempt = attempt

    @property
    def is_lost(self) -> bool:
        """Whether the run was cancelled, has timed out, has lost its lease, or has ended. Long steps may ask."""
        current = _current_try.get()
        is_stopped = bool(current and (current.step.is_interrupted or current.was_stopped))
        return self._flow.run.is_lost or self._flow.run.has_returned or is_stopped

    @property
    def is_replaying(self) -> bool:
        """Whether an earlier run has gone on from here; never inside a step. Use it only for logs and metrics."""
        return not _current_try.get() and (self._flow.run.IS_DRY or not self._flow.history.is_at_end())

    def logger(self, logger: T) -> T:
        """Wraps a logger, such as one of `logging`, so that it is silent while is_replaying."""
        if not hasattr(logger, "info"):
            raise TypeError(f"{logger!r:.120} is no logger; pass one like logging.getLogger(__name__)")
        return typing.cast(T, _QuietLogger(logger, lambda: self.is_replaying))

    def warn(self, warning: str) -> None:
        """Shows a warning with the task, once for each text. Steps may call this, too."""
        self._flow.values.warn(str(warning))

    def heartbeat(self) -> None:
        """Begins the calling step's heartbeat_timeout again. Sends nothing. Ends the work of a try that is to stop."""
        current = self._flow.own_try("heartbeat()")
        if current.has_timed_out or (self.is_lost and not _is_spared()):
            raise _Left()
        current.beat()

    @overload
    def listen(self, name: Signal[T], listener: Callable[[T], object]) -> Listening: ...

    @overload
    def listen(self, name: str, listener: Callable[[Any], object]) -> Listening: ...

    def listen(self, name: Signal[Any] | str, listener: Callable[[Any], object]) -> Listening:
        """Gives the value of each signal of a name to a function, while the handler waits. It needs an exact kind.

        Listeners run one at a time, and all other waits pause meanwhile. A listener is handler code, and may make any
        call except until(), unwind() and continue_as_new(). Its exception is that of the handler.
        """
        return _listen(self._flow, _Signal, name, listener)

    def headers_of(self, name: Signal[Any] | str) -> dict[str, str]:
        """Returns the sender's headers of the signal with this name that the handler or a listener has got last."""
        with self._flow.call() as flow:
            text = name.name if isinstance(name, Signal) else flow.names.checked(name)
            return flow.signals.headers_of(_signal_entry(text, flow.signals.taken.get(text, 0)))

    def tag(self, name: str, value: str | int | uuid.UUID) -> None:
        """Sets one of the task's 16 tags, from the next step or wait on. Later children inherit it."""
        with self._flow.call() as flow:
            flow.run.require(_Feature.NOTES, f"the handler sets the tag '{flow.names.checked(name)}'")
            text = _tag_value(value)
            if not (isinstance(text, str) and re.fullmatch(r"[^\ud800-\udfff]{1,200}", text)):
                raise flow.run.refuse(f"the tag '{name}' has the value {value!r:.220}; give it 1 to 200 characters")
            flow.history.tags[name] = text

    def untag(self, name: str) -> None:
        """Removes a tag, from the next step or wait on. It needs an exact kind."""
        with self._flow.call() as flow:
            flow.run.require_exact_run("untag()")
            flow.history.tags[flow.names.checked(name)] = ""

    @_block
    def uncancellable(self) -> Iterator[None]:
        """Holds Cancelled and a cancel of asyncio back until after the block. Children started in it are detached."""
        flow = self._flow
        flow.check_may_compensate()
        if flow.cancels.is_too_late_to_shield():
            yield
            return
        _set_shields(flow.scope.shields + 1)
        try:
            with flow.host.holding_cancels():
                yield
        finally:
            _set_shields(flow.scope.shields - 1)

    def publish(self, state: Any) -> None:
        """Sets the "state" that readers of the task see from the next step or wait on."""
        with self._flow.call() as flow:
            place = _Place("the published state", Any, _MAX_STATE_BYTES, _write_json, only_warns=True,
                           obstacle="declare its exact type, because readers get only the JSON")
            flow.history.state = (flow.values.write(state, place) if _is_record(type(state))
                                  else flow.run.encode(place.name, state, place.write, place.max_bytes))

    def key_state(self, default: Any = None, *, type: Any = Any) -> Any:
        """Returns a copy of the state of the task's key, or the default if the key has no state.

        default: a type in its place, as in key_state(int), names the type, and the default is None
        type: by default that of a default which is no plain JSON, such as a dataclass
        """
        default, hint = _default_and_hint(default, type)
        with self._flow.call():
            return self._key_state.read(default, hint)

    def set_key_state(self, state: Any) -> None:
        """Sets the state of the task's key, of at most 256 KiB; None removes it.

        An exact workflow stores the state with its next call or its end, and only an undo restores it.
        Any other task stores it with the result or with continue_as_new(). A failure changes nothing.
        Such a task that is cancelled stores it if its work is done, as docs/releases/other-kinds-tasks.md says.
        Fields of the stored state that its type does not know stay.
        """
        with self._flow.call():
            self._key_state.write(state)

    def checkpoint(self, default: Any = None, *, type: Any = Any) -> Any:
        """Returns the value that the calling step has saved last, in any try, or else the default.

        The arguments are those of key_state().
        """
        return self._checkpoints.load(*_default_and_hint(default, type))

    def idempotency_key(self) -> str:
        """Returns a UUID for the calling step, by which another system can drop a repeated request.

        All tries of the step get the same key. It changes with continue_as_new(), a reused task id and a rerun.
        """
        step = self._flow.own_try("idempotency_key()").step
        if not (key := self._flow.steps.key_of(step)):
            raise self._flow.run.refuse(f"step '{step.name}' asks for its idempotency key, for which all peers need"
                                        " release 0.6; finish the upgrade, and retry this task")
        return key

    def try_number(self) -> int:
        """Returns the number of the calling step's try, from 1. A try that a crash cuts off repeats its number."""
        current = self._flow.own_try("try_number()")
        current.step.knows_try_number = True
        return current.number

    def version(self, name: str) -> bool:
        """Returns False for a task that older code has taken beyond this point, and else True."""
        with self._flow.call() as flow:
            return _has_version(flow, _EntryKind.VERSION.entry(flow.names.checked(name)))

    def retire_version(self, name: str) -> None:
        """Stands in the place of a version() whose old way is gone. Later code may leave this call out."""
        with self._flow.call() as flow:
            flow.run.require_exact_kind("retire_version()")
            value = _RETIRED if flow.run.mode.is_exact else b""
            _has_version(flow, _EntryKind.VERSION.entry(flow.names.checked(name)), value)
