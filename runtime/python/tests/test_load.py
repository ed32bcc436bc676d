"""Tests the load that a worker tells, with made-up files of Linux."""

from __future__ import annotations

import json
import tempfile
import unittest
from pathlib import Path

import internals


class Load(unittest.TestCase):
    def setUp(self) -> None:
        self.addCleanup((folder := tempfile.TemporaryDirectory()).cleanup)
        self.root, self.now = folder.name, 0.0
        self.load = internals._ProcessorLoad(lambda now: internals._processor_times(now, self.root), lambda: self.now)

    def write(self, path: str, text: str) -> None:
        (file := Path(self.root, path)).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text + "\n")

    def header_at(self, now: float, path: str, text: str) -> str:
        self.now = now
        self.write(path, text)
        return self.load.header(8)

    def test_is_the_mean_of_the_machine_over_the_last_seconds(self) -> None:
        self.write("sys/fs/cgroup/cpu.max", "max 100000")
        for now, used, idle, cpu in ((0, 0, 0, ""), (1, 10, 90, ", cpu=10"), (1.5, 60, 90, ", cpu=10"),
                                     (2, 110, 90, ", cpu=40"), (63, 999, 90, "")):
            self.assertEqual("slots=8" + cpu, self.header_at(now, "proc/stat", f"cpu  {used} 0 0 {idle} 0 0 0 0 0 0"))

    def test_is_the_used_share_of_the_lowest_quota(self) -> None:
        for case in json.loads((Path(__file__).parents[2] / "conformance/loads.json").read_text()):
            self.setUp()
            for files in (case["files"], case["afterOneSecond"]):
                self.now += 1
                for path, text in files.items():
                    self.write(path, text)
                header = self.load.header(8)
            self.assertEqual(f"slots=8, cpu={case['percent']}", header, case["name"])

    def test_is_left_out_if_the_platform_has_none(self) -> None:
        self.assertEqual(["slots=8"] * 2, [self.header_at(now, "proc/stat", "") for now in (0, 1)])
