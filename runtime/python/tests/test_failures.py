"""Tests the copies of failures, without a peer. SEEDS=N sets how many are drawn."""

import array
import ast
import collections
import dataclasses
import datetime
import decimal
import enum
import fractions
import http
import ipaddress
import json
import logging
import os
import pathlib
import random
import subprocess
import sys
import types
import unittest
import uuid
import zoneinfo
from collections.abc import Callable
from typing import Any, NamedTuple
from unittest import mock

import internals
import mesh

if sys.version_info < (3, 11):
    raise unittest.SkipTest("the drawn failures need Python 3.11")

SEEDS = int(os.environ.get("SEEDS", "300"))
ZONES = [None, datetime.UTC, datetime.timezone(datetime.timedelta(minutes=-90), "odd"),
         *[zoneinfo.ZoneInfo(it) for it in zoneinfo.available_timezones() & {"Europe/Oslo"}]]
logging.getLogger("mesh").addHandler(logging.NullHandler())
calls: list[str] = []


class Reason(enum.Enum):
    FRAUD = object()
    LIMIT = 2


class Access(enum.Flag):
    READ = 1
    WRITE = 2


class Point(NamedTuple):
    x: Any
    y: Any


@dataclasses.dataclass(frozen=True, slots=True)
class Key:
    part: Any


@dataclasses.dataclass
class Order:
    lines: Any

    def __post_init__(self) -> None:
        calls.append("__post_init__")


class Name(str):
    pass


class Lines(list[Any]):
    pass


class Refused(Exception):
    def __new__(cls, *, status: Any) -> "Refused":
        calls.append("__new__")
        return super().__new__(cls)

    def __init__(self, *, status: Any) -> None:
        super().__init__("refused")
        self.status = status

    def __setattr__(self, name: str, value: Any) -> None:
        calls.append("__setattr__")
        super().__setattr__(name, value)


class Slotted(KeyError):
    __slots__ = ("code", "unset")
    code: Any


class Mixed(ValueError, OSError):
    pass


class Batch(ExceptionGroup[Exception]):
    def __new__(cls, errors: list[Exception]) -> "Batch":
        return super().__new__(cls, "batch", errors)


