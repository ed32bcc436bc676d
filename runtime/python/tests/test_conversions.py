"""The classes of other libraries, with mesh.register_class()."""

from __future__ import annotations

import dataclasses
import unittest
from datetime import date, datetime
from fractions import Fraction
from typing import Any, Optional
from unittest import mock
from zoneinfo import ZoneInfo

import internals
import mesh
from mesh.testing import WorkflowKit, both_ways


class Moment:
    """Has neither fields nor an equality."""

    def __init__(self, at: datetime) -> None:
        self.at = at


class Cents:
    def __init__(self, count: int) -> None:
        self.count = count


@dataclasses.dataclass
class Share:
    parts: dict[Fraction, list[Fraction]]
    since: Optional[Moment]
    other: Any


SPLIT = mesh.Kind("split", Share, Share, exact=True)


class Conversions(unittest.TestCase):
    def setUp(self) -> None:
        registry = mock.patch.dict(internals._registered_classes)
        registry.start()
        self.addCleanup(registry.stop)
        mesh.register_class(Fraction, str, write=str, read=Fraction)
        mesh.register_class(Moment, datetime, write=lambda it: it.at, read=Moment)

    def test_a_registered_class_travels_everywhere(self) -> None:
        third, at = Fraction(1, 3), datetime(2026, 3, 1, tzinfo=ZoneInfo("Europe/Vienna"))
        more = mesh.Signal("more", Fraction)

        def split(task: mesh.Task, share: Share) -> Share:
            share.parts[third] += [task.step("halve", lambda: third / 2, returns=Fraction), task.signal(more)]
            task.set_key_state(share)
            return task.key_state(Share)

        def test(kit: WorkflowKit) -> None:
            kit.worker.handle(SPLIT)(split)
            handle = kit.client.start(SPLIT, Share({third: []}, Moment(at), None), key="k")
            handle.signal(more, 2 * third)
            self.assertEqual({third: [third / 2, 2 * third]}, handle.result().parts)
            self.assertEqual(at.tzinfo, handle.result().since.at.tzinfo)
            self.assertIn('{"1/3":["1/6","2/3"]}', handle.get()["result"])
            self.assertNotIn("warnings", handle.get())

        both_ways(test)

    def test_a_field_of_an_exception_keeps_its_class(self) -> None:
        def pay() -> None:
            error = mesh.PermanentFailure("short")
            error.missing = Cents(5)
            raise error

        def test(kit: WorkflowKit) -> None:
            @kit.worker.handle(kind := mesh.Kind("pay", exact=True))
            def handle(task: mesh.Task) -> str:
                try:
                    return task.step("pay", pay)
                except mesh.PermanentFailure as error:
                    task.sleep(1)
                    return f"{error.missing.count} cents"

            self.assertEqual("5 cents", kit.client.run(kind))

        mesh.register_class(Cents, int, write=lambda it: it.count, read=Cents)
        both_ways(test)

    def test_a_conversion_that_loses_something_is_refused(self) -> None:
        mesh.register_class(Fraction, float, write=float, read=Fraction)
        with self.assertRaisesRegex(ValueError, "another value; let its registered functions"):
            WorkflowKit().client.start(mesh.Kind("third", Fraction, exact=True), Fraction(1, 3))

    def test_a_sender_cannot_choose_a_class_that_is_not_declared(self) -> None:
        with self.assertRaisesRegex(ValueError, "value.other changes its class from Fraction to str"):
            WorkflowKit().client.start(SPLIT, Share({}, None, Fraction(1, 3)))

    def test_an_unknown_class_names_the_remedy(self) -> None:
        with self.assertRaisesRegex(TypeError, "value.other.*complex.*register_class"):
            WorkflowKit().client.start(SPLIT, Share({}, None, 1j))

    def test_a_class_with_json_keeps_it(self) -> None:
        for kind in (object, int, date, dict, Share):
            with self.assertRaisesRegex(TypeError, "has its JSON already"):
                mesh.register_class(kind, str, write=str, read=kind)


if __name__ == "__main__":
    unittest.main()
