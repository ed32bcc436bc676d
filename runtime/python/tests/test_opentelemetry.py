"""Tests spans and metrics with OpenTelemetry's SDK, which .ci/lint installs: in the kit and at the peer of MESH_URL."""

from __future__ import annotations

import asyncio
import importlib.util
import logging
import os
import unittest
import uuid
from typing import Any

import mesh
from mesh.testing import WorkflowKit
from timing import PATIENCE

if HAS_SDK := importlib.util.find_spec("opentelemetry") and importlib.util.find_spec("opentelemetry.sdk"):
    from opentelemetry import trace
    from opentelemetry.sdk.metrics import MeterProvider
    from opentelemetry.sdk.metrics.export import InMemoryMetricReader
    from opentelemetry.sdk.trace import TracerProvider
    from opentelemetry.sdk.trace.export import SimpleSpanProcessor
    from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

    from mesh.opentelemetry import Metrics, Tracing

PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


@unittest.skipUnless(HAS_SDK, "opentelemetry-sdk is not installed")
class Spans(unittest.TestCase):
    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        provider, self.exporter = TracerProvider(shutdown_on_exit=False), InMemorySpanExporter()
        provider.add_span_processor(SimpleSpanProcessor(self.exporter))
        self.tracer, self.tracing = provider.get_tracer("test"), Tracing(provider)
        self.kit = WorkflowKit(interceptors=[self.tracing])
        self.order, self.ship = (mesh.Kind(f"{it}-{uuid.uuid4().hex}", retries=0) for it in ("order", "ship"))

    def register(self, worker: mesh.Worker) -> None:
        async def query() -> None:
            await asyncio.sleep(0)
            self.tracer.start_span("query").end()

        @worker.handle(self.order)
        async def order(task: mesh.AsyncTask) -> str:
            await task.step("charge", lambda: query())
            try:
                return await task.child("ship", self.ship)
            except Exception:
                return "not shipped"

        worker.handle(self.ship)(lambda task: task.step("pack", int, "x"))

    def submit_in_span(self, client: mesh.Client, state: list[tuple[str, str]], **fields: Any) -> str:
        remote = trace.SpanContext(1, 2, True, trace.TraceFlags(1), trace.TraceState(state))
        with self.tracer.start_as_current_span("request", trace.set_span_in_context(trace.NonRecordingSpan(remote))):
            return client.submit(self.order, **fields)

    def check_tree(self, task_id: str) -> None:
        spans = self.exporter.get_finished_spans()
        names = {it.context.span_id: it.name.partition("-")[0] for it in spans}
        self.assertCountEqual([
            ("request", None, None, None), ("run order", "request", "suspended", None),
            ("step charge", "run order", None, None), ("query", "step charge", None, None),
            ("run ship", "run order", "failure", "ValueError"), ("step pack", "run ship", None, "ValueError"),
            ("run order", "request", "success", None),
        ], [(names[it.context.span_id], names.get(it.parent.span_id), it.attributes.get("mesh.task.outcome"),
             None if it.status.is_ok else it.status.description.partition(":")[0]) for it in spans])
        self.assertEqual({(1, "vendor=1")}, {(it.context.trace_id, it.context.trace_state.to_header()) for it in spans})
        self.assertCountEqual([("step pack", "ValueError", True), ("run ship", "ValueError", True)], [
            (names[it.context.span_id], it.attributes["error.type"], "'x'" in event.attributes["exception.stacktrace"])
            for it in spans for event in it.events])
        last = spans[-1]
        self.assertEqual((trace.SpanKind.CONSUMER, "dev.mesh", task_id, 2), (
            last.kind, last.instrumentation_scope.name, *map(last.attributes.get, ("mesh.task.id", "mesh.task.attempt"))
        ))

    def test_runs_steps_and_children_hang_below_the_submitter(self) -> None:
        self.register(self.kit.worker)
        self.kit.client.result(task_id := self.submit_in_span(self.kit.client, [("vendor", "1")]))
        self.check_tree(task_id)

    @unittest.skipUnless("MESH_URL" in os.environ, "needs a peer in MESH_URL")
    def test_a_peer_carries_the_trace(self) -> None:
        with mesh.Client(interceptors=[self.tracing]) as client:
            self.register(worker := mesh.Worker(client, concurrency=1, lease_process=False))
            with worker:
                client.result(task_id := self.submit_in_span(client, [("vendor", "1")]), PATIENCE)
        self.check_tree(task_id)

    def test_an_exact_run_has_its_own_exception_after_its_undos(self) -> None:
        self.order = mesh.Kind("order", retries=0, exact=True)

        @self.kit.worker.handle(self.order)
        def order(task: mesh.Task) -> None:
            task.step("book", int, undo=lambda was: task.sleep(1))
            raise KeyError("sold out")

        self.assertRaises(mesh.NotCompleted, self.kit.client.result, self.submit_in_span(self.kit.client, []))
        self.assertEqual({("suspended", None), ("permanent_failure", "KeyError")}, {
            (it.attributes["mesh.task.outcome"], it.attributes.get("error.type"))
            for it in self.exporter.get_finished_spans() if it.name == "run order"})

    def test_metrics_count_runs_and_steps_but_no_waits_or_replayed_steps(self) -> None:
        reader = InMemoryMetricReader()
        kit = WorkflowKit(interceptors=[Metrics(MeterProvider([reader], shutdown_on_exit=False)), Metrics()])
        self.register(kit.worker)
        kit.client.run(self.order)
        found = {it.name: {point.attributes["kind"].partition("-")[0]: point.value for point in it.data.data_points}
                 for it in reader.get_metrics_data().resource_metrics[0].scope_metrics[0].metrics}
        for name in "mesh.attempts", "mesh.steps":
            self.assertEqual({"order": 1, "ship": 0}, found[f"{name}.succeeded"])
            self.assertEqual({"order": 0, "ship": 1}, found[f"{name}.failed"])
            self.assertGreater(found[name]["order"], 0)

    def test_a_task_without_a_trace_has_no_spans(self) -> None:
        self.register(self.kit.worker)
        self.assertEqual("not shipped", self.kit.client.run(self.order))
        self.assertEqual(["query"], [it.name for it in self.exporter.get_finished_spans()])

    def test_a_task_keeps_the_trace_that_it_names(self) -> None:
        self.kit.worker.handle(self.order)(lambda task: [task.traceparent, task.tracestate])
        task_id = self.submit_in_span(self.kit.client, [("vendor", "1")], traceparent=PARENT)
        self.assertEqual([PARENT, None], self.kit.client.result(task_id))

    def test_a_long_tracestate_loses_its_last_members(self) -> None:
        self.kit.worker.handle(self.order)(lambda task: [it[:2] for it in task.tracestate.split(",")])
        task_id = self.submit_in_span(self.kit.client, [(f"v{it}", "x" * 250) for it in range(10)])
        self.assertEqual([f"v{it}" for it in range(8)], self.kit.client.result(task_id))


if __name__ == "__main__":
    unittest.main()
