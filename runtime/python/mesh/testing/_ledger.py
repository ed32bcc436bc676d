"""The rules of a ledger, in memory. They follow the Java packages in dev.mesh.protocols.tasks."""

from __future__ import annotations

import copy
import itertools
import json
import math
import time

from .._codec._kinds import _WINNER_KIND
from .._core._errors import _MAX_TEXT, MeshError
from .._core._values import Json, _bytes_of, _dump
from .._http._large import _LONGEST_REFERENCE
from .._http._routes import _id_with_key
from .._replay.calls._votes import _VOTE_KIND
from .._replay.flow._signals import _Signals
from .._stored._entries import _EntryKind, _kind_of, _step_of_chunk
from .._stored._entry_values import _FailureNote, _StartedChild
from ._keys import _key_held_for, _Keys
from ._record import _MONTH, _check_name, _Record, _require, _Stream, _unmodelled

_CLEANUP_WAIT_MILLIS = 600_000
_KEY_WAIT_MILLIS_OF_0_4 = 60_000
_MAX_ENTRIES = 25_000
_MAX_HISTORY_BYTES = 4 << 20


def _conflict(why: str) -> MeshError:
    return MeshError(why, 409, "conflict")


def _excess_of(task: _Record, counts_marks: bool) -> str:
    """Describes the size of the handler's entries if it is beyond a bound. counts_marks: those of signals"""
    # The mesh stores the result of a step as a large value if the history has no room for it.
    sizes = [len(name) + (min(len(it), _LONGEST_REFERENCE) if kind is _EntryKind.STEP else len(it))
             for name, it in task.history.items()
             if (kind := _kind_of(name)).is_by_handler and (counts_marks or kind not in _Signals.MARKS)]
    is_full = len(sizes) > _MAX_ENTRIES or sum(sizes) > _MAX_HISTORY_BYTES
    return f"{len(sizes)} entries and {sum(sizes)} bytes" if is_full else ""


