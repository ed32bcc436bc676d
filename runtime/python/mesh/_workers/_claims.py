"""Claims tasks for the free slots of a worker."""

from __future__ import annotations

import contextlib
import math
import socket
import threading
import time
from typing import Callable, NamedTuple

from .._clients._client import Client
from .._core._background import _start_thread
from .._core._errors import MeshError, _log
from .._core._values import Json, _duration_text
from .._http._routes import _route
from .._http._transport import _Call
from .._stored._old_releases import _Feature, _features_of
from ._load import _ProcessorLoad


class _ClaimSession:
    """The session that holds the tasks of some claims. Without an id, the mesh opens one for a single claim."""

    def __init__(self, session_id: str = "") -> None:
        self.id = session_id
        self.renewed_at = time.monotonic()
        self.is_retired = False  # it may hold a task without a run, so it gets no new claim, and then ends
        self.runs: dict[tuple[str, int], bool] = {}  # by id and token: whether the run goes on

    def running(self) -> set[str]:
        return {task_id for (task_id, _), goes_on in self.runs.copy().items() if goes_on}

    def end(self, task: Json, is_released: bool) -> None:
        """is_released: whether the mesh has confirmed the end of the run"""
        self.is_retired |= not is_released
        if self.is_retired:
            self.runs[task["id"], task["token"]] = False
        else:
            self.runs.pop((task["id"], task["token"]), None)


class _Claimed(NamedTuple):
    task: Json
    asked_at: float
    session: _ClaimSession


