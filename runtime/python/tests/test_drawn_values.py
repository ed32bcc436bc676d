"""Sends drawn values through each place of a workflow, and replays that in a new process.

MESH_SEEDS=FIRST,COUNT draws other values.
"""

from __future__ import annotations

import collections
import dataclasses
import enum
import importlib.util
import logging
import os
import pickle
import random
import subprocess
import sys
import types
import unittest
import uuid
import zoneinfo
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, Callable, NamedTuple

import internals
import mesh
from mesh.testing import WorkflowKit
from timing import seed_count

FIRST, COUNT = map(int, os.environ.get("MESH_SEEDS", f"0,{seed_count(50)}").split(","))
HAS_PYDANTIC = importlib.util.find_spec("pydantic_core") is not None
ZONE = zoneinfo.ZoneInfo("Europe/Berlin") if "Europe/Berlin" in zoneinfo.available_timezones() else timezone.utc
PLACES = ["payload", "step", "signal", "request", "child", "key state"]
HEAD = """
import collections, dataclasses, enum, uuid
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import *
class Color(enum.Enum):
    RED = "red"
    BLUE = 2
""" + "import pydantic" * HAS_PYDANTIC

LEAVES: dict[str, list[Any]] = {
    "int": [0, -1, 2 ** 70], "float": [0.1, -0.0, 1e300], "bool": [True, False], "str": ["", "1", "null", 'ü "x"\t'],
    "Decimal": [Decimal("10.50"), Decimal("-1E+30")], "uuid.UUID": [uuid.UUID(int=7), uuid.UUID(int=2 ** 100)],
    "date": [date(2024, 2, 29), date.min], "time": [time(1, 2, 3, 4), time(5)],
    "timedelta": [timedelta(days=-1, microseconds=1), timedelta(0)], "bytes": [b"hello", b"12"],
    "datetime": [datetime(2026, 1, 2), datetime(2026, 1, 2, tzinfo=timezone.utc),
                 datetime(2026, 10, 25, 2, 30, tzinfo=ZONE, fold=1), datetime(2026, 10, 25, 2, 30, tzinfo=ZONE)]}


class Drawn(NamedTuple):
    hint: str
    make: Callable[[], Any]  # draws a value, once the classes exist


