"""Writes and reads the forms in runtime/conformance/values.json, which all libraries share."""

from __future__ import annotations

import dataclasses
import enum
import importlib.util
import json
import math
import unittest
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, Optional, Union
from uuid import UUID
from zoneinfo import ZoneInfo

import internals
import mesh

FORMS = json.loads((Path(__file__).parents[2] / "conformance/values.json").read_bytes())
TIME = datetime(2027, 3, 1, 0, 0, 0, 123_000, timezone.utc)
BERLIN = ZoneInfo("Europe/Berlin")


class Colour(enum.Enum):
    RED = "RED"


@dataclasses.dataclass(frozen=True)
class Point:
    x: int
    y: int


@dataclasses.dataclass
class Circle:
    radius: int


VALUES: dict[str, tuple[Any, Any]] = {
    "text": (str, "Zoë"),
    "boolean": (bool, True),
    "integer": (int, 42),
    "long": (int, 42),
    "big integer": (int, 2 ** 70),
    "fraction": (float, 0.1),
    "decimal": (Decimal, Decimal("12345678901234567890.15")),
    "small decimal": (Decimal, Decimal("10.5")),
    "absent": (Optional[str], None),
    "bytes": (bytes, bytes([0, 255, 62])),
    "uuid": (UUID, UUID(int=1, version=4)),
    "url": (str, "https://example.org/a"),
    "enum": (Colour, Colour.RED),
    "instant": (datetime, TIME),
    "offset time": (datetime, TIME.astimezone(timezone(timedelta(hours=1)))),
    "zoned time": (datetime, TIME.astimezone(BERLIN)),
    "old date": (int, 1803859200123),
    "calendar": (int, 1803859200123),
    "timestamp": (int, 1803859200123),
    "day": (date, date(2027, 3, 1)),
    "time of day": (time, time(9, 30)),
    "local time": (datetime, datetime(2027, 3, 1, 9, 30)),
    "duration": (timedelta, timedelta(seconds=90.5)),
    "list": (list[int], [2, 1]),
    "numbers": (list[float], [1.0, 0.5]),
    "set": (set[str], {"a", "b"}),
    "map": (dict[str, int], {"a": 1}),
    "number keys": (dict[int, str], {7: "a"}),
    "record keys": (dict[Point, str], {Point(1, 2): "a"}),
    "union": (Union[Circle, Point], Point(1, 2)),
    "row": (dict[str, Any], {"id": 7}),
    "tree": (Any, {"a": [1, None]}),
}


def read(text: str, hint: Any) -> Any:
    return internals._read_as(text.encode(), hint)


class OtherLanguagesTest(unittest.TestCase):
    def assert_reads_all(self, name: str, holder: Any) -> None:
        for form in FORMS[name].values():
            self.assertEqual(VALUES[name][1], read(f'{{"it":{form}}}', holder).it, form)

    def test_a_dataclass_writes_its_form_and_reads_all(self) -> None:
        for name in (it for it in FORMS if "python" in FORMS[it]):
            with self.subTest(name):
                hint, value = VALUES[name]
                holder = dataclasses.make_dataclass("Holder", [("it", hint)])
                data = internals._pack_at_client(holder(value), name, holder, mesh.Kind("any", exact=True))
                self.assertEqual(f'{{"it":{FORMS[name]["python"]}}}', data.decode().rstrip())
                self.assert_reads_all(name, holder)

    @unittest.skipUnless(importlib.util.find_spec("pydantic_core"), "Pydantic is not installed")
    def test_a_model_reads_all(self) -> None:
        from pydantic import ConfigDict, create_model
        for name in VALUES.keys() - {"record keys", "decimal"}:  # Pydantic reads a number by way of a float
            with self.subTest(name):
                config = ConfigDict(val_json_bytes="base64")
                self.assert_reads_all(name, create_model("Holder", __config__=config, it=(VALUES[name][0], ...)))

    def test_reads_a_zone_and_a_number_that_json_lacks(self) -> None:
        self.assertEqual(BERLIN, read(FORMS["zoned time"]["java"], datetime).tzinfo)
        self.assertTrue(math.isnan(read(FORMS["not a number"]["java"], float)))

    def test_a_union_keeps_the_option_that_fits_as_it_is(self) -> None:
        self.assertIs(datetime, type(read(FORMS["day"]["typescript"], Union[date, datetime])))

    def test_refuses_a_form_that_would_lose_a_part(self) -> None:
        self.assertRaises(ValueError, read, FORMS["instant"]["typescript"], date)
        self.assertRaises(ValueError, read, "[[1,2],[1,3]]", dict[int, int])
