"""Runs one module of tests, and writes their outcomes to the file in RESULTS."""

import importlib
import json
import os
import re
import sys
import unittest


def write(name: str, status: str, detail: str) -> None:
    with open(os.environ["RESULTS"], "a") as out:
        print(json.dumps({"name": f"python/{name}", "status": status, "detail": detail}), file=out)


def name_of(test: unittest.TestCase) -> str:
    whole = type(test).id(test)  # a test may have an attribute of that name
    name = re.sub(r"(?s)^(\S+ \[.*?\]) \(.*", r"\1", whole)  # a case with a label needs no parameters
    return f"{sys.argv[1]} > " + name.removeprefix(sys.argv[1] + ".").replace(" ", " > ", 1)


class Outcomes(unittest.TestResult):
    def addSuccess(self, test: unittest.TestCase) -> None:
        write(name_of(test), "passed", "")


if __name__ == "__main__":
    os.environ["SEED"] = "0"  # test_client would draw one
    outcomes = Outcomes()
    unittest.defaultTestLoader.loadTestsFromModule(importlib.import_module(sys.argv[1])).run(outcomes)
    for test, trace in outcomes.failures + outcomes.errors:
        write(name_of(test), "failed" if isinstance(test, unittest.TestCase) else "broken", trace)  # or a set-up
    for test, reason in outcomes.skipped:
        write(name_of(test), "skipped", reason)