class _Claims:
    """Each claim asks for many tasks, so that claims grow with the load. Thread-safe.

    Two claims share the slots: one waits at the mesh while the other is on its way.

    The mesh knows a worker by its name and its session: its load, its failures, and the histories that it has
    cached. So all claims share one lasting session. Only claims and runs renew that session, so it ends by itself.
    If the lease or the mesh allows no such session, each claim has a lease of its own.

    take: gets the tasks of each claim, and None after the last claim
    """

    MAX_TASKS = 100

    def __init__(self, client: Client, slots: int, lease: float, stopping: threading.Event,
                 take: Callable[[list[_Claimed] | None], None]) -> None:
        self.refusal: MeshError | None = None
        self._client = client
        self._claim: Json = {}
        self._lease = lease
        self._stopping = stopping
        self._share = min(math.ceil(slots / 2), self.MAX_TASKS)
        self._slots = self._free = slots
        self._load = _ProcessorLoad()
        self._instance = ""
        self._claimers = 2
        self._has_warned = False
        self._is_accepted = False
        self._refused_at: float | None = None  # the start of a series of refusals
        self._room = threading.Condition(threading.Lock())
        self._polls: set[socket.socket] = set()
        self._take = take
        self._may_have_sessions = 2 <= lease <= 600  # the time-outs that a session may have
        self._mesh_shares_sessions = True  # as its latest tasks have shown
        self._lasting = _ClaimSession()  # without an id until one is opened
        self._renewing = threading.Lock()

    def start(self, claim: Json, instance: str) -> None:
        """Starts to claim. The instance tells the worker from others of its name."""
        self._instance = instance
        self._claim = claim
        for _ in range(self._claimers):
            _start_thread("mesh-claims", self._claim_all)

    def warn_unless_sessions_last(self) -> None:
        if not self._may_have_sessions:
            _log.warning("a worker with a lease of %g s keeps no run alive; choose 2 s to 10 minutes", self._lease)

    def is_lasting(self, session: _ClaimSession) -> bool:
        """Returns whether later claims will have this session, too."""
        return session is self._lasting and bool(session.id) and not session.is_retired

    def free(self, slots: int = 1) -> None:
        with self._room:
            self._free += slots
            if self._free > 0 or self._stopping.is_set():
                self._room.notify_all()

    def interrupt(self) -> None:
        """Ends the waiting claims of a stopping worker. An answer on its way still arrives."""
        self.free(0)
        for sock in list(self._polls):
            with contextlib.suppress(OSError):
                socket.socket.shutdown(sock, socket.SHUT_WR)

    def _claim_all(self) -> None:
        pause, is_refused = 0.05, False
        while room := self._await_room():
            # Only a claim without a session shows whether the mesh refuses the worker.
            session = _ClaimSession() if is_refused else self._next_session()
            tasks = []
            try:
                tasks, pause, is_refused = self._ask(session, max=room), 0.05, False
                self._note_success()
            except MeshError as error:
                session.is_retired, is_refused = True, error.status in (400, 401, 403)
                self._note_failure(session, error, is_logged=pause == 0.4)  # once, and not for a change of peer
                self._stopping.wait(pause)
                pause = min(2 * pause, 1)
            if tasks:
                self._mesh_shares_sessions = _Feature.SHARED_SESSIONS in _features_of(tasks[0])
            self.free(room - len(tasks))
        with self._room:
            self._claimers -= 1
            if self._claimers == 0:
                self._take(None)

    def _await_room(self) -> int:
        with self._room:
            self._room.wait_for(lambda: self._free > 0 or self._stopping.is_set())
            room = 0 if self._stopping.is_set() else min(self._free, self._share)
            self._free -= room
            return room

    def _next_session(self) -> _ClaimSession:
        if not self._may_have_sessions or not self._mesh_shares_sessions:
            return _ClaimSession()
        with self._renewing:
            self._lasting = self._renewed(self._lasting) or self._open_session()
            return self._lasting

    def _renewed(self, session: _ClaimSession) -> _ClaimSession | None:
        """Returns the lasting session once it can outlast a claim and the start of its runs; None if it is over."""
        if not session.id or session.is_retired:
            return None
        if (now := time.monotonic()) - session.renewed_at > self._lease / 8:
            try:
                self._client._repeat(_Call("PUT", _route("sessions", session.id), timeout=self._lease / 4), patience=0)
            except MeshError:
                return None
            session.renewed_at = now
        return session

    def _open_session(self) -> _ClaimSession:
        with contextlib.suppress(MeshError):
            body = {"timeout": self._claim["lease"], "owner": f"worker {self._claim['worker'] or ''}".strip()}
            return _ClaimSession(self._client._send(_Call("POST", "/v1/sessions", body, 5)).value["id"])
        return _ClaimSession()

    def _ask(self, session: _ClaimSession, **fields: object) -> list[Json]:
        """Sends one claim, and hands its tasks to the slots."""
        claim, asked_at = {**self._claim, **fields, "wait": "20s"}, time.monotonic()
        call = _Call("POST", "/v1/work", claim, 25, self._polls)
        load = f"{self._load.header(self._slots)}, instance={self._instance}"
        call = call._replace(headers={**call.headers, "Mesh-Load": load})
        if session.id:
            del claim["lease"]
            wait = 0 if "task" in claim else min(self._lease / 4, 10)
            claim.update(session=session.id, wait=_duration_text(wait))
            call = call._replace(timeout=15, headers={**call.headers, "Mesh-Session": "kept"})
        answer = self._client._send(call).value
        if not isinstance(answer, list):
            raise MeshError(f"the answer {answer!r:.120} is no list of tasks; check the address")
        tasks = [it for it in answer if (it["id"], it["token"]) not in session.runs]
        for task in tasks:
            session.runs[task["id"], task["token"]] = True
        self._take([_Claimed(it, asked_at, session) for it in tasks])
        return tasks

    def _note_success(self) -> None:
        self._is_accepted, self._refused_at = True, None
        with self._room:
            had_warned, self._has_warned = self._has_warned, False
        if had_warned:
            _log.warning("can claim tasks again")

    def _note_failure(self, session: _ClaimSession, error: MeshError, is_logged: bool) -> None:
        if session.id:
            _start_thread("mesh-strays", lambda: self._adopt_strays(session))
        elif error.status in (400, 401, 403) and self._is_refused_for_good():
            if not self.refusal:
                _log.error("the worker stops, because the mesh refuses it: %s", error)
            self.refusal = error
            self._stopping.set()
        elif is_logged:
            self._has_warned = True
            _log.warning("cannot claim tasks, and keeps trying: %s", error)

    def _is_refused_for_good(self) -> bool:
        """Gives a worker that the mesh has accepted before the client's patience, because a gateway may be at fault."""
        self._refused_at = self._refused_at or time.monotonic()
        is_patient = self._is_accepted and not self._client._compat.is_0_4
        return not is_patient or time.monotonic() - self._refused_at > self._client._patience

    def _adopt_strays(self, session: _ClaimSession) -> None:
        """Looks for the tasks of a claim without an answer, as long as other runs keep their session alive."""
        while not self._stopping.wait(self._lease / 2) and (running := session.running()):
            with contextlib.suppress(MeshError):
                held = {it["id"]: it.get("peer") for status in ("awarded", "running")
                        for it in self._client.tasks(status=status) if it["kind"] in self._claim["kinds"]}
                names = {held.get(it) for it in running}  # a token may have chosen the worker's name
                for task_id in held.keys() - running:
                    if held[task_id] in names and not self._stopping.is_set():
                        self.free(-len(self._ask(session, task=task_id)))  # only its own session gets it again
