"""Tests the conversion of values by annotations. SEED=N draws other types."""

from __future__ import annotations

import base64
import dataclasses
import enum
import importlib.util
import json
import os
import random
import sys
import types
import unittest
import uuid
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable, Generic, Literal, NamedTuple, Optional, TypedDict, TypeVar, Union

import internals
import mesh
from test_async import Mesh
from timing import seed_count

SEED = int(os.environ.get("SEED", 0))
HAS_PYDANTIC = importlib.util.find_spec("pydantic_core") is not None
V = TypeVar("V")


class Color(enum.Enum):
    RED = "red"
    BLUE = 2


@dataclasses.dataclass(frozen=True)
class Order:
    item: str
    price: Decimal = Decimal(0)
    parts: list[Order] | None = None


@dataclasses.dataclass
class Page(Generic[V]):
    items: list[V]


@dataclasses.dataclass
class Refund:
    kind: Literal["refund"]
    item: str


class Point(NamedTuple):
    x: int
    day: date


class Row(TypedDict):
    day: date


# For each type: values, each with its JSON; and JSON that is no such value.
LEAVES: dict[str, tuple[list[tuple[Any, Any]], Any]] = {
    "int": ([(it, it) for it in (0, -1, 2 ** 63 + 1)], 1.5),
    "float": ([(it, it) for it in (0.1, -2.0, 1e300)], "one"),
    "bool": ([(True, True), (False, False)], 2),
    "str": ([(it, it) for it in ("", "null", "12", '"ü\n🙂')], [1]),
    "Color": ([(Color.RED, "red"), (Color.BLUE, 2)], "RED"),
    "Decimal": ([(Decimal(it), it) for it in ("0.10", "-1E+30", "0." + 40 * "3")], "1,5"),
    "uuid.UUID": ([(uuid.UUID(int=10), "00000000-0000-0000-0000-00000000000a")], "a"),
    "date": ([(date.min, "0001-01-01"), (date(2024, 2, 29), "2024-02-29")], "2023-02-29"),
    "datetime": ([(datetime.max, "9999-12-31T23:59:59.999999"),
                  (datetime(2026, 1, 2, tzinfo=timezone(timedelta(hours=-3.5))), "2026-01-02T00:00:00-03:30")], "now"),
    "timedelta": ([(timedelta(0), "PT0S"), (timedelta(seconds=10), "PT10S"), (timedelta(seconds=-0.5), "-PT0.5S")], ""),
}


class Drawn(NamedTuple):
    hint: str
    build: Callable[[], Any]  # once the classes exist
    json: Any
    wrong: Any


