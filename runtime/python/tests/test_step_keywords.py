"""The keywords that may be options of a step, or arguments of its work."""

from __future__ import annotations

import dataclasses
import functools
import itertools
import logging
import sys
import unittest
from typing import Any, Callable

import mesh
from mesh.testing import WorkflowKit

logging.getLogger("mesh").setLevel(logging.ERROR)


def save(text: str, id: int = 0) -> int:
    return id


async def save_later(text: str, *, id: int = 0) -> int:
    return id


def decorated(work: Callable[..., int], *added: str) -> Callable[..., int]:
    return functools.wraps(work)(lambda *args, **keywords: work(*added, *args, **keywords))


@dataclasses.dataclass
class Shelf:
    text: str
    id: int = 0

    def __call__(self, text: str, id: int = 0) -> int:
        return id


def run(call: Callable[[Any], Any], is_async: bool = False, is_exact: bool = True) -> tuple[Any, list[str]]:
    """Returns the result and the warnings of a handler with one call."""
    async def awaiting(task: mesh.AsyncTask) -> Any:
        return await call(task)

    kit, kind = WorkflowKit(), mesh.Kind("shelve", exact=is_exact, retries=0)
    kit.worker.handle(kind)(awaiting if is_async else lambda task: call(task))
    kit.client.submit(kind, id="t")
    kit.run_until_idle()
    view = kit.client.get("t")
    return view.get("error") or kit.client.result("t"), view.get("warnings", [])


def step(work: Callable[..., Any], *args: Any, **keywords: Any) -> Callable[[Any], Any]:
    return lambda task: task.step("save", work, *args, **keywords)


@unittest.skipIf(sys.version_info < (3, 10), "exact kinds need Python 3.10")
class StepKeywords(unittest.TestCase):
    def test_work_that_misses_its_id_gets_a_warning(self) -> None:
        works = [save, save_later, decorated(save), functools.partial(save), functools.lru_cache(save), Shelf(""),
                 Shelf("").__call__]
        for work, is_async in itertools.product(works, (False, True)):
            with self.subTest(work=work, is_async=is_async):
                result, [warning] = run(step(work, "a", id=7), is_async)
                self.assertEqual(0, result)
                self.assertIn("step 'save' takes id= as its own option", warning)

    def test_a_constructor_and_a_required_parameter_get_it_too(self) -> None:
        for call in (step(Shelf, "a", id=7), step(lambda id: id, id=7)):
            self.assertIn("takes id=", run(call)[1][0])

    def test_a_loop_gets_one_warning(self) -> None:
        _, warnings = run(lambda task: task.all([task.start("save", save, "a", id=it) for it in range(3)]))
        self.assertEqual(1, len(warnings))

    def test_work_that_gets_its_id_or_names_none_gets_no_warning(self) -> None:
        calls: list[tuple[Any, ...]] = [
            (save, "a", 7), (functools.partial(save, id=7), "a"), (functools.partial(save, "a"), 7),
            (Shelf(""), "a", 7), (decorated(save), "a", 7), (decorated(save, "a"), 7), (abs, -7), (int, "7"),
            (lambda **keywords: 7,), (lambda **id: 7,), (lambda id=7, /: id,)]
        for call in calls:
            with self.subTest(call=call):
                self.assertEqual((7, []), run(step(*call, id=7)))
        self.assertEqual((0, []), run(step(save, "a")))

    def test_each_such_option_goes_to_the_work_or_gets_a_warning(self) -> None:
        def count(id: Any = 0, undo: Any = 0, repeatable: Any = 0, heartbeat_timeout: Any = 0,
                  do_not_retry: Any = 0) -> int:
            return sum(map(bool, (id, undo, repeatable, heartbeat_timeout, do_not_retry)))

        options = {"id": 7, "undo": repr, "repeatable": True, "heartbeat_timeout": 600, "do_not_retry": (OSError,)}
        for keyword, value in options.items():
            with self.subTest(keyword):
                call = step(count, **{keyword: value})
                self.assertEqual((1, []), run(call, is_exact=False))
                result, [warning] = run(call)
                self.assertEqual(0, result)
                self.assertIn(f"takes {keyword}=", warning)
