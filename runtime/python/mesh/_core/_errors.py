"""The exceptions, and their texts."""

from __future__ import annotations

import builtins
import logging
import sys
import types
from typing import Any, Mapping

_log = logging.getLogger("mesh")

_MAX_TEXT = 2_000
_REFUSAL_MARK = "_mesh_refusal"
_GROUP: Any = getattr(builtins, "BaseExceptionGroup", ())  # from Python 3.11 on

# Stored failures name their classes by this module, which is the same for the package and the single file.
_LIBRARY = __name__.removesuffix("._core._errors")


def _flat_name(module: str, package: str = _LIBRARY) -> str:
    """Returns the name that a module had in release 0.5, like mesh._kinds, and lets that name find the module.

    A class that a program can get hold of takes this as its __module__, so that all releases read each other's data.
    """
    if module == package:  # the single file
        return module
    name = f"{package}.{module.rpartition('.')[2]}"
    sys.modules[name] = sys.modules[module]
    return name


class MeshError(Exception):
    """A request that was refused with an HTTP status, or that no peer has answered (status 0)."""

    __module__ = _LIBRARY
    code = ""  # the kind of a refusal, like "no-room"

    def __init__(self, message: str, status: int = 0, code: str = "") -> None:
        super().__init__(message)
        self.status = status
        if code:
            self.code = code

    @property
    def is_passing(self) -> bool:
        """Whether the same request may succeed later. It may have taken effect, too."""
        return (self.status in (0, 408, 429) or self.status >= 500) and self.code != "no-room"


class NotCompleted(Exception):
    """A task, a child or a predecessor has ended without a result."""

    __module__ = _LIBRARY
    stack = ""  # from result(): the traceback of the handler's latest exception
    superseded_by = ""  # the id of the task that runs in place of a debounced task or a singleton; see Task.winner()
    error_type = ""  # the simple name of the exception's class, if a task of an exact kind has failed
    error_fields: Mapping[str, Any] = types.MappingProxyType({})  # the fields of that exception, as plain JSON


class NoReply(Exception):
    """A request will never get a reply. `status` is that of its task, if that has ended."""

    __module__ = _LIBRARY

    def __init__(self, message: str, status: str | None = None) -> None:
        super().__init__(message)
        self.status = status


class Rejected(MeshError):
    """A handler has refused a request for a `reason`. With `is_set_aside`, the value has not fitted its type."""

    __module__ = _LIBRARY

    def __init__(self, message: str, reason: str = "", is_set_aside: bool = False) -> None:
        super().__init__(message, 422, "rejected")
        self.reason = reason
        self.is_set_aside = is_set_aside


class PermanentFailure(Exception):
    """A failure that no retry can help, neither of the step nor of the task."""

    __module__ = _LIBRARY


class RetryAfter(Exception):
    """A failure of a step that names the `seconds` before its next try, in place of the back-off. It uses a retry."""

    __module__ = _LIBRARY

    def __init__(self, message: str, seconds: float) -> None:
        if not 0 <= seconds <= 365 * 86_400:
            raise ValueError(f"a retry is asked for after {seconds} s; choose 0 s to 365 days")
        super().__init__(message)
        self.seconds = seconds

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (*self.args, self.seconds), vars(self)


class WrongVersion(Exception):
    """This code cannot run the task. Other workers get it, and no retry is used."""

    __module__ = _LIBRARY


class Cancelled(Exception):
    """The task was cancelled, or has expired. With a Kind, only calls inside uncancellable() run afterwards."""

    __module__ = _LIBRARY


class StepStopped(Exception):
    """The final failure of a step that the handler has cancelled."""

    __module__ = _LIBRARY


class _Left(BaseException):
    """Takes the thread out of the handler, because the run has ended. Handlers let it pass."""

    __module__ = _flat_name(__name__)


def _as_refusal(error: Exception) -> Exception:
    """Marks a failure as the library's own, and not the user's word. Stored copies keep the mark."""
    vars(error)[_REFUSAL_MARK] = True
    return error


def _refusal(why: str) -> Exception:
    """Returns a PermanentFailure that does not end a task that waits for a fix."""
    return _as_refusal(PermanentFailure(why))


def _unmark_refusals(error: BaseException) -> None:
    for it in _with_causes(error):
        vars(it).pop(_REFUSAL_MARK, None)


def _is_refusal(error: BaseException) -> bool:
    return _REFUSAL_MARK in vars(error)


def _text_of(value: Any) -> str:
    try:
        return str(value)[:_MAX_TEXT]
    except Exception:
        return type(value).__name__


def _describe(error: BaseException) -> str:
    return f"{type(error).__name__}: {_text_of(error)}"


def _describe_with_members(error: BaseException) -> str:
    """Also names the different exceptions in a group, at any depth."""
    found = [error]
    for it in found:  # the list grows
        found += _members_of(it)
    members = " | ".join(dict.fromkeys(_describe(it) for it in found[1:] if not _members_of(it)))
    return f"{_describe(error)}: {members[:_MAX_TEXT // 2]}" if members else _describe(error)


def _members_of(error: BaseException) -> tuple[BaseException, ...]:
    """Returns the exceptions of a group, such as that of a TaskGroup."""
    return getattr(error, "exceptions", ()) if isinstance(error, _GROUP) else ()


def _with_causes(error: BaseException) -> list[BaseException]:
    """Returns an exception with its causes, and with the members of groups; at most 100."""
    found = [error]
    for it in found:  # the list grows
        found += [*_members_of(it), *([] if it.__cause__ is None else [it.__cause__])][:100 - len(found)]
    return found


def _is_cancel(error: BaseException) -> bool:
    """Returns whether an exception comes from Cancelled. In a group, each member must."""
    if members := _members_of(error):
        return all(map(_is_cancel, members))
    return any(isinstance(it, Cancelled) for it in _with_causes(error))