class Module:
    """The source of random classes. It knows the JSON of each value that it draws, without the library."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.module = sys.modules["drawn"] = types.ModuleType("drawn")
        vars(self.module).update({**globals(), "__name__": "drawn"})
        is_lazy = self.random.random() < 0.5
        self.has_bars = is_lazy or sys.version_info >= (3, 10)
        self.lines = ["from __future__ import annotations"] * is_lazy + ["import pydantic"] * HAS_PYDANTIC

    def leaf(self, hint: str) -> Drawn:
        value, text = self.random.choice(LEAVES[hint][0])
        return Drawn(hint, lambda: value, text, LEAVES[hint][1])

    def draw(self, depth: int, in_model: bool = False) -> Drawn:
        shape = self.random.choice(["list", "tuple", "dict", "optional", "class", "class"])
        if depth == 0:
            return self.leaf(self.random.choice(list(LEAVES)))
        if shape == "class":
            return self.record(depth, in_model)
        it, count = self.draw(depth - 1, in_model), self.random.randrange(3)
        if shape == "list":
            return Drawn(f"list[{it.hint}]", lambda: [it.build()] * count, [it.json] * count, [it.json, it.wrong])
        if shape == "tuple":
            return Drawn(f"tuple[int, {it.hint}]", lambda: (1, it.build()), [1, it.json], [1, it.json, 3])
        if shape == "dict":
            key = self.leaf(self.random.choice(["str", "int", "uuid.UUID", "date"]))
            return Drawn(f"dict[{key.hint}, {it.hint}]", lambda: {key.build(): it.build()},
                         {str(key.json): it.json}, {str(key.json): it.wrong})
        hint = f"{it.hint} | None" if self.has_bars and not in_model else f"Optional[{it.hint}]"
        return it._replace(hint=hint) if count else Drawn(hint, lambda: None, None, it.wrong)

    def record(self, depth: int, in_model: bool) -> Drawn:
        is_model = self.random.random() < 0.3 and HAS_PYDANTIC
        fields = {name: self.draw(self.random.randrange(depth), in_model or is_model) for name in "abc"}
        name, text = f"C{len(self.lines)}", {key: it.json for key, it in fields.items()}
        self.lines += [f"class {name}(pydantic.BaseModel):" if is_model else f"@dataclasses.dataclass\nclass {name}:",
                       *(f"    {key}: {it.hint}" for key, it in fields.items())]
        return Drawn(name, lambda: getattr(self.module, name)(**{key: it.build() for key, it in fields.items()}),
                     text, self.random.choice([{**text, "b": fields["b"].wrong}, {"a": text["a"]}]))

    def handler(self, hint: str, seen: list[Any]) -> Any:
        define, wait = self.random.choice([("def", ""), ("async def", "await ")])
        self.lines.append(f"""
{define} copy(it) -> {hint}:
    return it
{define} handler(task, it: {hint}):
    seen.extend([it, {wait}task.step("copy", copy, it)])
    {wait}task.sleep(1)
    return seen[-1]""")
        vars(self.module)["seen"] = seen
        exec(compile("\n".join(self.lines), "drawn", "exec", dont_inherit=True), vars(self.module))
        return self.module.handler


def classes_in(value: Any) -> Any:
    """Returns the class of each part, which == would overlook."""
    if type(value).__module__ == "drawn":
        return type(value), classes_in(vars(value))
    parts = value.items() if isinstance(value, dict) else value if isinstance(value, (list, tuple)) else ()
    return type(value), list(map(classes_in, parts))


class Conversions(unittest.TestCase):
    def test_random_types_arrive_as_they_were_sent_in_each_run(self) -> None:
        for seed in range(SEED, SEED + seed_count(80)):
            with self.subTest(seed=seed):
                module, seen = Module(seed), []
                drawn = module.draw(1 + seed % 4)
                handler = module.handler(drawn.hint, seen)
                end = Mesh(drawn.json).finish(handler)
                self.assertEqual([drawn.build()] * 4, seen, end)
                self.assertEqual(classes_in([drawn.build()] * 4), classes_in(seen))
                self.assertEqual(drawn.json, json.loads(end["result"] or "null"))
                self.assertIn("cannot use its payload", Mesh(drawn.wrong).finish(handler).get("error", ""))

    def test_reads_what_other_languages_write(self) -> None:
        for hint, text, value in [
                (Decimal, "0.1000000000000000000001", Decimal("0.1000000000000000000001")), (float, "1", 1.0),
                (int, "1e2", 100), (str, "Ada", "Ada"), (str, "12", "12"), (Color, "red", Color.RED),
                (datetime, '"2026-01-02T03:04:05.1Z"', datetime(2026, 1, 2, 3, 4, 5, 100_000, timezone.utc)),
                (timedelta, '"PT-1H-0.5S"', timedelta(seconds=-3600.5)), (Optional[int], "", None),
                (Order, '{"item":"a","new":1,"parts":[{"item":"b"}]}', Order("a", parts=[Order("b")])),
                (Union[Order, Refund], '{"kind":"refund","item":"a"}', Refund("refund", "a")),
                (Page[Page[Color]], '{"items":[{"items":[2]}]}', Page([Page([Color.BLUE])])),
                (Point, '[1,"0001-01-01"]', Point(1, date.min)), (Row, '{"day":"0001-01-01"}', {"day": date.min}),
                (set[bytes], json.dumps([base64.b64encode(b"\xff").decode()]), {b"\xff"})]:
            self.assertEqual(repr(value), repr(internals._read_as(text.encode(), hint)))
            self.assertEqual(value, internals._read_as(internals._write(value), hint))

    def test_an_error_names_the_part(self) -> None:
        with self.assertRaisesRegex(ValueError, r"value.parts\[0\].item is 7, which is no str"):
            internals._read_as(b'{"item":"a","parts":[{"item":7}]}', Order)

    def test_a_handler_for_release_0_3_gets_json_whatever_its_annotations_say(self) -> None:
        def pair() -> tuple[str, str]:
            return 1, 2

        def order() -> Order:
            return Order("a")

        end = Mesh().finish(lambda task, own="own": [str(task.step("a", pair)), task.step("b", order).item, own])
        self.assertEqual('["[1, 2]","a","own"]', end["result"])

    def test_an_object_needs_a_type(self) -> None:
        self.assertIn("returns=", Mesh().finish(lambda task: task.step("a", lambda: Order("a")))["error"])
        end = Mesh().finish(lambda task: task.step("a", uuid.uuid4, returns=uuid.UUID).version)
        self.assertEqual("4", end["result"])

    def test_a_renamed_field_stops_the_task(self) -> None:
        end = Mesh(a='{"item":"a","cost":"1","parts":null}').finish(lambda task: task.step("a", Order, "a"))
        self.assertEqual((True, True), (end["wrongVersion"], "'cost' seems to be renamed to 'price'" in end["error"]))

    def test_a_signal_that_was_skipped_stays_so_for_other_code(self) -> None:
        def handler(task: mesh.Task, hint: type) -> Any:
            try:
                return task.signal(mesh.Signal("go", hint))
            except mesh.WrongVersion:
                task.sleep(1)
                return "skipped"

        peer = Mesh(**{"signal:go": '"text"'})
        peer.run(lambda task: handler(task, int))
        self.assertEqual('"skipped"', peer.finish(lambda task: handler(task, str))["result"])


if __name__ == "__main__":
    unittest.main()
