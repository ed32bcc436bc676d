"""The names and types that a client and a handler share."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Generic, Iterable, NamedTuple, TypedDict, TypeVar, Union, overload

from .._core._errors import _flat_name
from .._core._values import Seconds, T, _millis, _pauses_of, _seconds
from ._losses import _log_once

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")
R = TypeVar("R")
_Result = TypeVar("_Result")
_ErrorClasses = Union[type[Exception], Iterable[type[Exception]]]

_VALID_NAME = re.compile(r"[A-Za-z0-9._-]{1,100}")
_BUILT_IN_KINDS = ("echo", "sleep", "sha256", "wordcount", "exec", "agree", "notify")

# The kinds for which this process has a handler; None if that handler has only the name.
_handled_kinds: dict[str, Kind[Any, Any] | None] = {}

_WINNER_KIND = "mesh.winner"  # built in: waits for the task whose id is its payload, and ends as that task does


def _valid_name(name: str) -> str:
    if not isinstance(name, str) or not _VALID_NAME.fullmatch(name):
        raise ValueError(f"the name {name!r:.120} is not 1 to 100 letters, digits, '.', '_' or '-'; choose another")
    return name


def _error_classes(owner: str, given: _ErrorClasses) -> tuple[type[Exception], ...]:
    classes = tuple(given) if isinstance(given, Iterable) else (given,)
    if not all(isinstance(it, type) and issubclass(it, Exception) for it in classes):
        raise TypeError(f"{owner} has do_not_retry={given!r:.120}; give it classes of exceptions, like [ValueError]")
    return classes


class _Policy(NamedTuple):
    """The value of the entry POLICY. The defaults hold for a task without that entry."""

    retries: int = 0
    timeout_millis: int = 0
    first_pause_millis: int = 200
    longest_pause_millis: int = 30_000

    @staticmethod
    def parse(text: str) -> _Policy:
        return _Policy(*map(int, text.split()))

    def text(self) -> str:
        return " ".join(map(str, self))


class _Unnamed(int):
    """A number of retries that the library has chosen. Only retries that the user names can decide a task's end."""


_DEFAULT_RETRIES = _Unnamed(10)


class _PresetOptions(TypedDict, total=False):
    retries: int
    backoff: tuple[Seconds, Seconds]
    do_not_retry: _ErrorClasses
    timeout: Seconds | None
    retention: Seconds | None
    concurrency: int | None


class _WorkflowOptions(_PresetOptions, total=False):
    keep_alive: int
    only_state: bool
    undo_grace: Seconds | None


class _JobOptions(_PresetOptions, total=False):
    wait_for_fix: bool


def _check_preset(preset: str, name: str, options: Iterable[str], known: Iterable[str]) -> None:
    if unknown := sorted({*options} - {*known}):
        raise TypeError(f"the {preset} '{name}' has no option '{unknown[0]}'; choose from {', '.join(sorted(known))}")


