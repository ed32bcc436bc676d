"""The names in a history. No other module builds or parses them; docs/internals/histories.md says what they mean."""

from __future__ import annotations

import enum
import functools
import hashlib
import re
import uuid
from typing import Literal


class _Trait(enum.Enum):
    """A property of a kind of entries."""

    BY_HANDLER = enum.auto()  # the entry records what the handler has done, and counts against the history's bounds
    REPLAYED = enum.auto()  # each later run must meet the entry
    CALL = enum.auto()  # the entry ends the wait that the note describes
    TIMER = enum.auto()  # the entry says that a timer is over
    EVENT = enum.auto()  # the entry comes from outside the run, and may end a wait
    REPLACING = enum.auto()  # the mesh keeps only the latest value


_BY_HANDLER, _REPLAYED, _CALL, _TIMER, _EVENT, _REPLACING = _Trait


class _EntryKind(enum.Enum):
    """The prefix and the traits of each kind of entries. The rest of an entry's name is its subject."""

    # The calls of a handler.
    STEP = "", _BY_HANDLER, _REPLAYED
    FAILED = "failed:", _BY_HANDLER, _REPLAYED
    UNSEEN = "unseen:", _BY_HANDLER, _REPLAYED
    START = "start:", _BY_HANDLER, _REPLAYED, _CALL  # the start of a retry is no call, see _is_of_call()
    TAKEN = "taken:", _BY_HANDLER, _REPLAYED, _CALL
    HEARD = "heard:", _BY_HANDLER, _REPLAYED, _CALL
    ASIDE = "aside:", _BY_HANDLER
    REJECTED = "rejected:", _BY_HANDLER, _REPLAYED, _CALL
    FIRST = "first:", _BY_HANDLER, _REPLAYED, _CALL
    VERSION = "version:", _BY_HANDLER, _REPLAYED, _CALL
    REPLY = "reply:", _BY_HANDLER, _REPLAYED, _CALL
    CANCELLED = "cancelled:", _BY_HANDLER, _REPLAYED, _CALL
    STICKY_CANCEL = "cancelled:sticky", _BY_HANDLER, _REPLAYED, _CALL
    ANNOUNCED = "announced:", _BY_HANDLER, _REPLAYED
    UNWIND = "unwind:", _BY_HANDLER, _REPLAYED, _CALL  # without a number, it has a _Reason
    UNDONE = "undone:", _BY_HANDLER, _REPLAYED
    STANDS = "stands:", _BY_HANDLER
    STOP = "stop:", _BY_HANDLER, _REPLAYED, _CALL
    SEND = "send:", _BY_HANDLER, _REPLAYED, _CALL

    # The reports of a run to the mesh.
    BEGUN = "begun:"
    STATE = "state:", _REPLACING
    NOTE = "note:", _REPLACING  # a _WaitNote; also stands for the notes of other libraries
    POLICY = "note:policy", _REPLACING
    LAST_FAILURE = "note:failure", _REPLACING
    NEXT_KEY_STATE = "note:key", _REPLACING
    STATE_COUNTS = "note:counts", _REPLACING
    TYPES = "note:types", _REPLACING
    WARNINGS = "note:warnings", _REPLACING
    STACK = "note:stack", _REPLACING
    CALLS = "note:calls", _REPLACING
    CHECKPOINTS = "note:checkpoints", _REPLACING
    FIX = "note:fix", _REPLACING  # a _FixMark

    # Requests that add no entry.
    TAG = "note:tag:"
    UNTAG = "note:untag:"
    CHUNK = "note:chunk:"
    LATE = "note:late:"
    UNDO = "note:undo"
    WORKING = "note:working"
    LAST_ATTEMPT = "note:last"
    TRY = "note:try"
    DECIDED = "note:decided"
    SETTLED = "note:settled"
    UNCANCELLABLE = "note:uncancellable"
    BATCH = "note:batch"
    BATCHED = "note:batch:"
    CACHED = "note:cached"  # also the first step of a _CachedClaim

    # The entries that the mesh and the senders of signals add.
    SLEEP = "sleep:", _REPLAYED, _TIMER, _EVENT
    TIMER = "timer:", _REPLAYED, _TIMER, _EVENT
    RETRY = "retry:", _REPLAYED, _TIMER, _EVENT
    LOST = "lost:", _REPLAYED, _TIMER, _EVENT
    CHILD = "child:", _REPLAYED, _EVENT
    RUN = "run:", _REPLAYED  # a child that only the Java library starts
    SIGNAL = "signal:", _EVENT
    SENT = "sent:"
    BACKLOG = "backlog:"
    ENDED = "ended:", _EVENT
    AFTER = "after:"
    CAUSE = "cause:"
    WINNER = "winner:"
    UNKEPT = "unkept:"
    UNKNOWN = "unknown:"
    REFUSED = "refused:"
    SUPPLIED = "supplied:"
    KEY_STATE = "key:"
    RETRIED = "retried:"
    CANCEL = "cancel:"
    UPGRADED = "upgraded:"

    # Calls that have no entry. Their names occur as the value of CANCELLED.
    ALL = "all:"
    UNTIL = "until:"
    CONTINUE_AS_NEW = "continueAsNew:"

    MORE = "more:"  # in a wait, stands for each event from a position on
    OTHER = ":"  # any prefix that this library ignores

    def __init__(self, prefix: str, *traits: _Trait) -> None:
        self.prefix = prefix
        self.is_by_handler = _BY_HANDLER in traits
        self.is_replayed = _REPLAYED in traits
        self.is_call = _CALL in traits
        self.is_timer = _TIMER in traits
        self.is_event = _EVENT in traits
        self.is_replacing = _REPLACING in traits

    def entry(self, subject: str = "") -> str:
        """Returns the name of an entry of this kind."""
        return self.prefix + subject

    def numbered(self, subject: str, number: int) -> str:
        """Returns a name like retry:charge:2, or like sleep:2 for an empty subject."""
        return f"{self.prefix}{subject}:{number}" if subject else f"{self.prefix}{number}"

    def subject(self, entry: str) -> str:
        """Returns a name without this kind's prefix."""
        return entry.removeprefix(self.prefix)

    def parts(self, entry: str) -> list[str]:
        """Returns the parts of the subject, such as the step and the number of a retry."""
        return self.subject(entry).split(":")

    def wraps(self, entry: str, *kinds: _EntryKind) -> bool:
        """Returns whether an entry is of this kind, and its subject is an entry of one of those kinds."""
        return _kind_of(entry) is self and _kind_of(self.subject(entry)) in kinds


