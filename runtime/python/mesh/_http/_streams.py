"""The events of a task's stream."""

from __future__ import annotations

import base64
import codecs
from typing import Iterator, Literal

from .._core._errors import _flat_name
from .._core._values import Json

_MAX_CHUNK_BYTES = 64 * 1024


class StreamEvent:
    """An event of Client.stream(). Its `type` is one of these:

    chunk: the handler has emitted `data` in `step`, which is empty outside steps
    reset: a try of `step` does not count, so drop the chunks that this event withdraws()
    gap: older events are no longer kept
    end: the task has ended with `status`

    To resume behind an event, give its `number` to stream() as `after`.
    """

    __module__ = _flat_name(__name__)

    def __init__(self, fields: Json) -> None:
        self.type: Literal["chunk", "reset", "gap", "end"] = fields["type"]
        self.number: int = fields["number"]
        self.step: str = fields.get("step", "")
        self.data: bytes = base64.b64decode(fields.get("base64", "")) or fields.get("text", "").encode()
        self.status: str | None = fields.get("status")
        self._fields = fields
        self._characters = self.data

    @property
    def text(self) -> str:
        """The text of a chunk; empty for other events. Raises UnicodeDecodeError unless it is UTF-8.

        A character that is split over chunks of a step belongs to the last of them.
        """
        return self._characters.decode()

    def withdraws(self, earlier: StreamEvent) -> bool:
        """Returns whether this is a reset that takes an earlier chunk back."""
        return ((self.type, earlier.type) == ("reset", "chunk") and earlier.step == self.step
                and self._fields["from"] <= earlier.number < self.number)

    def __repr__(self) -> str:
        return f"StreamEvent({self._fields})"


class _WholeCharacters:
    """Joins the characters that are split over the chunks of a step, for one reader."""

    MAX_REMEMBERED = 10_000

    def __init__(self) -> None:
        self._begun: dict[str, tuple[int, bytes]] = {}  # by step: its last chunk, and the unfinished character
        self._before: dict[int, bytes] = {}  # by chunk: the unfinished character in front of it, for a reset

    def follow(self, event: StreamEvent) -> StreamEvent:
        last, begun = self._begun.pop(event.step, (0, b""))
        if event.type == "chunk":
            if begun:
                self._before[event.number] = begun
            last, begun = event.number, self._cut(event, begun)
        elif last >= event._fields["from"]:
            begun = self._before.get(event._fields["from"], b"")
        self._begun[event.step] = last, begun
        if len(self._begun) > self.MAX_REMEMBERED:
            del self._begun[next(iter(self._begun))]
        if len(self._before) > self.MAX_REMEMBERED:
            del self._before[next(iter(self._before))]
        return event

    @staticmethod
    def _cut(chunk: StreamEvent, begun: bytes) -> bytes:
        """Gives a chunk the characters that it completes, and returns the bytes behind those."""
        joined = begun + chunk.data
        try:
            whole = codecs.utf_8_decode(joined, "strict", False)[1]
        except UnicodeDecodeError:  # the handler emits other bytes than text
            return b""
        chunk._characters = joined[:whole]
        return joined[whole:]


def _events_of(page: Json, characters: _WholeCharacters) -> Iterator[StreamEvent]:
    if page["gap"]:
        last_lost = page["events"][0]["number"] - 1 if page["events"] else page["last"]
        yield StreamEvent({"type": "gap", "number": last_lost})
    yield from (characters.follow(StreamEvent(it)) for it in page["events"])
    if "end" in page:
        yield StreamEvent({"type": "end", "number": page["last"], "status": page["end"]})
