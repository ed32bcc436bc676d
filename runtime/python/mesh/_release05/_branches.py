"""Finds the asyncio tasks of a handler, and what each one waits for. Only this module looks inside asyncio."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import dis
import enum
import functools
import gc
import sys
import types
from collections import deque
from typing import Any, Callable, Iterator, NamedTuple

from .._core._background import _running_loop
from .._core._blocks import _block
from .._core._errors import Cancelled, _Left
from .._replay.flow._scopes import _branch_variable
from .._replay.flow._tries import _current_try

_owner_of_branch: contextvars.ContextVar[_Branches | None] = _branch_variable("mesh_branches", None)
_open_blocks: contextvars.ContextVar[tuple[object, ...]] = _branch_variable("mesh_blocks", ())
_TIMEOUT: Any = getattr(asyncio, "Timeout", None)  # from Python 3.11 on
_SUSPENDED = {"cr": "cr_await", "ag": "ag_await", "gi": "gi_yieldfrom"}  # by the prefix of the type's attributes
_WRAPPERS = {"async_generator_asend", "async_generator_athrow", "anext_awaitable", "coroutine_wrapper"}


class _OwnFuture(asyncio.Future[Any]):
    """A future that the library settles."""


class _Awaits(enum.Enum):
    CALL = enum.auto()  # a call of the handler's task
    BRANCH = enum.auto()  # other asyncio tasks, also through the queue of a package
    LOCK = enum.auto()  # a lock, an event or a queue, which another branch may serve
    LOOKUP = enum.auto()  # anything else, which takes its own time


class _TimeLimit(NamedTuple):
    """The time-out of asyncio.timeout(), wait_for() or wait()."""

    owner: object
    deadline: float  # by the loop's clock
    disarm: Callable[[], object]
    expire: Callable[[], object]
    is_active: Callable[[], bool]
    branch: int = 0  # the number of the branch that has set it
    is_around_lock: bool = False  # whether that branch awaits a lock, an event or a queue


def _gathered(future: Any) -> Iterator[Any]:
    """Yields the futures inside nested calls of asyncio.gather(), or else the future itself."""
    if not hasattr(future, "_children"):
        yield future
    for child in getattr(future, "_children", ()):
        yield from _gathered(child)


def _frame_of(suspended: Any) -> Any:
    """Returns the frame of a coroutine or a generator that has not ended, or else None."""
    return next(filter(None, (getattr(suspended, it + "_frame", None) for it in _SUSPENDED)), None)


def _awaiting_chain(awaited: Any) -> Iterator[Any]:
    """Yields a coroutine, and the coroutines and generators in which it waits."""
    while awaited is not None:
        if _frame_of(awaited):
            yield awaited
            awaited = next(getattr(awaited, it) for it in _SUSPENDED.values() if hasattr(awaited, it))
        elif type(awaited).__name__ in _WRAPPERS:
            awaited = next(iter(gc.get_referents(awaited)), None)
        else:
            return


def _module_of(coroutine: Any) -> str:
    return str(_frame_of(coroutine).f_globals.get("__name__"))


def _package_of(coroutine: Any) -> str:
    return _module_of(coroutine).partition(".")[0] if _frame_of(coroutine) else ""


def _time_limits_in(coroutine: Any) -> Iterator[_TimeLimit]:
    """Yields the running time-outs of a suspended coroutine, the outermost first."""
    for it in _awaiting_chain(coroutine):
        if _module_of(it) == "asyncio.tasks":
            names = _frame_of(it).f_locals
            if (timer := names.get("timeout_handle")) and not timer.cancelled():
                yield _limit_of_waiter(names["waiter"], timer)
        managers = _open_managers(it) if _TIMEOUT and _has_async_with(_frame_of(it).f_code) else ()
        for manager in dict.fromkeys(timeout for opened in managers for timeout in _timeouts_of(opened)):
            if manager.when() is not None and _is_entered(manager):
                yield _TimeLimit(manager, manager.when(), functools.partial(manager.reschedule, None),
                                 _expiry_of(manager), functools.partial(_is_entered, manager))


@functools.lru_cache(maxsize=1024)
def _has_async_with(code: types.CodeType) -> bool:
    """Looks for the await of __aenter__ or __aexit__, which has an argument from Python 3.11 on."""
    return any(it.opname == "GET_AWAITABLE" and it.arg for it in dis.get_instructions(code))


def _open_managers(coroutine: Any) -> Iterator[Any]:
    """Finds the exit of each open `with` in a frame: a method, or from Python 3.14 on a function and its object."""
    previous = None
    for held in gc.get_referents(coroutine):
        if type(held) is types.MethodType and _is_exit(held.__func__):
            yield held.__self__
        elif _is_exit(previous) and getattr(type(held), "__aexit__", None) is previous:
            yield held
        previous = held


def _is_exit(function: Any) -> bool:
    return type(function) is types.FunctionType and function.__name__ == "__aexit__"


def _timeouts_of(manager: Any) -> Iterator[Any]:
    """Yields a time-out, or those that a context manager has opened for its block."""
    if type(manager) is _TIMEOUT:
        yield manager
        return
    fields = list(getattr(manager, "__dict__", {}).values())
    if isinstance(manager, contextlib.AsyncExitStack):
        inner = [getattr(leave, "__self__", None) for _, leave in vars(manager)["_exit_callbacks"]]
    else:  # that of asynccontextmanager has a generator
        inner = [it for it in fields if type(it) in (_TIMEOUT, contextlib.AsyncExitStack)]
        inner += [it for field in fields if type(field) is types.AsyncGeneratorType and field.ag_await is None
                  for it in _open_managers(field)]
    for it in inner:
        yield from _timeouts_of(it)


def _expiry_of(timeout: Any) -> Callable[[], object]:
    """Lets a time-out expire in its own context, which shows whether it lies inside uncancellable()."""
    def expire() -> None:
        if context is None:  # uvloop hides it, so the time-out counts as inside
            _open_blocks.set((getattr(timeout._task, "block", None),))
        timeout.reschedule(0)

    context = getattr(timeout._timeout_handler, "_context", None)
    return lambda: (context or contextvars.copy_context()).copy().run(expire)


def _limit_of_waiter(waiter: asyncio.Future[None], timer: asyncio.TimerHandle) -> _TimeLimit:
    return _TimeLimit(waiter, timer.when(), timer.cancel, lambda: waiter.set_result(None), lambda: not waiter.done())


def _is_entered(timeout: Any) -> bool:
    return "[active]" in repr(timeout)


def _expiring_in(caller: types.FrameType | None) -> tuple[object, Any] | None:
    """Returns the owner and the asyncio task of the time-out for which a frame cancels a task, if there is one."""
    if caller and caller.f_globals.get("__name__") == "asyncio.timeouts":
        return caller.f_locals["self"], caller.f_locals["self"]._task
    if caller and caller.f_code.co_name == "_cancel_and_wait" and caller.f_back:  # wait_for() up to Python 3.11
        if (waiter := caller.f_back.f_locals.get("waiter")) and not waiter.cancelled():
            return waiter, asyncio.current_task()
    return None


def _number_of(task: object) -> int:
    return task._number if isinstance(task, _Branch) else 0


def _is_in_group(task: asyncio.Task[Any] | None) -> bool:
    return any(getattr(it, "__module__", "") == "asyncio.taskgroups" for it, _ in getattr(task, "_callbacks", ()) or ())


class _Branch(asyncio.Task[Any]):
    """An asyncio task of a handler. It holds a cancel back that would cut uncancellable(), or come before Cancelled."""

    def __init__(self, owner: _Branches, coroutine: Any, **options: Any) -> None:
        self.block: object = None  # stands for its outermost open uncancellable()
        self._owner = owner
        self._started: dict[str, int] = {}  # its tasks by function, since those of a lookup differ between runs
        self._number = 0  # the same in each run; the handler itself has none
        if isinstance(parent := asyncio.current_task(), _Branch):
            function = getattr(coroutine, "__qualname__", "")
            parent._started[function] = parent._started.get(function, 0) + 1
            self._number = hash(parent._number * 1009 + parent._started[function])
        super().__init__(coroutine, **options)

    def __hash__(self) -> int:
        """Gives a set of branches, such as those of asyncio.wait(), the same order in each run."""
        return self._number or super().__hash__()

    def _must_hold(self) -> bool:
        if self.block and self.block not in _open_blocks.get():
            return True
        # The exit of a TaskGroup takes the group's own cancel, which must not outlast that group.
        return self._owner.is_cancel_early() and not any(
            _module_of(it) == "asyncio.taskgroups" for it in _awaiting_chain(self._owner._coroutine_of(self)))

    def cancel(self, msg: Any = None) -> bool:
        if self._owner.on_expiry and (expiring := _expiring_in(sys._getframe().f_back)):
            self._owner.on_expiry(expiring[0], _number_of(expiring[1]))
        if self.done() or not (self._owner.may_hold_cancel() and self._must_hold()):
            return super().cancel(msg)
        self._owner.held[self] = msg
        return True

    def uncancel(self) -> int:
        if self not in self._owner.held:
            return super().uncancel()
        del self._owner.held[self]
        return self.cancelling()

    def release_cancel(self, is_forced: bool = False) -> bool:
        """Delivers a held cancel if its time has come, and returns whether it has."""
        if self not in self._owner.held or (not is_forced and (self.block or self._owner.is_cancel_early())):
            return False
        return super().cancel(self._owner.held.pop(self))


@_block
def _holding_cancels() -> Iterator[None]:
    """Keeps cancels from outside a block away from the calling branch, until its first await after that block."""
    branch = asyncio.current_task() if _running_loop() else None
    if not isinstance(branch, _Branch) or branch.block:
        yield
        return
    outer, branch.block = _open_blocks.get(), object()
    _open_blocks.set((*outer, branch.block))
    try:
        yield
    finally:
        branch.block = None
        _open_blocks.set(outer)
        if branch in branch._owner.held:
            branch.get_loop().call_soon(branch.release_cancel)


class _ReadyCallbacks:
    """Follows a loop's queue of ready callbacks, so that each one is looked at once, however many runs ask."""

    def __init__(self, ready: deque[Any]) -> None:
        self._ready = ready
        self._seen: deque[tuple[object, _Branches | None]] = deque()  # the head of that queue, with the owners

    def count_for_owners(self) -> None:
        ready, seen = self._ready, self._seen
        first = ready[0] if ready else None
        while seen and seen[0][0] is not first:
            if owner := seen.popleft()[1]:
                owner.ready -= 1
        for at in range(len(seen), len(ready)):  # other threads only append
            callback = ready[at]
            seen.append((callback, owner := _owner_in(callback._context)))
            if owner:
                owner.ready += 1