_KINDS_BY_PREFIX = {it.prefix: it for it in _EntryKind}
_EXACT_STEP = "mesh.exact"  # marks the history of exact runs
_RETIRED = b"retired"  # the value of a VERSION that later code may leave out
_ESCAPED_IN_ID = re.compile(rb"[^A-Za-z0-9.-]")


@functools.lru_cache(maxsize=4096)
def _kind_of(entry: str) -> _EntryKind:
    """Returns the kind with the longest prefix that fits a name."""
    head, colon, rest = entry.partition(":")
    if not colon:
        return _EntryKind.STEP
    second, colon, _ = rest.partition(":")
    return _KINDS_BY_PREFIX.get(f"{head}:{second}{colon}") or _KINDS_BY_PREFIX.get(head + ":", _EntryKind.OTHER)


def _must_be_met(entry: str, value: bytes) -> bool:
    return (kind := _kind_of(entry)).is_replayed and not (value == _RETIRED and kind is _EntryKind.VERSION)


def _is_of_call(entry: str) -> bool:
    """Returns whether a call of the handler has added an entry."""
    return _kind_of(entry).is_call and not _EntryKind.START.wraps(entry, _EntryKind.RETRY, _EntryKind.LOST)


def _starts_pause(entry: str) -> bool:
    """Returns whether an entry is the start of a timer that the handler itself has asked for."""
    return _EntryKind.START.wraps(entry, _EntryKind.SLEEP, _EntryKind.TIMER)


