"""A task of the kit: its fields, its history and its stream."""

from __future__ import annotations

import itertools
import math
import re
import uuid
from datetime import datetime
from typing import Any, Iterable

from .._codec._kinds import _Policy
from .._core._errors import MeshError
from .._core._values import Json, _bytes_of, _field, _millis
from .._http._headers import _checked_headers
from .._stored._entries import (
    _EXACT_STEP,
    _EntryKind,
    _is_of_call,
    _kind_of,
    _signal_entry,
    _signal_in,
    _starts_pause,
)
from .._stored._entry_values import (
    _Announcement,
    _encode_sent,
    _encode_warnings,
    _FixMark,
    _parse_checkpoints,
    _parse_warnings,
    _StartedChild,
    _WaitNote,
)
from ._letters import _Letter, _Rejection, _Sender

_FIELDS = ("id kind payload payloadBase64 retries backoff timeout notBefore deadline serialKey serialMode serialWait"
           " fairTenant tags taskHeaders traceparent tracestate")
_MONTH = _millis("30d")
_NAME = r"[A-Za-z0-9._-]{1,100}"


def _unmodelled(what: str) -> NotImplementedError:
    return NotImplementedError(f"the test kit does not model {what}; test that at a real peer (mesh up)")


def _check_modelled(what: str, names: Iterable[str], modelled: str) -> None:
    for name in names:
        if name not in modelled.split():
            raise _unmodelled(f"the {what} '{name}'")


def _require(is_valid: object, what: str, value: object, wanted: str) -> None:
    if not is_valid:
        raise MeshError(f"{what} is {value!r:.220}; give {wanted}", 400, "invalid")


def _check_name(what: str, name: object, pattern: str = _NAME) -> None:
    _require(isinstance(name, str) and re.fullmatch(pattern, name), what, name, f"a text that matches {pattern}")


def _duration(what: str, text: Any, least: int = 0, most: float = math.inf) -> int:
    try:
        millis = _millis(str(text))
    except TypeError:
        millis = -1
    _require(millis >= 0, what, text, "a duration like '30s'")
    _require(least <= millis <= most, what, text, f"{least} to {most} ms")
    return millis


def _time(what: str, text: Any, now: float) -> float:
    if re.fullmatch(r"\d{4}-.*T.*(Z|[+-]\d\d:\d\d)", str(text)):
        return round(1000 * datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp())
    return now + _duration(what, text)


class _Stream:
    """The chunks of a task, with a reset for each try that does not count."""

    def __init__(self) -> None:
        self.events: list[Json] = []
        self.unfinished: dict[str, tuple[int, int]] = {}  # by step: the token of its run, and its first chunk
        self.saved: dict[str, int] = {}  # by step: the first chunk before its checkpoint

    def emit(self, token: int, step: str, data: bytes) -> None:
        self.unfinished[step] = self.finish(token, step) or (token, len(self.events) + 1)
        self._add("chunk", step, {name.replace("textB", "b"): it for name, it in _field("text", data).items()})

    def finish(self, token: int | None, step: str) -> tuple[int, int] | None:
        """Withdraws the chunks that another run has emitted in a step. Returns the mark of this run's chunks."""
        mark = self.unfinished.pop(step, None)
        if mark and mark[0] != token:
            self._add("reset", step, {"from": mark[1]})
            return None
        return mark

    def complete(self, token: int, step: str) -> None:
        self.finish(token, step)
        self.saved.pop(step, None)

    def follow_checkpoints(self, token: int, old_note: bytes, note: bytes) -> None:
        """Keeps the text of the steps that have got further, and withdraws that behind dropped checkpoints."""
        before, after = _parse_checkpoints(old_note), _parse_checkpoints(note)
        for step in [it for it in self.saved if it not in after]:
            self._withdraw(step)
        for step, checkpoint in after.items():
            if checkpoint != before.get(step) and (mark := self.finish(token, step)):
                self.saved.setdefault(step, mark[1])

    def conclude(self, token: int, keeps_text: bool) -> None:
        """Ends the text outside steps, and withdraws that of all steps without a result, unless it is kept."""
        self.finish(token, "")
        if keeps_text:
            self.unfinished.clear()
        for step in [*self.saved, *self.unfinished]:
            self._withdraw(step)

    def _withdraw(self, step: str) -> None:
        if step in self.saved:
            self.unfinished.pop(step, None)
            self._add("reset", step, {"from": self.saved.pop(step)})
        self.finish(None, step)

    def _add(self, event: str, step: str, fields: Json) -> None:
        self.events.append({"type": event, "number": len(self.events) + 1, "step": step, **fields})


