"""The kit's rules for keys that change no task. They follow KeyStates and Deadlocks in dev.mesh.protocols.tasks."""

from __future__ import annotations

import json
from collections import defaultdict

from .._codec._kinds import _WINNER_KIND
from .._stored._entries import _EntryKind, _kind_of
from .._stored._entry_values import _StartedChild
from ._record import _Record


def _key_held_for(task: _Record | None) -> str | None:
    """Returns the key of a task, or of the nearest ancestor that cannot end before it."""
    while task and not task.end:
        if task.key:
            return task.key
        task = task.parent if task.is_attached else None
    return None


class _Keys:
    """The queues and the states of all keys."""

    def __init__(self, tasks: dict[str, _Record]) -> None:
        self.queues: dict[str, list[_Record]] = defaultdict(list)  # the first is the head
        self.states: dict[str, bytes] = {}
        self._tasks = tasks

    def state_counts(self, task: _Record) -> bool:
        """Returns whether the state that a task has sent is stored. That of a clean-up must match the effects."""
        history = task.history
        if _EntryKind.CANCEL.entry() not in history:
            return True
        if history.get(_EntryKind.STATE_COUNTS.entry()) and task.stopped and task.stopped.parent:
            return False  # the parent hears only of the cancel, and may compensate
        is_wanted = (_EntryKind.STATE_COUNTS.entry() in history if _EntryKind.CANCELLED.entry() in history
                     else task.has_inherited_key or bool(task.keyed_results))
        return is_wanted and history.get(_EntryKind.KEY_STATE.entry()) == self.states.get(task.key or "", b"")

    def awaited_children(self, parent: _Record) -> list[_Record]:
        """A detached child may well run after its parent, if a timer or a signal can end the wait."""
        awaited = parent.awaited if parent.is_waiting() else []
        starts = [parent.history[_EntryKind.START.entry(it)] for it in awaited if _kind_of(it) is _EntryKind.CHILD]
        children = [self._tasks[_StartedChild.parse(it.decode()).id] for it in starts]
        return [it for it in children if it.is_attached or len(children) == len(awaited)]

    def winner_for(self, follower: _Record) -> _Record | None:
        """Returns the task that runs in the end in place of the one that a task of the winners' kind names."""
        task = self._tasks.get(str(json.loads(follower.payload or b"null")))
        while task and task.superseded_by:
            task = self._tasks[task.superseded_by]
        return task

    def find_deadlock(self, start: _Record) -> tuple[_Record, str] | None:
        """Returns the task that must fail to end a deadlock through this task, and why."""
        if not (cycle := self._queued_in_cycle(start)):
            return None
        # A compensation is detached, and worth more than the call that it undoes.
        victim = max(cycle, key=lambda it: (it.is_attached + bool(it.parent), f"{it.key}~"))
        keys = "', '".join(sorted(str(it.key) for it in cycle))
        why = ("which one of its ancestors holds while it waits for this task, which is a deadlock; do not wait for"
               " this task, or leave the key out" if len(cycle) == 1 else
               f"and the tasks that hold '{keys}' wait for each other, which is a deadlock; call these keys from a"
               " task without a key")
        return victim, f"it did not run: it needs the key '{victim.key}', {why}"

    def _queued_in_cycle(self, start: _Record) -> list[_Record]:
        """Returns the tasks that wait for their keys on a way from this task back to itself."""
        ways: list[tuple[_Record, list[_Record]]] = [(start, [])]
        seen = {start}
        while ways:
            task, queued = ways.pop()
            if task.key and task in (queue := self.queues[task.key]) and task is not queue[0]:
                awaited, queued = queue[:1], [*queued, task]
            elif task.kind == _WINNER_KIND:
                awaited = list(filter(None, [self.winner_for(task)]))
            else:
                awaited = self.awaited_children(task)
            if start in awaited:
                return queued
            ways += [(it, queued) for it in awaited if not it.end and it not in seen]
            seen.update(awaited)
        return []
