"""Sends the reports of several runs in one request."""

from __future__ import annotations

import asyncio
import bisect
import itertools
import json
import threading
import time
from typing import Callable

from ..._core._errors import MeshError, _log
from ..._core._modes import _Async
from ..._core._values import Json
from ..._core._waiting import _bell_for, _uncut
from ..._http._transport import _Call, _Peers

_encode_report = json.JSONEncoder(check_circular=False, separators=(",", ":")).encode


class _Report:
    def __init__(self, field: str, task_id: str, body: Json, may_suspend: bool) -> None:
        self.field = field
        self.id = task_id
        self.text = _encode_report({"id": task_id, **body})
        self.is_taken = False
        self.is_stopping = False  # whether the answer tells of a cancel
        self.is_recorded: bool | None = None
        self.bell = _bell_for(may_suspend)  # rings for an answer, or for this report's turn to send


class _Reports:
    """The reports that come up during one request go with the next. Thread-safe.

    The run with the oldest report sends them. This only saves requests: after any failure, a run
    repeats its report by itself, and so gets its own answer.
    """

    MAX_REPORTS = 100
    MAX_REPORT_BYTES = 32 * 1024  # a larger report would gain little, and would hold up the others
    MAX_BATCH_BYTES = 256 * 1024
    PATIENCE = 0.05  # for an earlier request, which may concern a ledger without a leader
    PAUSE = 1  # after a failure

    def __init__(self, client: _Peers) -> None:
        self._client = client
        self._may_suspend = isinstance(client, _Async)
        self._lock = threading.Lock()
        self._waiting: list[_Report] = []
        self._senders = 0
        self._paused_until = 0.0

    async def try_with_others(self, field: str, task_id: str, body: Json,
                              on_stopping: Callable[[], object] = bool) -> bool:
        """Returns whether the mesh has recorded a report. If not, the report may still have taken effect."""
        report = _Report(field, task_id, body, self._may_suspend)
        if len(report.text) > self.MAX_REPORT_BYTES or time.monotonic() < self._paused_until:
            return False
        with self._lock:
            must_wait = self._senders > 0 or bool(self._waiting)
            is_next = not self._waiting
            self._waiting.append(report)
        try:
            if must_wait:
                await report.bell.wait(self.PATIENCE if is_next else None)
            elif self._may_suspend:
                await asyncio.sleep(0)  # the other runs of this round of the loop share the request
            while report.is_recorded is None:
                if batch := self._take(report):
                    await (_uncut(self._send(batch)) if self._may_suspend else self._send(batch))
                else:
                    await report.bell.wait()  # the request has a time-out
        except BaseException:
            self._withdraw(report)
            raise
        if report.is_stopping:
            on_stopping()
        return report.is_recorded

    def _withdraw(self, own: _Report) -> None:
        """Takes the report of a cancelled run out of the line, where the others would wait for it."""
        with self._lock:
            if not own.is_taken:
                self._waiting.remove(own)
                for report in self._waiting[:1]:
                    report.bell.ring()

    def _take(self, own: _Report) -> list[_Report]:
        with self._lock:
            if own.is_taken:
                return []
            sizes = itertools.accumulate(len(it.text) for it in self._waiting[:self.MAX_REPORTS])
            count = bisect.bisect(list(sizes), self.MAX_BATCH_BYTES)
            batch, self._waiting = self._waiting[:count], self._waiting[count:]
            self._senders += 1
            for report in batch:
                report.is_taken = True
            for report in self._waiting[:1]:
                report.bell.ring()
            return batch

    async def _send(self, batch: list[_Report]) -> None:
        running, results = (",".join([it.text for it in batch if it.field == field])
                            for field in ("running", "results"))
        body = f'{{"running":[{running}],"results":[{results}]}}'.encode()
        refused = {it.id for it in batch}
        try:
            answer = await self._client._try(_Call("POST", "/v1/work/reports", body, refusals=("conflict",)))
            for report in batch if isinstance(answer.value, dict) else ():
                report.is_stopping = report.id in answer.value.get("stopping", ())
            if answer.status < 300:
                refused.clear()
            elif "refused" in answer.value:
                refused = {it["id"] for it in answer.value["refused"]}
        except MeshError as error:
            _log.debug("the runs report singly for a moment: %s", error)
            self._paused_until = time.monotonic() + self.PAUSE
        finally:
            with self._lock:
                self._senders -= 1
                for report in batch:
                    report.is_recorded = report.id not in refused
                for report in self._waiting[:1] + batch:
                    report.bell.ring()
