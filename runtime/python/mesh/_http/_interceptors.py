"""Code of the user around each start, signal, run and step."""

from __future__ import annotations

import inspect
import types
from typing import Any, Callable, Final, Generator, Iterable, Iterator, Literal, Mapping

from .._core._errors import _flat_name
from .._core._values import Json

_TaskFields = Json  # as the mesh spells them
_RunOutcome = Literal["success", "failure", "permanent_failure", "wrong_version", "suspended", "continued", "lost"]


class NewTask:
    """A task that is about to start. An interceptor may change `headers` and the trace before it yields.

    A child has only its own headers here. The mesh adds those of its parent.
    """

    __module__ = _flat_name(__name__)

    def __init__(self, task_id: str, fields: _TaskFields) -> None:
        self._id = task_id
        self._kind: str = fields["kind"]
        self.headers: dict[str, str] = dict(fields.get("taskHeaders") or {})
        self.traceparent: str | None = fields.get("traceparent")
        self.tracestate: str | None = fields.get("tracestate")

    @property
    def id(self) -> str:
        """The id of the task. A child has PARENT:NAME, although the mesh may give it another id."""
        return self._id

    @property
    def kind(self) -> str:
        return self._kind

    def _applied_to(self, fields: Json) -> Json:
        own = {"taskHeaders": self.headers, "traceparent": self.traceparent, "tracestate": self.tracestate}
        return {name: it for name, it in {**fields, **own}.items() if it or name not in own}


class OutgoingSignal:
    """A signal or a request that is about to be sent. An interceptor may change `headers` before it yields."""

    __module__ = _flat_name(__name__)

    def __init__(self, task_id: str, name: str, headers: dict[str, str]) -> None:
        self.task_id: Final = task_id
        self.name: Final = name
        self.headers = headers


class TaskRun:
    """One run of a handler, as an interceptor sees it. The id of a clean-up is ID:cleanup.

    outcome: after the yield of Interceptor.run(), "success", "failure", "permanent_failure", "wrong_version",
        "suspended" for a wait, "continued", or "lost" after a cancel, a time-out or the end of the lease
    error: the text of a failure or a wrong version
    """

    __module__ = _flat_name(__name__)

    def __init__(self, claimed: _TaskFields) -> None:
        self.id: str = claimed["id"]
        self.kind: str = claimed["kind"]
        self.attempt: int = claimed["attempt"]
        self.headers: Mapping[str, str] = types.MappingProxyType(claimed.get("taskHeaders", {}))
        self.traceparent: str | None = claimed.get("traceparent")
        self.tracestate: str | None = claimed.get("tracestate")
        self.outcome: _RunOutcome | None = None
        self.error: str | None = None

    def _note_end(self, end: Json | None) -> None:
        """Takes the last report of the run, or None if the run is lost."""
        self.error = end.get("error") if end else None
        if end is None:
            self.outcome = "lost"
        elif "error" not in end:
            self.outcome = "suspended" if "waitFor" in end else "continued" if "continueAsNew" in end else "success"
        elif end.get("wrongVersion"):
            self.outcome = "wrong_version"
        else:
            self.outcome = "permanent_failure" if end.get("permanent") else "failure"


class Interceptor:
    """Wraps the starts, signals, runs and steps of a client and its workers. Override any of the four parts.

        class Tenancy(mesh.Interceptor):
            def start(self, task: mesh.NewTask) -> Iterator[None]:
                task.headers.setdefault("tenant", tenant.get())
                yield

        client = mesh.Client(interceptors=[Tenancy()])

    Each part is a plain generator that yields once, also for async code. The yield raises the exception of the
    wrapped work. A part may raise another exception in its place, but cannot swallow it.
    """

    __module__ = _flat_name(__name__)

    def start(self, task: NewTask) -> Iterator[None]:
        """Wraps a submission, a signal-or-start, or the start of a new child, in the context of the caller.

        An exception before the yield refuses the task. For a child it fails the attempt, and no handler can catch it.
        """
        yield

    def signal(self, signal: OutgoingSignal) -> Iterator[None]:
        """Wraps a signal or a request, in the context of the caller. For a signal-or-start, it runs inside start()."""
        yield

    def run(self, task: TaskRun) -> Iterator[None]:
        """Wraps each run of a handler, replays too. The handler and its steps see the context variables set here.

        The yield raises an Exception for a failure. For a wait, it raises a BaseException that is no Exception.
        """
        yield

    def step(self, task: TaskRun, name: str) -> Iterator[None]:
        """Wraps each try of a step's work. An exception of its own counts as one of the work."""
        yield


