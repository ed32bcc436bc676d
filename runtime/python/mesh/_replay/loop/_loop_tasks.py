"""The branches of an exact run: the asyncio tasks on its own loop."""

from __future__ import annotations

import asyncio
import contextvars
import sys
from typing import Any, Callable, Coroutine, Generator, Iterator

from ..._core._blocks import _block
from ..flow._scopes import _branch_variable
from ._event_loop import _RULE_5, _HandlerLoop, _LoopTimer

# The blocks of uncancellable() around the caller. A time-out that was set inside a block may cut that block.
_blocks_around: contextvars.ContextVar[tuple[object, ...]] = _branch_variable("mesh_blocks_around", ())


class _WatchedCoroutine(Coroutine[Any, Any, Any]):
    """The coroutine of a branch. It knows the future that it awaits, and refuses one of another loop."""

    def __init__(self, inner: Coroutine[Any, Any, Any], loop: _HandlerLoop) -> None:
        self.inner = inner
        self.awaited: Any = None
        self.thrown: BaseException | None = None  # comes in place of whatever wakes it next
        self._loop = loop

    def send(self, value: Any) -> Any:
        return self.throw(self.thrown) if self.thrown else self._checked(self.inner.send(value))

    def throw(self, error: Any, *details: Any) -> Any:
        error, self.thrown = self.thrown or error, None
        return self._checked(self.inner.throw(error))

    def _checked(self, awaited: Any) -> Any:
        if isinstance(awaited, asyncio.Future) and awaited.get_loop() is not self._loop:
            return self.throw(self._loop.refuse("the handler awaits a future, a task or a connection from outside its"
                                                " run", _RULE_5, "move that await into a step"))
        self.awaited = awaited
        return awaited

    def close(self) -> None:
        self.inner.close()

    def __await__(self) -> Generator[Any, None, Any]:
        return self.inner.__await__()

    def __getattr__(self, name: str) -> Any:
        return getattr(self.inner, name)


class _LoopTask(asyncio.Task[Any]):
    """A branch. It holds a cancel back that would cut uncancellable(), or come before Cancelled."""

    block: object = None  # stands for its outermost open uncancellable()
    has_called = False  # whether it has made a call of the mesh's task
    is_seen = False  # whether any code has asked for its outcome, or has cancelled it after its end

    def __init__(self, group: _LoopTasks, coroutine: Any, **options: Any) -> None:
        self.watched = _WatchedCoroutine(coroutine, group.loop)
        self._group = group
        self._number = group.loop.next_number()
        self._parent = asyncio.current_task(group.loop)
        super().__init__(self.watched, loop=group.loop, **options)

    def __hash__(self) -> int:
        """Gives a set of branches, such as those of a TaskGroup or of asyncio.wait(), the same order in each run."""
        return self._number

    def result(self) -> Any:
        self.is_seen |= self.done()
        return super().result()

    def exception(self) -> BaseException | None:
        self.is_seen |= self.done()
        return super().exception()

    def __await__(self) -> Generator[Any, None, Any]:
        try:
            return (yield from super().__await__())
        finally:
            self.is_seen |= self.done()

    def cancel(self, msg: Any = None) -> bool:
        group = self._group
        self.is_seen |= self.done()
        if self.done() or group.loop.is_ending or not (
                (self.block and self.block not in _blocks_around.get()) or group.awaits_cancel(self)):
            return super().cancel(msg)
        group.held[self] = msg
        group.loop.note_futile_cancel()
        return True

    def uncancel(self) -> int:
        if self not in self._group.held:
            return super().uncancel()
        del self._group.held[self]
        return self.cancelling()

    def throw(self, error: BaseException) -> None:
        """Cancels whatever the branch awaits, and lets that await raise another exception."""
        self.watched.thrown = error
        super().cancel()
        if sys.version_info >= (3, 11):
            super().uncancel()

    def is_inside(self, timer: _LoopTimer) -> bool:
        """Returns whether this branch has set a timer, or stems from a branch that the timer's owner began later."""
        branch = self
        while branch._parent is not timer.owner and isinstance(branch._parent, _LoopTask):
            branch = branch._parent
        return self is timer.owner or (branch._parent is timer.owner and branch._number > timer.number)

    def may_release_cancel(self) -> bool:
        return self in self._group.held and not (self.block or self._group.awaits_cancel(self))

    def release_cancel(self) -> None:
        if self.may_release_cancel():
            super().cancel(self._group.held.pop(self))

    @_block
    def holding_cancels(self) -> Iterator[None]:
        """Keeps cancels from outside a block away, until the first await after that block."""
        outer, self.block = _blocks_around.get(), object()
        _blocks_around.set((*outer, self.block))
        try:
            yield
        finally:
            self.block = None
            _blocks_around.set(outer)
            if self in self._group.held:
                self._group.loop.call_soon(self.release_cancel)


class _LoopTasks:
    """The loop of one run with its branches.

    awaits_cancel: says whether a branch of a clean-up has yet to get Cancelled at its turn
    """

    def __init__(self, loop: _HandlerLoop, awaits_cancel: Callable[[_LoopTask], bool]) -> None:
        self.loop = loop
        loop.open(self._add)
        self.awaits_cancel = awaits_cancel
        self.new_branch: Callable[..., _LoopTask] = _LoopTask
        self.open: dict[_LoopTask, None] = {}  # oldest first
        self.failed: list[tuple[_LoopTask, BaseException]] = []  # in the order of their ends
        self.held: dict[_LoopTask, Any] = {}  # the branches with a held cancel, each with its message

    def _add(self, coroutine: Any, **options: Any) -> _LoopTask:
        if not asyncio.iscoroutine(coroutine):
            raise TypeError(f"a coroutine was expected, got {coroutine!r}")
        task = self.new_branch(self, coroutine, **{name: it for name, it in options.items() if it is not None})
        self.open[task] = None
        task.add_done_callback(self._note_end)
        return task

    def _note_end(self, task: _LoopTask) -> None:
        del self.open[task]
        self.held.pop(task, None)
        if not task.cancelled() and (error := asyncio.Task.exception(task)) is not None:
            self.failed.append((task, error))

    def release_cancels(self) -> None:
        """Lets the held cancels whose time has come go to their branches."""
        for task in self.held:
            if task.may_release_cancel():
                self.loop.inject(task.release_cancel)

    def close(self) -> None:
        """Closes the loop, and breaks the reference cycles."""
        self.loop.close()
        self.failed.clear()
        self.awaits_cancel = bool