class Program:
    """A module of random classes, and a workflow for one of its types. Both depend on the seed alone."""

    def __init__(self, seed: int) -> None:
        self.name, self.random = f"drawn{seed}", random.Random(seed)
        self.module = sys.modules[self.name] = types.ModuleType(self.name)
        self.lines = [HEAD]
        self.must_travel = True  # unless a part is drawn that may only give a warning
        self.has_any = False
        self.is_exact = seed % 5 < 2  # then the types declare their subclasses
        drawn = self.draw(1 + seed % 3, False)
        exec(compile("\n".join(self.lines), self.name, "exec", dont_inherit=True), vars(self.module))
        self.hint, self.value = eval(f"list[{drawn.hint}]", vars(self.module)), [drawn.make(), drawn.make()]
        if seed % 2 and not isinstance(self.value[0], (bytes, type(None))):
            self.hint, self.value = self.hint.__args__[0], self.value[0]
        self.is_strict = self.is_exact or (self.has_any and self.must_travel)  # only then does all travel under Any
        self.kind = mesh.Kind(self.name, self.hint, self.hint, retries=0, strict=self.is_strict, exact=self.is_exact)
        self.signal = mesh.Signal("value", self.hint, reply=self.hint)
        self.seen: list[Any] = []

    def leaf(self, *hints: str) -> Drawn:
        hint = self.random.choice(hints or [*LEAVES, "Color"])
        return Drawn(hint, lambda: self.random.choice(LEAVES.get(hint) or list(self.module.Color)))

    def draw(self, depth: int, in_model: bool) -> Drawn:
        if depth == 0:
            return self.leaf()
        shape = self.random.choice("list tuple set dict any union optional record record record odd".split())
        if shape == "record":
            return self.record(depth, in_model)
        it, choice = self.draw(depth - 1, in_model), self.random.choice
        key = self.leaf("str", "int", "date", "uuid.UUID", "Color")

        def some(drawn: Drawn) -> list[Any]:
            return [drawn.make() for _ in range(choice([0, 2, 5]))]

        if shape == "list":
            hint, kind = choice([("list", list), ("Sequence", list), ("Sequence", tuple)])
            return Drawn(f"{hint}[{it.hint}]", lambda: kind(some(it)))
        if shape == "tuple":
            return Drawn(f"tuple[{key.hint}, {it.hint}]", lambda: (key.make(), it.make()))
        if shape == "set":
            kind = choice([set, frozenset])
            return Drawn(f"{kind.__name__}[{key.hint}]", lambda: kind(some(key)))
        if shape == "dict":
            kind = dict if in_model or self.is_exact else choice([dict, dict, collections.OrderedDict])
            self.must_travel &= not (in_model and key.hint == "Color")  # Pydantic cannot read the key "2"
            return Drawn(f"dict[{key.hint}, {it.hint}]", lambda: kind((name, it.make()) for name in some(key)))
        if shape == "any":
            self.has_any = True
            self.must_travel &= "C_" not in it.hint  # a sender cannot name a record that is not declared
            return Drawn("dict[str, Any]", lambda: {"b": it.make(), "a": key.make()})
        if shape == "union":
            other = self.leaf()
            self.must_travel &= not in_model  # Pydantic reads a union in its own way
            return Drawn(f"Union[{other.hint}, {it.hint}]", lambda: choice([other, it]).make())
        if shape == "odd" and not in_model and choice([True, False]):
            self.must_travel = False
            return choice([Drawn(f"list[{it.hint}]", lambda: tuple(some(it))), Drawn("str", lambda: Decimal(1)),
                           Drawn(f"Deque[{it.hint}]", lambda: collections.deque(some(it), 9))])
        return Drawn(f"Optional[{it.hint}]", lambda: choice([it.make(), None]))

    def record(self, depth: int, in_model: bool) -> Drawn:
        """Draws a class, a subclass, and a twin with the same fields."""
        is_model = self.random.random() < 0.4 and HAS_PYDANTIC
        fields = {name: self.draw(self.random.randrange(depth), in_model or is_model) for name in "ab"}
        name, body = f"C_{len(self.lines)}", [f"    {key}: {it.hint}" for key, it in fields.items()]
        mark, base = ("", "pydantic.BaseModel") if is_model else ("@dataclasses.dataclass", "")
        self.lines += [mark, f"class {name}({base}):", *body, "    c: int = 3",
                       mark, f"class {name}Twin({base}):", *body, "    c: int = 3",
                       mark, f"class {name}Sub({name}):", "    d: Decimal = Decimal(0)"]
        has_twin = self.random.random() < 0.3 and not in_model

        def make() -> Any:
            suffix = self.random.choice(["", "Sub", *["Twin"] * has_twin])
            optional = {"c": 3, **({"d": Decimal("1.0")} if suffix == "Sub" else {})}
            given = {**{key: it.make() for key, it in fields.items()}, **self.random.choice([{}, optional])}
            return getattr(self.module, name + suffix)(**given)

        classes = [name, *[name + "Twin"] * has_twin, *[name + "Sub"] * self.is_exact]
        return Drawn(f"Union[{', '.join(classes)}]", make)

    def register(self, kit: WorkflowKit) -> None:
        echo = mesh.Kind(self.name + ".echo", self.hint, self.hint, retries=0, strict=self.is_strict,
                         exact=self.is_exact)

        @kit.worker.handle(echo)
        def keep(task: mesh.Task, value: Any) -> Any:
            if task.key and task.key_state(type=self.hint) is None:
                task.set_key_state(value)
                task.continue_as_new(value)
            return value

        @kit.worker.handle(self.kind)
        def handler(task: mesh.Task, value: Any) -> Any:
            request = task.request(self.signal)
            request.reply(self.value)
            self.seen = [value, task.step("step", lambda: self.value, returns=self.hint), task.signal(self.signal),
                         request.value, task.child("child", echo, self.value).get(), task.key_state(type=self.hint)]
            task.signal("end")
            return self.value

        self.echo = echo