class Kind(Generic[P, R]):
    """A kind of tasks: its name, the types of its payloads and results, and its policy.

        ORDER = mesh.Kind.workflow("order", Order, Receipt)
        MAIL = mesh.Kind.job("mail", str, None, retries=5)

    A workflow has steps and waits, and its task waits for a fix after a bug. The handler of a job is ordinary code, and
    its task fails after its retries. Both give an idempotency key to work that changes another system.
    The policy is that of the handler's kind, whoever has submitted the task. Cancels are sticky.

    exact: whether runs decide by names and the history alone; it implies strict. A step, a child or a timer in a loop
        then takes an `id`. In other kinds, a name that is used again becomes NAME.2
    retries: of a task, and of each step that names none; 0 to 100
    backoff: the pause before the first retry, and the longest one
    do_not_retry: classes of exceptions that count as permanent, in the handler and in each step
    timeout: for one run of the handler; its waits do not count
    retention: how long the mesh keeps an ended task; by default the time that other workers have named, or a day
    strict: whether a value that would not arrive as it was is refused; else it gives a warning
    concurrency: gives the kind 1 to 10,000 slots of its own in each worker, in place of the shared ones
    keep_alive: how many waiting runs each worker keeps alive without a slot, 0 to 10,000. Such a run goes on without a
        replay. Its wait leaves `with` and `finally` only when it is evicted, which may happen at any wait
    only_state: promises that the handler changes nothing but the state of its key. A worker may then run several tasks
        of a key in a row and report them together, and may run a task again whose result the mesh has dropped
    undo_grace: in an exact kind, how long a running try with an undo works on before a cancel, an ending or unwind()
        interrupts it; at most 1 hour
    wait_for_fix: in an exact kind, whether only a decision ends a task: a permanent or final failure, retries that you
        have named, a cancel or a deadline. After any other failure, the task stays open and is tried again slowly
    """

    __module__ = _flat_name(__name__)
    exact = False  # for a pickle of release 0.5
    do_not_retry: tuple[type[Exception], ...] = ()  # the same
    undo_grace: Seconds | None = None  # for a pickle of release 0.6
    wait_for_fix = _is_job = _names_retries = False  # the same

    @overload
    def __init__(self, name: str, payload: type[P], result: type[R], *, retries: int = ...,
                 backoff: tuple[Seconds, Seconds] = ..., timeout: Seconds | None = ...,
                 retention: Seconds | None = ..., strict: bool = ..., concurrency: int | None = ...,
                 keep_alive: int = ..., only_state: bool = ..., exact: bool = ...,
                 do_not_retry: type[Exception] | Iterable[type[Exception]] = ...,
                 undo_grace: Seconds | None = ..., wait_for_fix: bool = ...) -> None: ...

    @overload
    def __init__(self: Kind[P, None], name: str, payload: type[P], result: None, *, retries: int = ...,
                 backoff: tuple[Seconds, Seconds] = ..., timeout: Seconds | None = ...,
                 retention: Seconds | None = ..., strict: bool = ..., concurrency: int | None = ...,
                 keep_alive: int = ..., only_state: bool = ..., exact: bool = ...,
                 do_not_retry: type[Exception] | Iterable[type[Exception]] = ...,
                 undo_grace: Seconds | None = ..., wait_for_fix: bool = ...) -> None: ...

    @overload
    def __init__(self: Kind[Any, Any], name: str, payload: Any = ..., result: Any = ..., *, retries: int = ...,
                 backoff: tuple[Seconds, Seconds] = ..., timeout: Seconds | None = ...,
                 retention: Seconds | None = ..., strict: bool = ..., concurrency: int | None = ...,
                 keep_alive: int = ..., only_state: bool = ..., exact: bool = ...,
                 do_not_retry: type[Exception] | Iterable[type[Exception]] = ...,
                 undo_grace: Seconds | None = ..., wait_for_fix: bool = ...) -> None: ...

    def __init__(self, name: str, payload: Any = Any, result: Any = Any, *, retries: int = _DEFAULT_RETRIES,
                 backoff: tuple[Seconds, Seconds] = (0.2, 30), timeout: Seconds | None = None,
                 retention: Seconds | None = None, strict: bool = False, concurrency: int | None = None,
                 keep_alive: int = 0, only_state: bool = False, exact: bool = False,
                 do_not_retry: type[Exception] | Iterable[type[Exception]] = (),
                 undo_grace: Seconds | None = None, wait_for_fix: bool = False) -> None:
        first, longest = map(_millis, _pauses_of(f"kind '{name}'", backoff))
        if not (type(retries) in (int, _Unnamed) and 0 <= retries <= 100 and 0 < first <= longest):
            raise ValueError(f"kind '{name}' has {retries!r} retries and the back-off {backoff}; choose 0 to 100,"
                             " and pauses of 1 ms or more with the shorter one first")
        if timeout is not None and _millis(timeout) == 0:
            raise ValueError(f"kind '{name}' has the time-out {timeout}; choose 1 ms or more, or None")
        if retention is not None and not 1_000 <= _millis(retention) <= 3_650 * 86_400_000:
            raise ValueError(f"kind '{name}' has the retention {retention}; choose 1 second to 3,650 days")
        if concurrency is not None and not (type(concurrency) is int and 1 <= concurrency <= 10_000):
            raise ValueError(f"kind '{name}' has the concurrency {concurrency!r}; choose 1 to 10,000, or None")
        if not (type(keep_alive) is int and 0 <= keep_alive <= 10_000):
            raise ValueError(f"kind '{name}' keeps {keep_alive!r} runs alive; choose 0 to 10,000")
        if undo_grace is not None and not exact:
            raise ValueError(f"kind '{name}' has an undo_grace, which needs an exact kind; give it exact=True")
        if undo_grace is not None and not 0 <= _seconds(undo_grace) <= 3_600:
            raise ValueError(f"kind '{name}' has the undo_grace {undo_grace}; choose 0 to 1 hour")
        if wait_for_fix and not exact:
            raise ValueError(f"kind '{name}' has wait_for_fix, which needs an exact kind; use Kind.workflow()")
        self.name = _valid_name(name)
        self.payload: Any = payload
        self.result: Any = result
        self.retries = int(retries)
        self.backoff = backoff
        self.do_not_retry = _error_classes(f"kind '{name}'", do_not_retry)
        self.timeout = timeout
        self.retention = retention
        self.strict = strict or exact
        self.exact = exact
        self.concurrency = concurrency
        self.keep_alive = keep_alive
        self.only_state = only_state
        self.undo_grace = undo_grace
        self.wait_for_fix = wait_for_fix
        self._names_retries = not isinstance(retries, _Unnamed)
        self._policy = _Policy(retries, _millis(timeout or 0), first, longest).text()

    @overload
    @staticmethod
    def workflow(name: str, payload: type[T], result: type[_Result],
                 **options: Unpack[_WorkflowOptions]) -> Kind[T, _Result]: ...

    @overload
    @staticmethod
    def workflow(name: str, payload: type[T], result: None, **options: Unpack[_WorkflowOptions]) -> Kind[T, None]: ...

    @overload
    @staticmethod
    def workflow(name: str, payload: Any = ..., result: Any = ...,
                 **options: Unpack[_WorkflowOptions]) -> Kind[Any, Any]: ...

    @staticmethod
    def workflow(name: str, payload: Any = Any, result: Any = Any, **options: Any) -> Kind[Any, Any]:
        """Declares a workflow: an exact kind that waits for a fix, and has an undo_grace of 30 seconds.

        options: retries, backoff, do_not_retry, timeout, retention, concurrency, keep_alive, only_state and undo_grace
        """
        _check_preset("workflow", name, options, _WorkflowOptions.__optional_keys__)
        return Kind(name, payload, result, exact=True, wait_for_fix=True, **{"undo_grace": 30, **options})

    @overload
    @staticmethod
    def job(name: str, payload: type[T], result: type[_Result],
            **options: Unpack[_JobOptions]) -> Kind[T, _Result]: ...

    @overload
    @staticmethod
    def job(name: str, payload: type[T], result: None, **options: Unpack[_JobOptions]) -> Kind[T, None]: ...

    @overload
    @staticmethod
    def job(name: str, payload: Any = ..., result: Any = ...,
            **options: Unpack[_JobOptions]) -> Kind[Any, Any]: ...

    @staticmethod
    def job(name: str, payload: Any = Any, result: Any = Any, **options: Any) -> Kind[Any, Any]:
        """Declares a job: an exact kind whose whole handler is one step. That handler gets a Job, and is ordinary code.

        options: retries, backoff, do_not_retry, timeout, retention, concurrency and wait_for_fix
        """
        _check_preset("job", name, options, _JobOptions.__optional_keys__)
        kind = Kind(name, payload, result, exact=True, **options)
        kind._is_job = True
        return kind

    def __repr__(self) -> str:
        return f"Kind({self.name!r})"


def _warn_of_other_policy(kind: Kind[Any, Any]) -> None:
    """Warns if a task is submitted with another policy than this process's handler has."""
    if (handled := _handled_kinds.get(kind.name, kind)) is not kind:
        handled = handled or Kind(kind.name)
        if (kind._policy, _millis(kind.retention or 0)) != (handled._policy, _millis(handled.retention or 0)):
            _log_once(f"a task of kind '{kind.name}' is submitted with another policy than its handler has, and only"
                      " the handler's counts; give both the same Kind, or give the task its own retries and time-out")


class Signal(Generic[T]):
    """The name of a signal or a request, and the types of its values and of its replies."""

    __module__ = _flat_name(__name__)

    @overload
    def __init__(self, name: str, value: type[T], *, reply: Any = ...) -> None: ...

    @overload
    def __init__(self: Signal[Any], name: str, value: Any = ..., *, reply: Any = ...) -> None: ...

    def __init__(self, name: str, value: Any = Any, *, reply: Any = Any) -> None:
        self.name = _valid_name(name)
        self.value: Any = value
        self.reply: Any = reply

    def __repr__(self) -> str:
        return f"Signal({self.name!r})"