class _Record:
    """A task as a ledger keeps it. Times are milliseconds of the kit's clock."""

    def __init__(self, fields: Json, now: float) -> None:
        self.fields = fields = {name: it for name, it in fields.items() if it is not None}
        _check_modelled("field", fields, _FIELDS)
        _check_name("the id", fields.get("id"), r"[A-Za-z0-9._:~-]{1,250}")
        for name in fields.keys() & {"kind", "serialKey", "fairTenant"}:
            _check_name(name, fields[name])
        self.id: str = fields["id"]
        self.kind: str = fields["kind"]
        self.key: str | None = fields.get("serialKey")
        self.mode: str | None = fields.get("serialMode")
        _require(self.mode in (None, "debounce", "singleton"), "serialMode", self.mode, "debounce or singleton")
        self.key_wait = _duration("key_wait", fields["serialWait"], 1, _MONTH) if "serialWait" in fields else math.inf
        _require(self.key or not fields.keys() & {"serialMode", "serialWait"}, "the key", self.key,
                 "one to a task with debounce, singleton or key_wait")
        self.payload = _bytes_of(fields, "payload")
        self.retries: int = fields.get("retries", 0)
        _require(self.retries in range(101), "retries", self.retries, "0 to 100")
        backoff = fields.get("backoff", {"first": "200ms", "longest": "30s"})
        _require(isinstance(backoff, dict), "backoff", backoff, "its 'first' and its 'longest' pause")
        self.backoff = [_duration(f"backoff.{it}", backoff.get(it), 1, _MONTH) for it in ("first", "longest")]
        self.timeout = _duration("timeout", fields["timeout"], 100, _MONTH) if "timeout" in fields else 0
        self.not_before = _time("notBefore", fields.get("notBefore", "0s"), now)
        self.deadline = _time("deadline", fields["deadline"], now) if "deadline" in fields else math.inf
        self.tags: dict[str, str] = {}
        _require(isinstance(tags := fields.get("tags", {}), dict), "tags", tags, "names with values")
        for name, value in tags.items():
            self.tag(name, value)
        try:
            self.headers = _checked_headers(fields.get("taskHeaders", {}))
        except ValueError as error:
            raise MeshError(f"task '{self.id}' is invalid: {error}", 400, "invalid") from None
        if fields.keys() & {"traceparent", "tracestate"}:
            _check_name("traceparent", fields.get("traceparent"), "00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}")

        self.seed = uuid.uuid4().hex  # of the idempotency keys
        self.end = ""  # "completed", "failed", "stuck", "cancelled" or "expired", once the task has ended
        self.result = b""
        self.error = ""  # of the latest failed attempt
        self.token = 0  # of the run that holds the task
        self.progress: str | None = None
        self.attempt = self.failures = 0  # each run counts as an attempt, also after a wait
        self.history = {_EntryKind.NOTE.entry(): b""}  # never empty, so a run announces its very first steps, too
        self.timers: dict[str, float] = {}
        self.awaited: list[str] = []
        self.has_begun = False  # whether a cancel leads to a clean-up
        self.signals: dict[_Sender, _Letter] = {}
        self.replies: dict[_Sender, bytes | _Rejection] = {}
        self.senders: dict[str, _Sender] = {}  # by the entry of the signal
        self.kept_aside: dict[str, _Sender] = {}  # the same for those that an earlier history has set aside
        self.starting: set[_Sender] = set()  # the signals of signal-or-start
        self.first_signals: set[_Sender] = set()  # those with which the task has begun
        self.next_fields: Json = {}  # the task that they start if the handler leaves them
        self.stream = _Stream()
        self.parent: _Record | None = None
        self.entry = ""  # gets the result in the parent's history
        self.is_attached = False  # whether the mesh cancels it with its parent
        self.children: list[_Record] = []
        self.cleanup: _Record | None = None
        self.stopped: _Record | None = None  # in a clean-up
        self.has_inherited_key = False  # whether the key has come straight from the stopped task
        self.keyed_results: set[str] = set()  # the entries that have the results of children with keys
        self.superseded_by = ""
        self.cleans_after: list[_Record] = []
        self.gives_up_at = math.inf  # ends the wait for those clean-ups, or for a key
        self.votes: dict[str, bool] = {}
        self.has_replaced_others = False  # as the winner of a debounce
        self.has_exact_kind = False  # by the handler of its latest run
        self.stops_as = ""  # the status with which an exact task ends after its cancel
        self.put_off_stop = ""  # the same status, while the run of a child without entries may still complete
        self.is_spared = False  # whether this job goes on after its parent's cancel
        self.has_new_cancel = False  # whether that cancel has come after the latest claim
        self.defective_since: float | None = None  # the beginning of its wait for a fix
        self.is_settled = False  # whether its last run has left nothing to stop or to undo

    def has_exact_mark(self) -> bool:
        return _EXACT_STEP in self.history and not self.stopped

    def is_stuck(self) -> bool:
        return self.end == "stuck"

    def awaits_retry(self) -> bool:
        return self.end in ("failed", "stuck")

    def obstacle_to_retry(self) -> str:
        """Returns why the ending of a failed task or of its parent allows no retry; empty if it does."""
        parent, ending = self.parent if self.is_attached else None, _EntryKind.UNWIND.entry()
        if self.end == "failed" and ending in self.history:
            return f"task '{self.id}' has undone its work"
        if self.end == "failed" and parent and parent.has_exact_mark() and (
                parent.has_ended_for_good() or parent.history.keys() & {ending, _EntryKind.FAILED.entry(self.entry)}):
            return f"the parent of task '{self.id}' has gone on without it"
        return ""

    def announcement_of(self, call: str) -> _Announcement:
        return _Announcement.parse(self.history.get(_EntryKind.ANNOUNCED.entry(call), b"").decode())

    def has_ended_for_good(self) -> bool:
        return bool(self.end) and not self.awaits_retry()

    def status(self) -> str:
        """Returns the status that a client sees, which has no word for a stuck task."""
        return "failed" if self.is_stuck() else self.end or ("running" if self.token else "queued")

    def has_stakes(self) -> bool:
        stakes = (_EntryKind.ANNOUNCED, _EntryKind.CANCEL, _EntryKind.UNWIND, _EntryKind.NEXT_KEY_STATE)
        return self.has_exact_mark() and not self.is_settled and (
            any(_kind_of(it) in stakes for it in self.history) or any(it.is_attached for it in self.children))

    def ends_after_cleanup(self) -> bool:
        """Returns whether the parent hears of a cancel only after the clean-up, which may do all of the work."""
        return bool(self.key or (self.parent and self.parent.has_exact_mark()))

    def warnings(self) -> list[str]:
        return _parse_warnings(self.history.get(_EntryKind.WARNINGS.entry(), b"").decode())

    def warn(self, warning: str) -> None:
        self.store(_EntryKind.WARNINGS.entry(), _encode_warnings([*self.warnings(), warning]))

    def fix_mark(self) -> _FixMark:
        return _FixMark.parse(self.history.get(_EntryKind.FIX.entry(), b"").decode())

    def has_own_retries(self) -> bool:
        return bool(self.retries) or "backoff" in self.fields

    def attempts(self) -> Json:
        """Returns the fields of a claim by which a run knows its last attempt, and whether it can time out."""
        own = {"ownRetries": self.retries} if self.has_own_retries() else {}
        pauses = {"ownPauses": self.backoff} if "backoff" in self.fields else {}
        return {"failures": self.failures, "needsPolicy": bool(self.timeout and not own), **own, **pauses}

    def tag(self, name: str, value: str) -> None:
        _check_name("the name of a tag", name)
        _check_name(f"the tag '{name}'", value, r"(?s).{1,200}")
        _require(name in self.tags or len(self.tags) < 16, "the 17th tag", name, "a task at most 16")
        self.tags[name] = value

    def summary(self) -> Json:
        """Returns what both a worker and a client see."""
        shown = ("id", "kind", "serialKey", "fairTenant", "taskHeaders", "traceparent", "tracestate")
        named: Json = {it: self.fields[it] for it in shown if self.fields.get(it)}
        tags = {"tags": dict(self.tags)} if self.tags else {}
        return {**named, **tags, "attempt": self.attempt, **_field("payload", self.payload)}

    def policy(self) -> _Policy:
        """Returns the kind's policy, in which the task's own values come first."""
        retries, timeout, *backoff = _Policy.parse(self.history.get(_EntryKind.POLICY.entry(), b"").decode())
        if self.has_own_retries():
            retries, backoff = self.retries, self.backoff
        return _Policy(retries, self.timeout or timeout, *backoff)

    def add_child(self, child_id: str, request: Json, now: float) -> _Record:
        fields = request["task"]
        child = _Record({"fairTenant": self.fields.get("fairTenant"), **fields, "id": child_id,
                         "taskHeaders": {**self.headers, **(fields.get("taskHeaders") or {})},
                         "tags": {**self.tags, **(fields.get("tags") or {})}}, now)
        child.parent, child.entry, child.is_attached = self, request["name"], not request.get("detached")
        if self.fix_mark().source and (child.is_attached or request.get("owned")):
            child.store(_EntryKind.FIX.entry(), _FixMark("parent").encode())
        started = _StartedChild(child.id, request["check"], child.is_attached)
        self.store(_EntryKind.START.entry(child.entry), started.encode())
        self.children.append(child)
        return child

    # -- the history

    def page(self, first: int = 0) -> list[Json]:
        return [{"name": name, **_field("value", it)}
                for name, it in itertools.islice(self.history.items(), first, None)]

    def append(self, name: str, value: bytes = b"") -> None:
        """Adds an entry that hides an earlier one of its name."""
        if self.history.pop(name, None) is not None and self._wide_from() is not None:
            self.awaited = []  # the positions have moved
        self.history[name] = value

    def store(self, name: str, value: bytes = b"") -> None:
        if _kind_of(name).is_replacing:
            self.history[name] = value
        elif name not in self.history:
            self.history[name], self.has_begun = value, True
            if _is_of_call(name):
                self.store(_EntryKind.NOTE.entry(), _WaitNote(self._wait_note().working).encode())

    def _wait_note(self) -> _WaitNote:
        return _WaitNote.parse(self.history[_EntryKind.NOTE.entry()].decode())

    def wait_for(self, entries: list[str]) -> None:
        self.awaited, self.has_begun = entries, True
        awaited = [_EntryKind.RETRY.parts(it)[0] if _kind_of(it) is _EntryKind.RETRY else it for it in entries]
        if self.stops_as and not self.has_new_cancel and _EntryKind.CANCELLED.entry() not in self.history:
            awaited = list(self._wait_note().awaited)
        self.store(_EntryKind.NOTE.entry(), _WaitNote(awaited=awaited).encode())

    def _wide_from(self) -> int | None:
        """Returns the position from which each event ends the wait, if it has one."""
        is_wide = self.awaited and _kind_of(self.awaited[-1]) is _EntryKind.MORE
        return int(_EntryKind.MORE.subject(self.awaited[-1])) if is_wide else None

    def is_waiting(self) -> bool:
        if (first := self._wide_from()) is not None and any(
                _kind_of(it).is_event for it in itertools.islice(self.history, first, None)):
            return False
        return bool(self.awaited) and not any(it in self.history or self.history.get(_EntryKind.ENDED.entry(it))
                                              for it in self.awaited)

    def end_timers(self, now: float) -> None:
        for name, due in sorted(self.timers.items(), key=lambda it: it[1]):
            if due <= now:
                self.history[name] = b""
                del self.timers[name]

    def undo(self, step: str) -> None:
        """Removes a failure that the handler has thrown after all, with the pauses that followed it."""
        for name in list(itertools.dropwhile(lambda it: it != _EntryKind.FAILED.entry(step), self.history)):
            if _kind_of(name) is _EntryKind.FAILED or _starts_pause(name):
                for entry in (name, _EntryKind.START.subject(name)):
                    self.history.pop(entry, None)
                    self.timers.pop(entry, None)

    def take_late_signal(self) -> bool:
        """Lets a signal win against the time-out on which the run has ended. Returns whether there is one."""
        note = self._wait_note()
        if note.lapsed and note.lapsed not in self.history and not self.stops_as:
            for name in self.history:
                if name in note.awaited[1:] and not self._is_aside(name):
                    self.store(note.lapsed, name.encode())
                    return True
        return False

    def add_signal(self, letter: _Letter) -> None:
        entry = next(it for n in itertools.count(1) if (it := _signal_entry(letter.name, n)) not in self.history)
        if letter.headers:  # a run reads neither the id nor the checksum
            self.history[_EntryKind.SENT.entry(f"{letter.name}:{uuid.uuid4()}")] = _encode_sent(letter.headers)
        self.history[entry], self.signals[letter.sender], self.senders[entry] = letter.value, letter, letter.sender

    def store_answer(self, name: str, value: bytes) -> None:
        """Stores reply:X, rejected:X or aside:X, and keeps the answer for the sender of X."""
        is_aside = (kind := _kind_of(name)) is _EntryKind.ASIDE
        self.store(name, value if is_aside else b"")
        if sender := self.senders.get(kind.subject(name)):
            self.replies[sender] = value if kind is _EntryKind.REPLY else _Rejection(value.decode(), is_aside)

    def has_taken(self, signal: str) -> bool:
        return any(it.entry(signal) in self.history for it in (_EntryKind.TAKEN, _EntryKind.HEARD))

    def _is_aside(self, signal: str) -> bool:
        return _EntryKind.ASIDE.entry(signal) in self.history

    def mark_starting(self, sender: _Sender, fields: Json, is_first: bool) -> None:
        self.starting.add(sender)
        self.next_fields = fields
        if is_first:
            self.first_signals.add(sender)

    def unused_signals(self) -> list[_Sender]:
        """Returns the signals without an effect. A task that takes none of its first ones uses up the oldest."""
        spent = {it for entry, it in self.senders.items() if self.has_taken(entry) or self._is_aside(entry)}
        if not spent & self.first_signals:
            spent.update([it for it in self.senders.values() if it in self.first_signals][:1])
        return [it for it in self.senders.values() if it not in spent]

    def put_results_before_cancel(self) -> None:
        """Keeps a child that has completed from passing for cancelled."""
        for name in list(itertools.dropwhile(lambda it: it != _EntryKind.CANCEL.entry(), self.history)):
            if _kind_of(name) is not _EntryKind.CHILD:
                self.append(name, self.history[name])

    def start_afresh(self, payload: bytes, last_taken: list[str]) -> None:
        old, senders, taking = self.history, self.senders, set(map(_signal_in, last_taken))
        self.history, self.senders, self.timers = {_EntryKind.NOTE.entry(): b""}, {}, {}
        self.payload, self.error, self.failures, self.has_begun = payload, "", 0, True
        self.seed = uuid.uuid4().hex
        self.keyed_results.clear()
        for entry, value in old.items():
            if entry in (_EntryKind.STATE.entry(), _EntryKind.WARNINGS.entry(), _EXACT_STEP, _EntryKind.CANCEL.entry(),
                         _EntryKind.FIX.entry()):
                self.history[entry] = value
            elif entry in senders and _EntryKind.ASIDE.entry(entry) in old:
                places = (f"parked:{_signal_in(entry)}:{it}" for it in itertools.count(1))
                self.kept_aside[next(it for it in places if it not in self.kept_aside)] = senders[entry]
            elif entry in senders and _signal_in(entry) not in taking:
                self.add_signal(self.signals[senders[entry]])
            if entry in last_taken:
                taking.remove(_signal_in(entry))
        if not self.first_signals <= set(self.senders.values()):
            self.first_signals.clear()
