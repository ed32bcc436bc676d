"""Tests the text with which the reader of a stream ends."""

from __future__ import annotations

import unittest
from typing import Any, Callable

import mesh
from mesh.testing import WorkflowKit


def text_of(handler: Callable[[mesh.Task], Any]) -> str:
    kit = WorkflowKit()
    kit.worker.handle("chat")(handler)
    shown: list[mesh.StreamEvent] = []
    for event in kit.client.stream(kit.client.submit("chat")):
        shown = [it for it in shown if not event.withdraws(it)] + [event]
    return "".join(it.text for it in shown)


def byte_by_byte(text: str, fails_at: int) -> Callable[[mesh.Task], None]:
    """Returns work that fails once between a byte and its checkpoint."""
    failures = [OSError("down")]

    def work(task: mesh.Task) -> None:
        data = text.encode()
        for position in range(task.checkpoint(0), len(data)):
            task.emit(data[position:position + 1])
            if position == fails_at and failures:
                raise failures.pop()
            task.save_checkpoint(position + 1)

    return work


class StreamText(unittest.TestCase):
    def test_a_resumed_step_shows_each_character_once(self) -> None:
        text = "a\u20ac\U0001f600b"
        for position in range(len(text.encode())):
            work = byte_by_byte(text, position)
            self.assertEqual(text_of(lambda task, work=work: task.step("a", work, task, retries=1)), text)

    def test_a_caught_failure_leaves_only_the_text_of_its_fallback(self) -> None:
        def handler(task: mesh.Task) -> None:
            try:
                task.step("a", byte_by_byte("first", 3), task, retries=0)
            except OSError:
                task.step("b", task.emit, "other")

        self.assertEqual(text_of(handler), "other")

    def test_a_character_stays_whole_across_the_text_of_other_steps(self) -> None:
        def handler(task: mesh.Task) -> None:
            task.emit(b"\xe2")
            task.step("a", lambda: [task.emit(it) for it in (b"\xc3", b"\xa4")])
            task.emit(b"\x82\xac")

        self.assertEqual(text_of(handler), "\u00e4\u20ac")