_Part = Callable[..., Iterator[None]]


class _Interceptors:
    """The parts that some interceptors override, the outermost first."""

    __module__ = _flat_name(__name__)

    def __init__(self, interceptors: Iterable[Interceptor] = ()) -> None:
        self.all = tuple(interceptors)
        for it in self.all:
            if not isinstance(it, Interceptor):
                raise TypeError(f"the interceptor {it!r:.120} is no mesh.Interceptor; give an object of a subclass")
        self.starts, self.runs, self.steps = map(self._overridden, ("start", "run", "step"))
        # An interceptor of release 0.5 may have a field with this name.
        self.signals = [it for it in self._overridden("signal") if callable(it)]

    def _overridden(self, name: str) -> list[_Part]:
        parts = [getattr(it, name) for it in self.all]
        return [it for it in parts if getattr(it, "__func__", None) is not getattr(Interceptor, name)]


_NO_INTERCEPTORS = _Interceptors()


def _interceptors_of(client: object) -> _Interceptors:
    """Returns none for the mock that a test may give to a worker as its client."""
    found = getattr(client, "_interceptors", None)
    return found if isinstance(found, _Interceptors) else _NO_INTERCEPTORS


class _Around:
    """A context manager that takes some parts to their yields, and then to their ends.

    on_end: gets the exception or None, before each part goes on after its yield
    """

    def __init__(self, parts: list[_Part], *args: object,
                 on_end: Callable[[BaseException | None], None] | None = None) -> None:
        self._parts = parts
        self._args = args
        self._on_end = on_end
        self._open: list[Generator[Any, Any, Any]] = []

    def __enter__(self) -> None:
        try:
            for part in self._parts:
                generator = part(*self._args)
                if not inspect.isgenerator(generator):
                    raise _misuse_of(part, f"returns {generator!r:.80}, and is no plain generator")
                if next(generator, self) is self:
                    raise _misuse_of(part, "has ended without a yield")
                self._open.append(generator)
        except BaseException as error:
            self.close(error)
            raise

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self.close(error)

    def close(self, error: BaseException | None) -> None:
        """Ends the open parts. Raises only an exception that takes the place of the given one."""
        latest = error
        while self._open:
            if self._on_end:
                self._on_end(latest)
            latest = _resume_part(self._open.pop(), latest)
        if latest is not None and latest is not error:
            raise latest


def _resume_part(part: Generator[Any, Any, Any], error: BaseException | None) -> BaseException | None:
    """Runs a part from its yield to its end, and returns the exception for the next outer part."""
    traceback = None if error is None else error.__traceback__
    try:
        part.send(None) if error is None else part.throw(error)
        part.close()
        return _misuse_of(part, "yields twice")
    except StopIteration:
        pass
    except BaseException as own:
        # A generator turns a StopIteration that passes through it into a RuntimeError.
        is_passed_on = isinstance(error, StopIteration) and type(own) is RuntimeError and own.__cause__ is error
        if own is not error and not is_passed_on:
            return own
    if error is not None:
        BaseException.with_traceback(error, traceback)  # a frozen dataclass refuses an assignment
    return error


def _misuse_of(part: object, fault: str) -> TypeError:
    return TypeError(f"the interceptor {getattr(part, '__qualname__', part)}() {fault}; write it with def and without"
                     " a decorator, and let it either yield exactly once or raise")