class Generator:
    """Draws failures, with values of all the types that a copy carries, and with cycles."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.made: list[Any] = []

    def one_of(self, *choices: Callable[[], Any]) -> Any:
        return self.random.choice(choices)()

    def some(self, draw: Callable[[int], Any], depth: int) -> list[Any]:
        return [draw(depth - 1) for _ in range(self.random.randrange(4))]

    def key(self, depth: int) -> Any:
        pick, number = self.random.choice, self.random.randrange(10 ** 6)
        if depth > 0 and number % 4 == 0:
            parts = tuple(self.some(self.key, depth))
            return pick([parts, frozenset(parts), Key(parts)])
        at = datetime.datetime(2026, 10, 25, 2, 30, 1, number, pick(ZONES), fold=number % 2)
        return pick([
            None, True, number, -7 ** 99, number / 7, -0.0, float("inf"), 1 + 2j, "", 'ü"\n\ud800🔌', "x" * 2001,
            self.random.randbytes(5), Name("n"), Reason.FRAUD, Access.READ | Access.WRITE, Access(0),
            http.HTTPStatus.GONE, decimal.Decimal("1.50"), decimal.Decimal("-Inf"), fractions.Fraction(number, 7),
            at, at.date(), at.timetz(), datetime.timedelta(-1, 2, number), uuid.UUID(int=number), range(1, number, 3),
            pathlib.Path("/a/b"), pathlib.PureWindowsPath("c:/x"), ipaddress.ip_address(number), int, Order])

    def value(self, depth: int) -> Any:
        if depth <= 0:
            return self.key(1)

        def items() -> list[Any]:
            return self.some(self.value, depth)

        def pairs() -> dict[Any, Any]:
            return {self.key(1): it for it in items()}

        value = self.one_of(
            lambda: self.key(2), items, pairs, lambda: tuple(items()), lambda: set(self.some(self.key, 2)),
            lambda: float("nan"), lambda: bytearray(b"\xff"), lambda: array.array("d", [0.5]),
            lambda: collections.deque(items(), self.random.choice([None, 2])), lambda: Lines(items()),
            lambda: collections.OrderedDict(pairs()), lambda: collections.defaultdict(list, pairs()),
            lambda: collections.Counter("aab"), lambda: collections.ChainMap(pairs(), pairs()),
            lambda: collections.UserList(items()), lambda: types.MappingProxyType(pairs()),
            lambda: types.SimpleNamespace(a=items()), lambda: Point(items(), self.key(1)), lambda: Order(items()),
            lambda: self.error(depth - 1), lambda: self.random.choice(self.made or [None]))
        self.made.append(value)
        return value

    def error(self, depth: int) -> Any:
        def value() -> Any:
            return self.value(depth)

        def members() -> list[Exception]:
            return [ValueError(value()), *(self.some(self.error, depth) if depth > 0 else [])]

        error = self.one_of(
            lambda: ValueError(*self.some(self.value, depth)), lambda: Refused(status=value()), Slotted,
            lambda: Mixed(value()), lambda: OSError(2, "none", pathlib.Path("a"), None, "b"), lambda: OSError("x"),
            lambda: BlockingIOError(11, "later", 3), lambda: UnicodeDecodeError("utf-8", b"\xff", 0, 1, "bad"),
            lambda: SyntaxError("bad", ("f.py", 1, 2, "x y")), lambda: StopIteration(value()),
            lambda: ImportError("no", name="m", path="p"), lambda: AttributeError("no", name="a", obj=value()),
            lambda: json.JSONDecodeError("bad", "{", 1), lambda: subprocess.CalledProcessError(1, ["ls"], value()),
            lambda: ExceptionGroup("many", members()), lambda: Batch(members()), lambda: mesh.MeshError("no", 409))
        self.made.append(error)
        for _ in range(self.random.randrange(3) if depth > 0 else 0):
            other = self.one_of(lambda: self.error(depth - 1), KeyboardInterrupt, lambda: self.random.choice(
                [it for it in self.made if isinstance(it, Exception)]))
            name, content = self.random.choice([("__cause__", other), ("__context__", other), ("code", value()),
                                                ("__suppress_context__", False), ("__notes__", ["a note"])])
            setattr(error, name, content)
        if isinstance(error, ExceptionGroup) and self.random.random() < 0.3:
            error.exceptions[0].__context__ = error
        return error


FIELDS = """args __cause__ __context__ __suppress_context__ errno strerror filename filename2 characters_written
    encoding object start end reason msg lineno offset text value name path obj message exceptions code unset part
    maxlen default_factory __dict__""".split()


def structure(value: Any, seen: dict[int, Any]) -> Any:
    """Returns all that a handler can see of a value, as nested lists."""
    if isinstance(value, (type, enum.Enum)):
        return value
    if isinstance(value, (set, frozenset)):
        return [type(value), sorted(repr(structure(it, {})) for it in value)]
    if isinstance(value, (tuple, types.MappingProxyType)):
        return [type(value), [structure(it, seen) for it in (value if isinstance(value, tuple) else value.items())]]
    if isinstance(value, Key):
        return [Key, structure(value.part, seen)]
    if not isinstance(value, (BaseException, list, dict, collections.deque, collections.ChainMap,
                              collections.UserList, types.SimpleNamespace, Order)):
        return [type(value), repr(value)]
    if id(value) in seen:
        return ["seen", list(seen).index(id(value))]
    seen[id(value)] = value
    items = value.items() if isinstance(value, dict) else value if isinstance(value, (list, collections.deque)) else ()
    return [type(value), [structure(it, seen) for it in items],
            [(it, structure(getattr(value, it), seen)) for it in FIELDS if hasattr(value, it)]]


def thaw_as_in_0_3(entry: bytes) -> Exception:
    stored = json.loads(entry)
    module, _, name = stored["type"].partition(":")
    kind = getattr(sys.modules[module], name)
    args = [ast.literal_eval(it) for it in stored["python"]["args"]]
    error: Exception = kind.__new__(kind, *args)
    next(it for it in kind.__mro__ if it.__module__ == "builtins").__init__(error, *args)
    vars(error).update({key: ast.literal_eval(it) for key, it in stored["python"]["fields"].items()})
    return error


def copy_of(error: Exception) -> Any:
    return internals._thaw(internals._freeze(error))


class Failures(unittest.TestCase):
    def setUp(self) -> None:
        internals._logged.clear()

    def test_a_copy_has_the_structure_of_the_original_and_0_3_gets_all_or_nothing(self) -> None:
        read_by_0_3 = 0
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                error = Generator(seed).error(seed % 5)
                entry = internals._freeze(error)
                self.assertTrue(entry.startswith(b'{"message":'))
                calls.clear()
                copy = internals._thaw(entry)
                self.assertEqual([], calls)
                self.assertEqual(structure(error, {}), structure(copy, {}))
                self.assertEqual(set(), internals._logged)
                if "python" in json.loads(entry):
                    self.assertEqual(structure(error, {}), structure(thaw_as_in_0_3(entry), {}))
                    read_by_0_3 += 1
        self.assertTrue(SEEDS / 20 < read_by_0_3 < SEEDS / 2, read_by_0_3)

    def test_0_3_can_read_every_entry_of_level_1(self) -> None:
        with_own_class = 0
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                error = Generator(seed).error(seed % 5)
                entry = internals._freeze(error, True)
                self.assertEqual(structure(error, {}), structure(internals._thaw(entry), {}))
                old = thaw_as_in_0_3(entry)
                self.assertIsInstance(error, type(old))
                self.assertEqual(vars(error).keys(), vars(old).keys())
                with_own_class += type(old) is type(error)
        self.assertGreater(with_own_class, SEEDS / 2)

    def test_reads_an_entry_of_0_3(self) -> None:
        error: Any = internals._thaw(b"""{"type": "builtins:FileNotFoundError", "message": "[Errno 2] none: 'f'",
            "python": {"args": ["2", "'none'", "'f'"], "fields": {"amount": "'1.50'"}}}""")
        self.assertEqual((FileNotFoundError, 2, "f", "1.50"), (type(error), error.errno, error.filename, error.amount))

    def test_warns_once_of_what_a_copy_lacks(self) -> None:
        class Local(Slotted):
            __slots__ = ("own",)
            own: Any

        class Headers(dict[str, int]):
            pass

        error = Local(range, Headers(a=1), collections.defaultdict(lambda: 1), sys)
        error.own = 7
        with self.assertLogs("mesh") as logs:
            copy, _ = copy_of(error), copy_of(error)
        self.assertEqual((Slotted, (range, {"a": 1}, {}, str(sys)), 7), (type(copy), copy.args, copy.own))
        self.assertEqual(1, len(logs.output))
        self.assertRegex(logs.output[0], "Local, which becomes Slotted; a Headers, .* defaultdict; a module")

    def test_what_is_too_large_is_cut_and_keeps_its_class_and_small_fields(self) -> None:
        deep: Any = []
        wide: Any = ()
        for _ in range(2000):
            deep, wide = [deep], (wide, wide)
        for large in ["ü" * 140_000, b"x" * 10 ** 6, list(range(10 ** 5)), deep, wide, ["x" * 5000] * 5000]:
            internals._logged.clear()
            with self.assertLogs("mesh"):
                entry = internals._freeze(Refused(status={"body": large, "code": 7}))
            self.assertLessEqual(len(entry), 256 * 1024)
            self.assertEqual(7, vars(internals._thaw(entry))["status"]["code"])
        self.assertEqual("x" * 261_000, copy_of(Refused(status="x" * 261_000)).status)

    def test_a_tuple_of_a_class_in_c_keeps_its_items(self) -> None:
        self.assertEqual(((80, 24), [7]), copy_of(ValueError(os.terminal_size((80, 24)), [7])).args)

    def test_a_long_chain_of_causes_keeps_its_beginning(self) -> None:
        error = ValueError(0)
        for number in range(1, 2000):
            error, error.__cause__ = ValueError(number), error
        self.assertEqual((1997,), copy_of(error).__cause__.__cause__.args)

    def test_changed_classes_are_not_rebuilt_in_part(self) -> None:
        slotted = Slotted()
        slotted.code = 1
        changes: list[tuple[Any, str, Any]] = [
            (Order(1), "Order", dataclasses.make_dataclass("Order", ["items"])),
            (Point(1, 2), "Point", collections.namedtuple("Point", "y x")),
            (Reason.FRAUD, "Reason", enum.Enum("Reason", "THEFT LIMIT")),
            (Access.READ | Access.WRITE, "Access", enum.Flag("Access", "READ ADMIN WRITE")),
            (slotted, "Slotted", type("Slotted", (KeyError,), {})),
            (Refused(status=1), "Refused", type("Refused", (Exception,), {"__slots__": ("status",)})),
            (Lines([1]), "Lines", type("Lines", (tuple,), {})),
            (Mixed(), "Mixed", None)]
        for value, name, changed in changes:
            entry = internals._freeze(ValueError(value))
            with self.subTest(name), mock.patch.dict(globals(), {name: changed}):
                self.assertRaises((LookupError, TypeError), internals._thaw, entry)

    def test_an_entry_cannot_have_code_called_or_imported(self) -> None:
        for node in [{"class": "subprocess:Popen"}, {"class": "os:getpid"}, {"class": "tabnanny:Error"},
                     {"class": "builtins:ValueError", "slots": {"args": ["tuple", ["eval", "1"]]}},
                     {"class": "collections:defaultdict", "items": [],
                      "slots": {"default_factory": ["class", "subprocess:Popen"]}}]:
            objects = [{"class": "builtins:ValueError", "attributes": {"it": ["object", 1]}}, node]
            with self.subTest(node):
                self.assertRaises((LookupError, TypeError), internals._thaw, json.dumps({"objects": objects}).encode())
        self.assertNotIn("tabnanny", sys.modules)


if __name__ == "__main__":
    unittest.main()