def _owner_in(context: contextvars.Context) -> _Branches | None:
    owner = context.get(_owner_of_branch)
    return owner if owner and context.get(_current_try) is None else None


def _is_in_handler() -> bool:
    """Returns whether the caller is a branch of an async handler, outside its steps."""
    return bool(_owner_in(contextvars.copy_context()) and _running_loop())


class _TaskFactory:
    """Makes each new asyncio task of a handler a _Branch, unless the loop has had a factory before."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        ready = getattr(loop, "_ready", None)
        self.callbacks = None if ready is None else _ReadyCallbacks(ready)
        self._earlier: Any = loop.get_task_factory()

    def __call__(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
        owner = _owner_in(options.get("context") or contextvars.copy_context())
        task: asyncio.Task[Any]
        if self._earlier:
            task = self._earlier(loop, coroutine, **options)
        elif owner:
            task = _Branch(owner, coroutine, loop=loop, **options)
        else:
            task = asyncio.Task(coroutine, loop=loop, **options)
        if owner:
            owner.add(task)
        return task


def _has_unseen_exception(task: asyncio.Task[Any]) -> bool:
    return task._log_traceback


class _Branches:
    """The asyncio tasks of one run of a handler. They inherit a mark in their context; those of steps do not count."""

    BLIND_ROUNDS = 16  # after so many rounds of a loop that hides its queue, like uvloop, the handler counts as idle

    def __init__(self, on_failure: Callable[[], object], may_hold_cancel: Callable[[], bool],
                 is_cancel_early: Callable[[], bool]) -> None:
        loop = asyncio.get_running_loop()
        if not isinstance(factory := loop.get_task_factory(), _TaskFactory):
            loop.set_task_factory(factory := _TaskFactory(loop))
        self.may_hold_cancel = may_hold_cancel
        self.is_cancel_early = is_cancel_early
        self.held: dict[_Branch, Any] = {}  # the branches with a held cancel, each with its message
        self.on_expiry: Callable[[object, int], None] | None = None  # gets a time-out's owner and branch
        self._on_failure = on_failure
        self._failed: list[asyncio.Task[Any]] = []
        self.context = contextvars.copy_context()
        self.context.run(_owner_of_branch.set, self)
        self.main: asyncio.Task[Any] | None = None
        self.handler: Any = None  # the coroutine that `main` drives
        self.ready = 0  # its callbacks that the loop is about to run, as _ReadyCallbacks has last counted them
        self._callbacks = factory.callbacks
        self._tasks: set[asyncio.Task[Any]] = set()  # that have not ended
        self._known: dict[asyncio.Task[Any], tuple[Any, _Awaits]] = {}  # each with its future
        self._readers: dict[asyncio.Task[Any], str] = {}  # the tasks that wait for a package's queue, with that package
        # The tasks that wait for a lock, an event or a queue of a package, with that package and its waiting function.
        self._locked: dict[asyncio.Task[Any], tuple[str, types.CodeType]] = {}
        self._own_code: set[object] = set()  # packages that have awaited a call, and functions that awaited a branch
        self._unsearched: set[asyncio.Task[Any]] = set()  # the tasks whose present waits are missing in _own_code

    def add(self, task: asyncio.Task[Any]) -> None:
        if task not in self._tasks:
            self._tasks.add(task)
            task.add_done_callback(self._note_end)

    def _note_end(self, task: asyncio.Task[Any]) -> None:
        self._tasks.discard(task)
        self._unsearched.discard(task)
        self._readers.pop(task, None)
        self._locked.pop(task, None)
        if _has_unseen_exception(task):
            self._failed.append(task)
            self._on_failure()

    def failed(self) -> list[asyncio.Task[Any]]:
        """Returns the branches whose exceptions nobody has retrieved, in the order of their ends."""
        self._failed = [it for it in self._failed if _has_unseen_exception(it)]
        return [it for it in self._failed if not isinstance(it._exception, (Cancelled, _Left))]

    def release_cancels(self, is_forced: bool = False) -> bool:
        """Delivers the held cancels whose time has come, and returns whether there are any."""
        return bool(self.held) and sum(it.release_cancel(is_forced) for it in list(self.held)) > 0

    def release(self) -> bool:
        """Breaks the reference cycles of a handler that has ended, unless it has left a branch."""
        if not self._tasks <= {self.main} or (self.main and not self.main.done()):
            return False
        self.main, self.may_hold_cancel, self.is_cancel_early, self._on_failure = None, bool, bool, bool
        self.on_expiry = None
        self._known.clear()
        del self.context
        return True

    def is_stirring(self, rounds: int = 0) -> bool:
        """Returns whether code of the handler is about to run. rounds: those of the loop since its last call"""
        if self._callbacks is None:
            return rounds < self.BLIND_ROUNDS
        self._callbacks.count_for_owners()
        return self.ready > 0

    def suspended(self) -> dict[asyncio.Task[Any], _Awaits]:
        known, self._known = self._known, {}
        for task in self._tasks:
            if (future := getattr(task, "_fut_waiter", None)) is not None:
                is_same = task in known and known[task][0] is future
                self._known[task] = known[task] if is_same else (future, self._awaits(task, future))
        found = {task: awaits for task, (_, awaits) in self._known.items()}
        if self._readers:
            self._find_producers(found)
        if self._locked:
            self._find_own_locks(found)
        return found

    def _find_own_locks(self, found: dict[asyncio.Task[Any], _Awaits]) -> None:
        """Treats the locks of code that takes part in the workflow alike, wherever that code is installed."""
        for task in self._unsearched:
            chain = _awaiting_chain(self._coroutine_of(task))
            if found.get(task) is _Awaits.CALL:
                self._own_code.update(map(_package_of, chain))
            elif found.get(task) is _Awaits.BRANCH and task not in self._locked:
                self._own_code.update(_frame_of(it).f_code for it in chain)
        self._unsearched.clear()
        for task, owners in self._locked.items():
            if found.get(task) is _Awaits.LOOKUP and not self._own_code.isdisjoint(owners):
                found[task] = _Awaits.LOCK

    def _find_producers(self, found: dict[asyncio.Task[Any], _Awaits]) -> None:
        """Lets the reader of a package's queue wait for a branch, as long as that package runs one that may fill it.

        Frameworks stream their events that way. A producer that awaits a socket is a lookup itself.
        """
        readers = {it: package for it, package in self._readers.items() if it in found}
        producers = {_package_of(it.get_coro()) for it in self._tasks if it not in readers and it is not self.main}
        for task, package in readers.items():
            if package in producers or self._known[task][0].done():
                found[task] = _Awaits.BRANCH

    def when_resumed(self, task: asyncio.Task[Any], action: Callable[[Any], None]) -> None:
        future: Any = self._known[task][0]
        future.remove_done_callback(action)
        future.add_done_callback(action)

    def time_limits(self, tasks: dict[asyncio.Task[Any], _Awaits]) -> list[_TimeLimit]:
        """Returns the running time-outs of some branches, in the order in which asyncio has numbered those."""
        in_order = sorted(tasks, key=lambda it: (len(it.get_name()), it.get_name()))
        return [it._replace(branch=_number_of(task), is_around_lock=tasks[task] is _Awaits.LOCK)
                for task in in_order if tasks[task] is not _Awaits.LOOKUP
                for it in _time_limits_in(self._coroutine_of(task))]

    def _coroutine_of(self, task: asyncio.Task[Any]) -> Any:
        return self.handler if task is self.main else task.get_coro()

    def _awaits(self, task: asyncio.Task[Any], future: Any) -> _Awaits:
        self._unsearched.add(task)
        self._readers.pop(task, None)
        self._locked.pop(task, None)
        if isinstance(future, _OwnFuture):
            return _Awaits.CALL
        is_shield = any(getattr(it, "__qualname__", "").startswith("shield.") for it, _ in future._callbacks or ())
        if isinstance(future, asyncio.Task) or hasattr(future, "_children") or is_shield:
            return _Awaits.BRANCH
        chain = list(_awaiting_chain(self._coroutine_of(task)))
        module = _module_of(chain[-1]) if chain else ""
        if module in ("asyncio.tasks", "asyncio.taskgroups") and _frame_of(chain[-1]).f_code.co_name != "sleep":
            return _Awaits.BRANCH
        if module in ("asyncio.locks", "asyncio.queues"):
            if not (installed := list(filter(self._is_of_library, chain))):
                return _Awaits.LOCK
            self._locked[task] = _package_of(installed[-1]), _frame_of(installed[-1]).f_code
        if module == "asyncio.queues" and len(chain) > 1:
            if _module_of(chain[-2]) == "asyncio.tasks":  # as_completed()
                return _Awaits.BRANCH
            self._readers[task] = _package_of(chain[-2])
        elif len(chain) > 2 and _module_of(chain[-2]) == "asyncio.queues":  # join() waits for a branch in the same way
            self._readers[task] = _package_of(chain[-3])
        return _Awaits.LOOKUP

    def _is_of_library(self, coroutine: Any) -> bool:
        """Recognizes installed packages, because a client like httpx waits for its socket with an event."""
        own = _module_of(self.handler) if getattr(self.handler, "cr_frame", None) else ""
        return ("-packages" in _frame_of(coroutine).f_code.co_filename
                and _module_of(coroutine).partition(".")[0] != own.partition(".")[0])