class _Ledger:
    """All tasks and keys, and the clock. It runs no handler."""

    def __init__(self, acts_as_0_4: bool) -> None:
        self.acts_as_0_4 = acts_as_0_4  # whether all kinds keep the rules of release 0.4
        self.now: float = round(1000 * time.time())
        self.tasks: dict[str, _Record] = {}
        self.open: dict[_Record, None] = {}  # in the order of their turns
        self.keys = _Keys(self.tasks)
        self._rivals: dict[object, _Record] = {}  # the latest debounced task or singleton of each key, kind and mode
        self._followers: dict[_Record, None] = {}  # the open tasks that wait for a winner
        self._numbers = itertools.count(1)

    def find(self, task_id: str) -> _Record:
        if task_id in self.tasks:
            return self.tasks[task_id]
        stopped = self.tasks.get(task_id.removesuffix(":cleanup"))
        if not stopped or stopped.end not in ("cancelled", "expired"):
            raise MeshError(f"there is no task '{task_id}'; submit it, or let its parent run", 404, "not-found")
        needless = _Record({"id": task_id, "kind": stopped.kind}, self.now)
        needless.end = "completed"
        return needless

    def accept(self, task: _Record) -> _Record:
        """Adds a new task, which may replace its rival or give way to it."""
        if not (task.key and task.mode):
            return self._open(task)
        self.tasks[task.id], place = task, (task.key, task.kind, task.mode)
        rival = self._rivals.get(place)
        if task.mode == "singleton" and rival and (not rival.end or rival in self.keys.queues[task.key]):
            self._supersede(task, rival)
            return task
        self._rivals[place] = self._open(task)
        if task.mode == "debounce" and rival and not rival.end and rival.attempt == 0:
            task.has_replaced_others = True
            self._supersede(rival, task)
        return task

    def replace(self, ended: _Record, new: _Record) -> _Record:
        """Adds a task in the place of an ended one, which hands its signals' ids, its replies and its stream on.

        Returns the ended task under its new id.
        """
        earlier = f"{ended.id[:200]}:earlier.{len(self.tasks)}"
        for suffix in ("", ":cleanup"):
            if (old := self.tasks.get(ended.id + suffix)) and old.end:
                kept = self.tasks[earlier + suffix] = copy.copy(self.tasks.pop(old.id))
                kept.id, kept.fields, kept.stream = earlier + suffix, {**old.fields, "id": earlier + suffix}, _Stream()
        last = ended.cleanup or ended
        unused = [] if self.acts_as_0_4 else last.unused_signals()
        new.signals, new.replies = {it: value for it, value in last.signals.items() if it not in unused}, ended.replies
        new.stream.events = ended.stream.events
        self.accept(new)
        return self.tasks[earlier]

    def _pass_signals_on(self, task: _Record) -> None:
        if left := [it for it in task.unused_signals() if it in task.starting]:
            headers = {"taskHeaders": task.signals[left[0]].headers} if task.has_exact_mark() else {}
            new = _Record({**task.next_fields, **headers}, self.now)
            new.deadline = new.deadline if new.deadline > self.now else math.inf
            self.replace(task, new)
            for sender in left:
                new.add_signal(task.signals[sender])
                new.mark_starting(sender, task.next_fields, is_first=True)
            for entry in [entry for entry, it in task.senders.items() if it in left]:
                del task.senders[entry]

    def _supersede(self, loser: _Record, winner: _Record) -> None:
        loser.superseded_by = winner.id
        self.stop(loser, "cancelled")

    def _open(self, task: _Record) -> _Record:
        self.tasks[task.id], self.open[task] = task, None
        if task.kind == _WINNER_KIND:
            self._follow(task)
        self._update(task)
        return task

    def _free_id(self, wanted: str) -> str:
        return self._free_id(f"{wanted}.{next(self._numbers)}") if wanted in self.tasks else wanted

    # -- time

    def next_time(self) -> float:
        times = (it for task in self.open
                 for it in (task.not_before, task.deadline, task.gives_up_at, *task.timers.values()))
        return min((it for it in times if it > self.now), default=math.inf)

    def skip_to(self, now: float) -> None:
        self.now = now
        for task in list(self.open):
            if not task.end:
                self._update(task)

    def _update(self, task: _Record) -> None:
        task.end_timers(self.now)
        if task.deadline <= self.now:
            self.stop(task, "expired")
        elif task.kind == _VOTE_KIND and not task.timers:
            self._decide(task, "expired")
        elif task.key and task.not_before <= self.now:
            queue = self.keys.queues[task.key]
            if task not in queue:
                queue.append(task)
                if task.parent:
                    has_old_bound = self.acts_as_0_4 and task.key_wait == math.inf
                    task.key_wait = _KEY_WAIT_MILLIS_OF_0_4 if has_old_bound else task.key_wait
                    task.gives_up_at = self.now + task.key_wait
                self._end_deadlock(task)
            elif task is not queue[0] and task.parent and task.gives_up_at <= self.now:
                self._check_key_wait(task, task.parent, queue[0])

    def obstacle(self, task: _Record) -> str:
        """Returns what an open task waits for; nothing if it can run."""
        if task.is_waiting():
            return " or ".join(map(repr, task.awaited))
        if task.not_before > self.now:
            return "its time"
        if task.key and (head := self.keys.queues[task.key][0]) is not task:
            return f"the key '{task.key}', which task '{head.id}' {'blocks' if head.end else 'holds'}"
        if task.cleans_after and task.gives_up_at > self.now:
            return next((f"task '{it.id}'" for it in task.cleans_after if not it.end), "")
        return ""

    # -- runs

    def claim(self, task: _Record) -> None:
        self.open[task] = self.open.pop(task)
        task.token, task.awaited, task.gives_up_at = next(self._numbers), [], math.inf
        task.attempt, task.cleans_after, task.has_new_cancel = task.attempt + 1, [], False
        for note in (_EntryKind.NEXT_KEY_STATE, _EntryKind.STATE_COUNTS, _EntryKind.LAST_FAILURE):
            if not (note is _EntryKind.NEXT_KEY_STATE and task.has_exact_mark()):
                task.history.pop(note.entry(), None)
        if task.key:
            task.history.setdefault(_EntryKind.KEY_STATE.entry(), self.keys.states.get(task.key, b""))

    def carry_out(self, task: _Record, requests: list[Json]) -> None:
        for request in requests:
            name, value = request["name"], _bytes_of(request, "value")
            kind = _kind_of(name)
            if _EntryKind.START.entry(name) in task.history or kind in (
                    _EntryKind.WORKING, _EntryKind.LAST_ATTEMPT, _EntryKind.UNCANCELLABLE, _EntryKind.SETTLED,
                    _EntryKind.DECIDED, _EntryKind.TRY):
                continue
            if "task" in request:
                self._start_child(task, request)
            elif "timerMillis" in request:
                task.store(_EntryKind.START.entry(name))
                task.timers[name] = self.now + request["timerMillis"]
                if kind is _EntryKind.RETRY:
                    task.stream.finish(None, kind.parts(name)[0])
            elif kind is _EntryKind.CHUNK:
                task.stream.emit(task.token, _step_of_chunk(name), value)
            elif kind is _EntryKind.TAG:
                task.tag(kind.subject(name), value.decode())
            elif kind is _EntryKind.UNDO:
                task.undo(value.decode())
            elif kind is _EntryKind.UNTAG:
                task.tags.pop(kind.subject(name), None)
            elif kind in (_EntryKind.REPLY, _EntryKind.REJECTED, _EntryKind.ASIDE):
                task.store_answer(name, value)
            else:
                if kind is _EntryKind.CHECKPOINTS and not self.acts_as_0_4:
                    task.stream.follow_checkpoints(task.token, task.history.get(name, b""), value)
                elif kind is _EntryKind.FAILED and not self.acts_as_0_4:
                    task.stream.finish(None, kind.subject(name))
                task.store(name, value)
                task.stream.complete(task.token, name)
        task.end_timers(self.now)

    def take_late_results(self, task: _Record, requests: list[Json]) -> None:
        """Gives the clean-up the results that a stopped run has sent for it."""
        for request in requests:
            if task.cleanup and _kind_of(request["name"]) is _EntryKind.LATE:
                task.cleanup.store(_EntryKind.LATE.subject(request["name"]), _bytes_of(request, "value"))

    def end_run(self, task: _Record, end: Json) -> None:
        token, task.token = task.token, 0
        if excess := _excess_of(task, counts_marks=not task.has_exact_mark()):
            self.refuse(task, f"its history is full, with {excess}; continue as new in time")
        elif "waitFor" in end:
            task.wait_for(end["waitFor"])
            self._end_deadlock(task)
        elif "continueAsNew" in end:
            self._commit(task, token)
            task.start_afresh(_bytes_of(end["continueAsNew"], "payload"), end["continueAsNew"]["taken"])
            self._update(task)
        elif task.take_late_signal():
            return
        elif "error" in end:
            is_last = any(it["name"] == _EntryKind.LAST_ATTEMPT.entry() for it in end.get("steps", ()))
            self.fail(task, end["error"], bool(end.get("permanent")),
                      may_retry=not (is_last or end.get("wrongVersion")))
        else:
            is_stateless = _EntryKind.NEXT_KEY_STATE.entry() not in task.history and not self.acts_as_0_4
            has_returned = bool(_bytes_of(end, "result")) or _EntryKind.STATE_COUNTS.entry() in task.history
            counts = self._commit(task, token) or (is_stateless and has_returned)
            has_outrun_cancel = counts and _EntryKind.CANCELLED.entry() not in task.history
            self._end(task, "completed", _bytes_of(end, "result"), has_outrun_cancel)
            if not self.acts_as_0_4:
                self._pass_signals_on(task)

    def _commit(self, task: _Record, token: int) -> bool:
        """Returns whether the key has got a new state."""
        task.stream.conclude(token, keeps_text=self.acts_as_0_4)
        state = task.history.get(_EntryKind.NEXT_KEY_STATE.entry())
        self.release_key(task)
        if not task.key or state is None:
            return False
        if task.has_exact_mark() or self.keys.state_counts(task):
            self.keys.states[task.key] = state
            return True
        task.warn(f"the state that the handler has set for the key '{task.key}' is not stored, because the cancelled"
                  " task had passed its key on, or its parent hears only of the cancel; compare that state with the"
                  " effects of the task")
        return False

    def refuse(self, task: _Record, error: str) -> None:
        """Ends a run whose report the mesh cannot take."""
        self.fail(task, error, is_permanent=True)

    def fail(self, task: _Record, error: str, is_permanent: bool = False, may_retry: bool = True) -> None:
        retries, _, first, longest = task.policy()
        task.error = error[:_MAX_TEXT].encode(errors="replace").decode()
        if may_retry and not is_permanent and task.failures < retries:
            task.not_before = self.now + min(first * 2 ** task.failures, longest)
            task.token, task.failures = 0, task.failures + 1
            return
        if task.has_stakes():
            return self._end(task, "stuck")
        if is_permanent or task.is_attached:
            self.release_key(task)
        self._end(task, "failed")

    def _end(self, task: _Record, end: str, result: bytes = b"", has_outrun_cancel: bool = False) -> None:
        task.end, task.result, task.token = end, result, 0
        self.open.pop(task, None)
        self._followers.pop(task, None)
        if task.is_stuck():
            return
        if task.stopped and task.stopped.ends_after_cleanup():
            self._tell_end(task.stopped, result if has_outrun_cancel else None)
        elif task.stopped and has_outrun_cancel and task.stopped.parent and task.stopped.parent.attempt == 0:
            self._tell_end(task.stopped, result)
        elif not (task.cleanup and task.ends_after_cleanup()):
            self._tell_end(task, result if end == "completed" else None)
        for follower in list(self._followers):
            if follower.awaited == [task.id] and not follower.end:
                self._follow(follower)

    def _tell_end(self, task: _Record, result: bytes | None) -> None:
        if result is not None:
            self._tell_parent(task, task.entry, result)
            if task.key and task.parent and task.entry in task.parent.history:
                task.parent.keyed_results.add(task.entry)
            if task.parent and task.parent.attempt == 0:
                task.parent.put_results_before_cancel()
            return
        if task.end == "failed" and (cause := task.history.get(_EntryKind.LAST_FAILURE.entry())):
            self._tell_parent(task, _EntryKind.CAUSE.entry(task.entry), _FailureNote.parse(cause).frozen)
        detail = f" ({task.error}); retry that task first" if task.end == "failed" else ""
        if task.superseded_by:
            self._tell_parent(task, _EntryKind.WINNER.entry(task.entry), task.superseded_by.encode())
            detail = f", because task '{task.superseded_by}' runs in its place"
        why = f"task '{task.id}' has ended as {task.end}{detail}"
        self._tell_parent(task, _EntryKind.ENDED.entry(task.entry), why.encode())

    def retry(self, task: _Record) -> None:
        if task.end != "failed":
            return
        if task.key and task.is_attached:
            raise _unmodelled("the retry of a child with a key")
        if task.key and task not in self.keys.queues[task.key]:
            raise _conflict(f"task '{task.id}' has passed its key on; submit a new task")
        self._reopen(task)

    def _reopen(self, task: _Record) -> None:
        task.end, task.error, task.failures, task.is_settled = "", "", 0, False
        task.append(_EntryKind.RETRIED.entry())
        self._tell_parent(task, _EntryKind.ENDED.entry(task.entry), b"")
        self._open(task)

    # -- children and keys

    def _start_child(self, parent: _Record, request: Json) -> None:
        own = _id_with_key({**request["task"], "id": request["taskId"]}) if "taskId" in request else ""
        usual = f"{parent.id}:{_EntryKind.CHILD.subject(request['name'])}"
        child = parent.add_child(own if own and own not in self.tasks else self._free_id(usual), request, self.now)
        if own in self.tasks:
            self.tasks[child.id] = child
            return self._refuse_child(child, f"another task already has the id '{own}'; choose another id, or delete"
                                             " that task if it has ended")
        if child.kind == _VOTE_KIND:
            self._open_vote(child)
        self.accept(child)

    def _refuse_child(self, child: _Record, error: str) -> None:
        if child.parent and child.parent.fix_mark().source:
            self._tell_parent(child, _EntryKind.REFUSED.entry(child.entry), b"")
        self.fail(child, error, is_permanent=True)

    def _tell_parent(self, child: _Record, entry: str, value: bytes) -> None:
        parent, start = child.parent, _EntryKind.START.entry(child.entry)
        if parent and start in parent.history and _StartedChild.parse(parent.history[start].decode()).id == child.id:
            if _EntryKind.FAILED.entry(child.entry) not in parent.history:
                parent.append(entry, value)

    def _check_key_wait(self, task: _Record, parent: _Record, head: _Record) -> None:
        """The bound holds while the parent is open, and keeps a key from others for this child."""
        task.gives_up_at = math.inf
        if (held := _key_held_for(parent)) and (task.is_attached or task in self.keys.awaited_children(parent)):
            self.fail(task, f"it did not run: it has waited {task.key_wait} ms for the key '{task.key}', which task"
                            f" '{head.id}' has, while its ancestors hold '{held}', which may be a deadlock; call both"
                            " keys from a task without a key, or allow a longer wait", is_permanent=True)

    def _end_deadlock(self, task: _Record) -> None:
        if found := self.keys.find_deadlock(task):
            self._refuse_child(*found)

    def _follow(self, task: _Record) -> None:
        """Ends a task of the winners' kind as its winner has ended, or lets it wait."""
        if not (winner := self.keys.winner_for(task)):
            self.fail(task, f"the winner cannot be read: there is no task {task.payload.decode()}", is_permanent=True)
        elif not winner.end:
            task.awaited, self._followers[task] = [winner.id], None
            self._end_deadlock(task)
        elif winner.end == "completed":
            self._end(task, "completed", winner.result)
        else:
            note, detail = _EntryKind.LAST_FAILURE.entry(), f": {winner.error}" if winner.awaits_retry() else ""
            task.store(note, winner.history.get(note, b"") if detail else b"")
            self.fail(task, f"task '{winner.id}' has ended as {winner.status()}{detail}", is_permanent=True)

    def release_key(self, task: _Record, *heir: _Record) -> None:
        if task.key and task in (queue := self.keys.queues[task.key]):
            at = queue.index(task)
            queue[at:at + 1] = heir

    # -- cancels

    def stop(self, task: _Record, status: str) -> list[_Record]:
        """Ends a task and its attached children. Returns the clean-ups that the parent's must wait for."""
        needs_cleanup = task.has_begun and _EntryKind.CANCEL.entry() not in task.history
        if task.end and not (task.end == "failed" and needs_cleanup):
            return [task.cleanup] if task.cleanup else []
        own = [self._cleanup_of(task)] if needs_cleanup else []
        task.cleanup = own[0] if own else None
        self.release_key(task, *own)
        self._end(task, status)
        below = [it for child in task.children if child.is_attached and not child.awaits_retry()
                 for it in self.stop(child, "cancelled")]
        for cleanup in own:
            cleanup.cleans_after, cleanup.gives_up_at = below, self.now + _CLEANUP_WAIT_MILLIS
            self._open(cleanup)
        return own + below

    def _cleanup_of(self, task: _Record) -> _Record:
        cleanup = _Record({**task.fields, "id": self._free_id(task.id + ":cleanup"), "tags": task.tags,
                           "notBefore": None, "deadline": None}, self.now)
        # The handler has not seen the event that it waits for, so the cancel comes before that event.
        seen = itertools.takewhile(lambda it: it[0] not in task.awaited, task.history.items())
        cleanup.history = {**dict(seen), _EntryKind.CANCEL.entry(): task.id.encode(), **task.history}
        cleanup.payload, cleanup.timers, cleanup.signals = task.payload, task.timers, dict(task.signals)
        cleanup.stopped, cleanup.keyed_results, cleanup.senders = task, set(task.keyed_results), dict(task.senders)
        cleanup.first_signals, cleanup.seed = task.first_signals, task.seed
        cleanup.has_inherited_key = bool(task.key and self.keys.queues[task.key][:1] == [task] and not self.acts_as_0_4)
        cleanup.put_results_before_cancel()
        for child in task.children:
            child.parent = cleanup
        return cleanup

    # -- votes

    def _open_vote(self, task: _Record) -> None:
        vote = json.loads(task.payload)
        _require(vote["withinMillis"] <= _MONTH, "the time of a vote in ms", vote["withinMillis"], "at most 30 days")
        for voter in vote["voters"]:
            _check_name("a voter", voter, r"[A-Za-z0-9._-]{1,80}")
        task.awaited, task.timers = ["votes"], {_EntryKind.TIMER.entry("expiry"): self.now + vote["withinMillis"]}
        task.store(_EntryKind.STATE.entry(), _dump({"decision": task.id}))

    def vote(self, task: _Record, voter: str, approves: bool) -> None:
        if task.kind != _VOTE_KIND or task.end:
            raise _conflict(f"task '{task.id}' is no open vote; name one as PARENT:NAME")
        vote = json.loads(task.payload)
        _require(voter in vote["voters"], "the voter", voter, f"one of {vote['voters']}")
        _require(isinstance(approves, bool), "the vote", approves, "True or False")
        if task.votes.setdefault(voter, approves) != approves:
            raise _conflict(f"'{voter}' has voted the other way in '{task.id}'; a vote cannot be changed")
        cast = list(task.votes.values())
        if cast.count(True) >= vote["needed"]:
            self._decide(task, "approved")
        elif len(vote["voters"]) - cast.count(False) < vote["needed"]:
            self._decide(task, "rejected")

    def _decide(self, task: _Record, status: str) -> None:
        self._end(task, "completed", _dump({"status": status, "decision": task.id, "votes": task.votes}))