def picture(value: Any, keeps_set_order: bool = False) -> Any:
    """Returns all that a program can see of a value: classes, digits, zones and order."""
    def of(part: Any) -> Any:
        return picture(part, keeps_set_order)

    name = type(value).__name__
    if isinstance(value, (set, frozenset)):
        return isinstance(value, set), (list if keeps_set_order else sorted)(repr(of(it)) for it in value)
    if isinstance(value, (datetime, time)):
        return name, value.isoformat(), getattr(value.tzinfo, "key", None)
    if dataclasses.is_dataclass(value) or hasattr(value, "model_fields_set"):
        return name, of(dict(sorted(vars(value).items()))), sorted(getattr(value, "model_fields_set", ()))
    if isinstance(value, dict):
        return name, [(of(key), of(it)) for key, it in value.items()]
    if isinstance(value, (list, tuple, collections.deque)):
        return name, list(map(of, value)), getattr(value, "maxlen", None)
    return name, value.name if isinstance(value, enum.Enum) else repr(value)


def programs_in(kit: WorkflowKit) -> list[Program]:
    programs = [Program(seed) for seed in range(FIRST, FIRST + COUNT)]
    for program in programs:
        program.register(kit)
    return programs


def finish_in_this_process() -> None:
    """Takes the tasks of a kit from the standard input, lets them end, and prints what their handlers have seen."""
    logging.disable()
    kit, pictures = WorkflowKit(), {}
    vars(kit._ledger).update(pickle.load(sys.stdin.buffer))
    for program in programs_in(kit):
        if (task := kit._ledger.tasks.get(f"{program.name}~main")) and not task.end:
            kit.client.signal(task.id, "end")
            result = kit.client.result(task.id, type=program.hint)
            pictures[program.name] = [picture(it, True) for it in (*program.seen, result)]
    pickle.dump(pictures, sys.stdout.buffer)


class DrawnValues(unittest.TestCase):
    def begin(self, kit: WorkflowKit, program: Program) -> list[Any]:
        """Runs a program up to its last wait, and returns what has arrived."""
        kit.client.start(program.echo, program.value, key=program.name).result()
        task = kit.client.start(program.kind, program.value, key=program.name, id="main")
        reply = task.ask(program.signal, program.value)
        task.signal(program.signal, program.value)
        kit.run_until_idle()
        if error := task.get().get("error"):
            raise mesh.NotCompleted(error)
        return [*program.seen, reply]

    def test_a_value_arrives_as_it_was_in_each_place_and_process_or_has_a_warning(self) -> None:
        kit, expected, travelled = WorkflowKit(), {}, 0
        for program in programs_in(kit):
            with self.subTest(program.name, hint=program.hint, value=program.value):
                internals._logged.clear()
                with self.assertLogs("mesh", "WARNING") as logs:
                    logging.getLogger("mesh").warning("begins")
                    try:
                        arrived = self.begin(kit, program)
                    except (mesh.NotCompleted, mesh.MeshError, ValueError) as error:
                        self.assertEqual("no-reply-yet", getattr(error, "code", "no-reply-yet"))
                        self.assertFalse(program.must_travel, logs.output)
                        continue
                shown = kit.client.get(f"{program.name}~main").get("warnings", [])
                for at, place in enumerate([*PLACES, "reply"]):
                    it = arrived[at]
                    if program.must_travel or len(logs.output) == 1:
                        self.assertEqual(picture(program.value), picture(it), (place, logs.output))
                    elif place in ("step", "reply") and picture(program.value) != picture(it):
                        self.assertTrue(any(place in line for line in shown), (place, shown))
                if program.must_travel:
                    warnings = [*shown, *(it.message for it in logs.records)]
                    self.assertEqual(["begins"], [it for it in warnings if "its model leaves it out" not in it])
                    travelled += 1
                expected[program.name] = [picture(it, True) for it in arrived]
        self.assertGreater(travelled, COUNT * 0.6)
        tasks = {name: it for name, it in vars(kit._ledger).items() if not name.startswith("_")}
        replayed = subprocess.run(
            [sys.executable, "-B", "-c", "import test_drawn_values as it; it.finish_in_this_process()"],
            input=pickle.dumps(tasks), stdout=subprocess.PIPE, check=True, cwd=Path(__file__).parent, timeout=600,
            env={**os.environ, "PYTHONPATH": str(Path(internals.FOLDER).resolve()), "PYTHONHASHSEED": str(FIRST + 1)})
        pictures = pickle.loads(replayed.stdout)
        for name, it in expected.items():
            self.assertEqual(it, pictures[name], name)


if __name__ == "__main__":
    unittest.main()