def _shows_steps(entry: str) -> bool:
    """Returns whether an entry tells the mesh that the handler uses steps."""
    return entry == _EntryKind.BEGUN.entry() or _kind_of(entry).is_by_handler


def _shows_run(entry: str, value: bytes) -> bool:
    """Returns whether an entry shows that a history has begun, and so keeps the rules of its first run."""
    if entry == _EntryKind.NOTE.entry():
        return bool(value)  # a task that continues as new begins with an empty note
    return (kind := _kind_of(entry)).is_replayed or kind in (_EntryKind.BEGUN, _EntryKind.CANCEL, _EntryKind.UPGRADED)


def _name_with_id(name: str, call_id: str) -> str:
    """Returns NAME~ID. Raises UnicodeEncodeError for a lone surrogate."""
    data = call_id.encode()
    text = _ESCAPED_IN_ID.sub(lambda it: b"_%02X" % it[0][0], data).decode()
    return name + "~" + (text if len(text) <= 64 else f"{text[:31]}~{hashlib.sha256(data).hexdigest()[:32]}")


def _is_of_timed_wait(entry: str, signal: str) -> bool:
    """Returns whether an entry belongs to a wait for a signal with a time-out."""
    timer, first = _EntryKind.TIMER.entry(f"{signal}:"), _EntryKind.FIRST.entry(f"{signal}:")
    return entry.startswith((_EntryKind.START.entry(timer), first))


def _series_of(entry: str) -> str:
    """Returns a numbered name without its number."""
    return entry.rpartition(":")[0]


def _step_ended_by(entry: str) -> str | None:
    """Returns the step whose try has ended with an entry, if there is one."""
    kind = _kind_of(entry)
    is_outcome = kind in (_EntryKind.STEP, _EntryKind.FAILED, _EntryKind.UNSEEN, _EntryKind.RETRY)
    match = re.fullmatch(r"([^:]+)(:\d+)?", kind.subject(entry)) if is_outcome else None
    return match[1] if match else None


def _signal_entry(name: str, number: int) -> str:
    return _EntryKind.SIGNAL.entry(name) + ("" if number == 1 else f":{number}")  # + takes an enum's value


def _signal_in(entry: str) -> str:
    """Returns the name of the signal that has an entry."""
    return _EntryKind.SIGNAL.parts(entry)[0]


def _number_of_signal(entry: str) -> int:
    return int([*_EntryKind.SIGNAL.parts(entry), "1"][1])


def _turn_entry(number: int, at_level_1: bool = False) -> str:
    """Returns the entry that says which of several waits has ended. Peers of 0.3 refuse a name with "~"."""
    return _EntryKind.FIRST.numbered(":turn" if at_level_1 else "~turn", number)


def _batch_entry(part: Literal["key", "result"], ticket: str) -> str:
    return _EntryKind.BATCHED.entry(f"{part}:{ticket}")


def _chunk_entry(number: int, step: str) -> str:
    return _EntryKind.CHUNK.entry(f"{number}:{step}")


def _step_of_chunk(entry: str) -> str:
    """Returns the step that has emitted a chunk; empty for the code outside steps."""
    return _EntryKind.CHUNK.parts(entry)[1]


def _idempotency_key(seed: str, step: str) -> str:
    key = bytearray(hashlib.sha256(f"{seed} {step}".encode()).digest()[:16])
    key[6], key[8] = key[6] & 0x0F | 0x80, key[8] & 0x3F | 0x80  # version 8 and the variant of RFC 9562
    return str(uuid.UUID(bytes=bytes(key)))
