"""The process that renews leases while a call holds the interpreter's lock."""

from __future__ import annotations

import json
import math
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
from typing import Any, Protocol

from ..._core._errors import MeshError, _describe, _log
from ..._core._values import _dump
from ..._http._routes import _path
from ..._http._transport import _Call, _Transport

# The package's first file, or the single file.
_FILE = re.sub(r"\b_replay.host._leases\.py$", "__init__.py", os.path.abspath(globals().get("__file__", "")))

# Loads the library by its file, so that no module beside it can hide one of the standard library.
_LEASE_PROGRAM = ("import importlib.util as util, sys; spec = util.spec_from_file_location('mesh', sys.argv[1]);"
                  " mesh = sys.modules['mesh'] = util.module_from_spec(spec); spec.loader.exec_module(mesh);"
                  " mesh._LeaseProcess().run()")


class _Lease(Protocol):
    """A run, as a _LeaseKeeper sees it."""

    id: str
    token: int
    renewed_at: float  # by time.monotonic()
    renewal_error: MeshError | None


class _LeaseKeeper:
    """A child process that renews a worker's leases while the worker's own thread cannot.

    That happens while a call holds the interpreter's lock. The worker writes lines with lists of JSON to the
    child's standard input: first the settings, then [id, token, time] for each lease that it has got or
    renewed at that time, and [id, token, null] for each that it has given up. The leases of a claim share one
    line, with the leases that the mesh has ended since the last one. Thread-safe.
    """

    MAX_RESTARTS = 5

    def __init__(self, client: _Transport, lease: float, is_wanted: bool) -> None:
        self._client = client
        self._lease = lease
        self._lock = threading.RLock()
        self._process: subprocess.Popen[bytes] | None = None
        self._pipe: tuple[int, ...] = ()  # with its reading end, so that a write never raises SIGPIPE
        self._held: set[_Lease] = set()
        self._untold: list[Any] = []
        self._must_flush = False
        self._restarts = 0
        self._why_none = "" if is_wanted else "lease_process is False"

    def start(self) -> None:
        self._why_none = self._why_none or self._obstacle()
        if self._why_none:
            return
        client = self._client
        with self._lock:
            try:
                self._pipe = os.pipe()
                os.set_blocking(self._pipe[1], False)
                # A session of its own keeps Ctrl-C from the child, which must outlast the grace.
                self._process = subprocess.Popen(
                    [sys.executable, "-I", "-S", "-B", "-c", _LEASE_PROGRAM, _FILE], stdin=self._pipe[0],
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
            except (OSError, RuntimeError) as error:
                self.stop(f"it has not started: {_describe(error)}")
            self._untold = [{"parent": os.getpid(), "lease": self._lease, "ca": client._ca,
                             "urls": [it.geturl() for it in client._peers], "headers": client._headers}]
            for run in list(self._held):
                self.hold(run)
            self.flush(is_forced=True)

    @staticmethod
    def _obstacle() -> str:
        program = os.path.basename(sys.executable or "").lower()
        if os.name != "posix":
            return "this system is not POSIX"
        if getattr(sys, "frozen", False) or not program.startswith(("python", "pypy")):
            return f"sys.executable is no Python interpreter, but {sys.executable!r}"
        return "" if os.path.isfile(_FILE) else f"there is no file {_FILE!r}"

    def restart_if_ended(self) -> None:
        with self._lock:
            if self._process and (status := self._process.poll()) is not None:
                self._restarts += 1
                self.stop(f"it keeps ending, with status {status}" if self._restarts > self.MAX_RESTARTS else "")
                _log.warning("the lease process has ended with status %s, and %s", status,
                             "is given up" if self._why_none else "starts again")
                self.start()

    def stop(self, why: str) -> None:
        with self._lock:
            if self._process:
                self._process.kill()
                self._process.wait()
            self._detach(why)

    def leave_to_parent(self) -> None:
        """Lets go of the child and its pipe in a forked process."""
        self._lock = threading.RLock()
        if self._process:
            self._process.returncode = 0  # it is not this process's to wait for
        self._detach("this process was forked from the worker")

    def _detach(self, why: str) -> None:
        pipe, self._pipe, self._process, self._why_none = self._pipe, (), None, why
        for end in pipe:
            os.close(end)

    def hold(self, run: _Lease) -> None:
        """Takes a lease, of which the child learns with the next flush()."""
        with self._lock:
            self._held.add(run)
            self._untold.append([run.id, run.token, time.time() - (time.monotonic() - run.renewed_at)])
            self._must_flush = True

    def note_renewal(self, run: _Lease) -> None:
        with self._lock:
            if run in self._held:
                self.hold(run)
                self.flush()

    def release(self, run: _Lease, may_wait: bool = False) -> None:
        """may_wait: whether the mesh has ended the lease, so that a renewal would do no harm"""
        with self._lock:
            if run in self._held:
                self._held.remove(run)
                self._untold.append([run.id, run.token, None])
                if not may_wait:
                    self.flush(is_forced=True)

    def flush(self, is_forced: bool = False) -> None:
        """Returns when the child has each lease. is_forced: also tells it of those that may wait"""
        if self._must_flush or is_forced:
            with self._lock:
                untold, self._untold = self._untold, []
                if untold and self._process:
                    self._tell(untold)
                self._must_flush = False

    def _tell(self, messages: list[Any]) -> None:
        line, end = _dump(messages) + b"\n", time.monotonic() + 2
        while line and self._process and self._process.returncode is None:
            try:
                line = line[os.write(self._pipe[1], line):]
            except BlockingIOError:
                if time.monotonic() > end:  # it does not read; restart_if_ended() replaces it
                    self._process.kill()
                    self._process.wait()
                time.sleep(0.005)

    def explain_loss(self, run: _Lease) -> None:
        """Logs why a run is lost, if the worker has not renewed its lease in time."""
        silence = time.monotonic() - run.renewed_at
        if silence < self._lease:
            return
        if run.renewal_error:
            why = f"{run.renewal_error}. Check the network and the peers"
        elif self._why_none:
            why = ("the worker was suspended, or a call has held the interpreter's lock, and there is no"
                   f" lease process ({self._why_none}). Make such a call in another process")
        else:
            why = ("the worker was suspended or had no processor time, or the task was claimed or has"
                   " ended while a call held the interpreter's lock. Make such a call in another process")
        _log.warning("task '%s' is lost after %.1f s without a renewal of its lease of %g s: %s, or"
                     " choose a longer lease", run.id, silence, self._lease, why)


class _LeaseProcess:
    """The child of a _LeaseKeeper. Renews each lease that its running parent has left for half its time."""

    def __init__(self) -> None:
        self._due: dict[tuple[str, int], float] = {}
        self._lock = threading.Lock()

    def run(self) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)  # a service manager sends it to all processes
        messages = (it for line in sys.stdin.buffer for it in json.loads(line))
        settings = next(messages)
        self._parent, self._lease = settings["parent"], settings["lease"]
        self._client = _Transport(settings["urls"], ca=settings["ca"])
        self._client._headers = settings["headers"]
        threading.Thread(target=self._watch_parent, daemon=True).start()
        threading.Thread(target=self._renew_due, daemon=True).start()
        for task_id, token, renewed_at in messages:
            with self._lock:
                if renewed_at is None:
                    self._due.pop((task_id, token), None)
                else:
                    age = max(0, time.time() - renewed_at)
                    self._due[task_id, token] = time.monotonic() - age + self._lease / 2
        os._exit(0)

    def _watch_parent(self) -> None:
        """Ends with the parent, even if a process that the parent has forked holds the pipe open."""
        while os.getppid() == self._parent:
            time.sleep(0.2)
        os._exit(0)

    def _is_parent_running(self) -> bool:
        try:
            state = pathlib.Path(f"/proc/{self._parent}/stat").read_bytes().rpartition(b")")[2]
        except OSError:
            state = subprocess.run(["ps", "-o", "stat=", "-p", str(self._parent)], timeout=5,
                                   stdin=subprocess.DEVNULL, capture_output=True).stdout
        return os.getppid() == self._parent and state.strip()[:1] not in (b"", b"T", b"t", b"Z", b"X")

    def _renew_due(self) -> None:
        try:
            while True:
                time.sleep(self._lease / 16)
                for held, due in self._due.copy().items():
                    if due <= time.monotonic() and held in self._due and self._is_parent_running():
                        self._renew(held)
        finally:
            os._exit(1)  # the parent logs that, and starts another

    def _renew(self, held: tuple[str, int]) -> None:
        due = time.monotonic() + self._lease / 4
        try:
            call = _Call("POST", _path(held[0], "progress"), {"token": held[1]}, timeout=min(5, self._lease / 4))
            self._client._repeat(call.briefly(), patience=0)
        except MeshError as error:
            due = math.inf if error.status in (404, 409, 410) else 0
        with self._lock:
            if held in self._due:
                self._due[held] = due
