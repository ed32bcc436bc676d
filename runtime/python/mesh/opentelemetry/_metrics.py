"""Counts the runs and steps of a worker, under the names of a peer's metrics."""

from __future__ import annotations

import time
from typing import Iterator

from opentelemetry import metrics

import mesh


class Metrics(mesh.Interceptor):
    """Records the counters `mesh.attempts*` for runs and `mesh.steps*` for tries of steps, with the attribute `kind`.

    meter_provider: the global one by default
    """

    __module__ = "mesh.opentelemetry"

    def __init__(self, meter_provider: metrics.MeterProvider | None = None) -> None:
        meter = metrics.get_meter("dev.mesh", meter_provider=meter_provider)
        self._runs = _Counters(meter, "mesh.attempts", "runs of handlers")
        self._steps = _Counters(meter, "mesh.steps", "tries of steps")

    def run(self, task: mesh.TaskRun) -> Iterator[None]:
        began = time.perf_counter()
        try:
            yield
        finally:
            self._runs.count(task.kind, task.outcome, began)

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        began, outcome = time.perf_counter(), "failure"
        try:
            yield
            outcome = "success"
        finally:
            self._steps.count(task.kind, outcome, began)


class _Counters:
    def __init__(self, meter: metrics.Meter, name: str, what: str) -> None:
        self._succeeded = meter.create_counter(f"{name}.succeeded", description=f"The {what} that returned a result.")
        self._failed = meter.create_counter(f"{name}.failed", description=f"The {what} that failed.")
        self._seconds = meter.create_counter(name, "s", f"The time that ended {what} have taken.")

    def count(self, kind: str, outcome: str | None, began: float) -> None:
        """Also adds zeros, because a rate misses the first failure of a series that begins with it."""
        attributes = {"kind": kind}
        self._succeeded.add(int(outcome == "success"), attributes)
        self._failed.add(int(outcome in ("failure", "permanent_failure")), attributes)
        self._seconds.add(time.perf_counter() - began, attributes)
