"""Repeats the dry replays of a kit in a process with fresh modules, another hash seed and a later clock."""

from __future__ import annotations

import json
import logging
import os
import pickle
import pkgutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

from .. import Worker
from .._checks._dry_replay import _DryReplay, _finding, _trace_of
from .._checks._dry_run import _DryRun
from .._checks._traces import _Trace, _TracedCall
from .._core._errors import _log
from .._core._values import Json
from ._clocks import _later_clock, _shift

_PATIENCE = 120  # seconds
_IO_EVENTS = {"open": 0, "socket.connect": 1, "subprocess.Popen": 0, "sqlite3.connect": 0}  # with the telling argument


class _Recording(NamedTuple):
    claimed: Json
    trace: _Trace
    values: dict[bytes, bytes]

    @staticmethod
    def of(claimed: Json, check: _DryReplay) -> _Recording:
        """Keeps only the inputs that no step can change, because another process cannot tell which are shared."""
        trace = _Trace()
        trace.end = check.trace.end
        trace.calls = [_TracedCall(entry, {path: it for path, it in inputs.items() if not it.holders})
                       for entry, inputs in check.trace.calls]
        return _Recording(claimed, trace, check.values)


def _replay_in_new_process(worker: str, recordings: list[_Recording]) -> int:
    """Returns the number of replayed tasks. Raises an AssertionError with all findings."""
    seed = "2" if os.environ.get("PYTHONHASHSEED") == "1" else "1"
    environment = {**os.environ, "PYTHONHASHSEED": seed, "PYTHONPATH": os.pathsep.join(sys.path)}
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "recordings")
        file.write_bytes(pickle.dumps(recordings))
        done = subprocess.run([sys.executable, "-c", f"from {__name__} import _main; _main()", worker, str(file)],
                              env=environment, capture_output=True, timeout=_PATIENCE, check=False)
        if not (answer := file.with_suffix(".json")).exists():
            raise ValueError(f"a new process cannot use '{worker}'; name a Worker like 'shop.tasks:worker', or a"
                             f" function that returns one:\n{done.stderr.decode(errors='replace')}")
        count, findings, warnings = json.loads(answer.read_text())
    for warning in warnings:
        _log.warning("%s", warning)
    if findings:
        raise AssertionError("\n".join(f"in a new process, {it}" for it in findings))
    if not count:
        raise ValueError(f"the kit has checked no task of a kind of '{worker}'; run a task of an exact kind first")
    return int(count)


def _main() -> None:
    named, file = pkgutil.resolve_name(sys.argv[1]), Path(sys.argv[2])
    worker: Worker = named() if callable(named) else named
    recordings = [it for it in pickle.loads(file.read_bytes()) if it.claimed["kind"] in worker._handlers]
    findings: list[str] = []
    warnings: list[str] = []
    touched = _watch_io()
    for claimed, trace, values in recordings:
        run = _DryRun(worker.client, claimed, worker._keeper, values.get)
        run.acts_as_0_4 = worker._compat.is_0_4
        with _later_clock():
            replay = _trace_of(run, worker._handlers[claimed["kind"]])
        if difference := trace.difference(replay, _Trace):
            findings.append(_finding(run.id, difference))
        warnings += [f"task '{run.id}' may break rule 1, because it does I/O outside its steps: {it}" for it in touched]
        touched.clear()
    file.with_suffix(".json").write_text(json.dumps([len(recordings), findings, warnings]))
    os._exit(0)  # the application may have started threads


def _watch_io() -> set[str]:
    """Returns a set that gets the I/O of replays, without that of imports, time zones and logs."""
    def note(event: str, args: tuple[Any, ...]) -> None:
        if event in _IO_EVENTS and _shift.get():
            what = str(args[_IO_EVENTS[event]])
            if not (what.isdigit() or what.endswith((".whl", ".zip"))
                    or any(it in what for it in (".py", "zoneinfo", "-packages"))):
                touched.add(f"{event} {what}")

    touched: set[str] = set()
    logging.disable()
    sys.addaudithook(note)
    return touched
