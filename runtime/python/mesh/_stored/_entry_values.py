"""The one reader and the one writer of each entry value with several parts. _Policy and _CachedClaim are two more."""

from __future__ import annotations

import json
from typing import Mapping, NamedTuple, Sequence

from .._core._values import Json, _dump
from ._entries import _EntryKind, _kind_of


class _Announcement(NamedTuple):
    """The value of ANNOUNCED."""

    key: str = "-"  # a child has no idempotency key
    has_undo: bool = False
    is_at_most_once: bool = False
    is_job: bool = False

    @staticmethod
    def parse(text: str) -> _Announcement:
        words = text.split()[1:]
        return _Announcement(text.partition(" ")[0], "undo" in words, "once" in words, "job" in words)

    def encode(self) -> bytes:
        return (self.key + " undo" * self.has_undo + " once" * self.is_at_most_once + " job" * self.is_job).encode()


class _FixMark(NamedTuple):
    """The value of FIX."""

    source: str  # "kind" or "parent"; empty for a task without the mark
    is_counted: bool = False  # whether the handler's kind names its retries

    @staticmethod
    def parse(text: str) -> _FixMark:
        source, *rest = text.split(" ")
        return _FixMark(source, "counted" in rest)

    def encode(self) -> bytes:
        return (self.source + " counted" * self.is_counted).encode()


class _StartedChild(NamedTuple):
    """The value of a child's START."""

    id: str
    check: str
    is_attached: bool  # whether the mesh cancels it with its parent

    @staticmethod
    def parse(text: str) -> _StartedChild:
        task_id, check, tie = text.split(" ")[:3]
        return _StartedChild(task_id, check, tie == "attached")

    def encode(self) -> bytes:
        return f"{self.id} {self.check} {'attached' if self.is_attached else 'detached'}".encode()


class _Heard(NamedTuple):
    """The value of HEARD."""

    place: str
    is_unshielded: bool  # whether the listener is outside uncancellable(), although all paused waits are inside

    @staticmethod
    def parse(text: str) -> _Heard:
        place = text.removesuffix(" unshielded")
        return _Heard(place, place != text)

    def encode(self) -> bytes:
        return (self.place + " unshielded" * self.is_unshielded).encode()


class _Reason(NamedTuple):
    """The value of the UNWIND that begins an ending."""

    cause: str  # "return", "cancel" or "failure"
    error: str = ""

    @property
    def is_return(self) -> bool:
        return self.cause == "return"

    @property
    def is_failure(self) -> bool:
        return self.cause == "failure"

    @staticmethod
    def parse(text: str) -> _Reason | None:
        return _Reason(*text.split(" ", 1)) if text else None

    def encode(self) -> bytes:
        return (f"{self.cause} {self.error}" if self.is_failure else self.cause).encode(errors="replace")


class _WaitNote(NamedTuple):
    """Where a handler stands: the value of the entry NOTE."""

    working: Sequence[str] = ()  # steps
    awaited: Sequence[str] = ()  # entries
    lapsed: str = ""  # the entry FIRST of a wait that has timed out; `awaited` then has its timer and its signals

    @staticmethod
    def parse(text: str) -> _WaitNote:
        working, awaited, lapsed = [], [], ""
        for word in text.split():
            kind = _kind_of(word)
            if kind is _EntryKind.START:
                working.append(kind.subject(word))
            elif kind is _EntryKind.FIRST:
                lapsed = word
            elif kind is not _EntryKind.MORE:
                awaited.append(word)
        return _WaitNote(working, awaited, lapsed)

    def encode(self) -> bytes:
        words = [self.lapsed, *map(_EntryKind.START.entry, self.working), *self.awaited]
        return " ".join(filter(None, words)).encode()


class _FailureNote(NamedTuple):
    """The value of LAST_FAILURE."""

    token: int  # of the run that has failed
    frozen: bytes

    @staticmethod
    def parse(value: bytes) -> _FailureNote:
        token, _, frozen = value.partition(b" ")
        return _FailureNote(int(token or 0), frozen)

    def encode(self) -> bytes:
        return b"%d %s" % self


class _CacheNote(NamedTuple):
    """The value of the request CACHED."""

    length: int  # of the cached history
    is_parked: bool

    @staticmethod
    def parse(text: str) -> _CacheNote:
        length, *words = text.split()
        return _CacheNote(int(length), "kept" in words)

    def encode(self) -> bytes:
        return b"%d" % self.length + b" kept" * self.is_parked


def _parse_sent(value: bytes) -> dict[str, str]:
    """Returns the sender's headers from the value of SENT. The first line is the mesh's own."""
    return dict(json.loads(value.partition(b"\n")[2] or b"{}"))


def _encode_sent(headers: Mapping[str, str]) -> bytes:
    return b"0\n" + _dump(headers)


def _parse_warnings(text: str) -> list[str]:
    return text.splitlines()


def _encode_warnings(warnings: Sequence[str]) -> bytes:
    return "\n".join(warnings).encode()


def _parse_checkpoints(note: str | bytes) -> Json:
    """Returns the checkpoints by their steps. Raises TypeError or ValueError for the form of another library."""
    return dict(json.loads(note or "{}"))


def _encode_checkpoints(by_step: Mapping[str, str]) -> bytes:
    return json.dumps(by_step, ensure_ascii=False, separators=(",", ":")).encode(errors="backslashreplace")
