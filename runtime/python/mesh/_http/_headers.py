"""The headers of tasks and signals: their bounds, and the requests that carry them."""

from __future__ import annotations

import contextlib
import json
import re
from typing import Iterator, Mapping

from .._core._errors import MeshError
from .._core._values import Json
from ._interceptors import OutgoingSignal, _Around
from ._routes import _tag_value
from ._transport import _Call, _Peers

_MAX_HEADERS = 16
_MAX_HEADER_BYTES = 8192  # of all names and values
_WITH_HEADERS = "withHeaders"
_WITH_AGAIN = "withStartAgain"
_WITH_SIGNAL_HEADERS = "withSignalHeaders"
_SIGNAL_HEADERS = "Mesh-Signal-Headers"


def _checked_headers(headers: object, owner: str = "task") -> dict[str, str]:
    """Returns a copy in which the usual types of ids are texts. Raises ValueError."""
    if not isinstance(headers, Mapping):
        raise ValueError(f"the headers are {headers!r:.120}; give names with texts")
    texts = {name: _tag_value(it) for name, it in headers.items()}
    if len(texts) > _MAX_HEADERS:
        raise ValueError(f"the {owner} has {len(texts)} headers; give it at most {_MAX_HEADERS}")
    for name, text in texts.items():
        if not (isinstance(name, str) and re.fullmatch(r"[A-Za-z0-9._-]{1,100}", name)):
            raise ValueError(f"a header has the name {name!r:.120}; use 1 to 100 letters, digits, '.', '_' or '-'")
        if not isinstance(text, str) or re.search(r"[\ud800-\udfff]", text):
            raise ValueError(f"the header '{name}' has the value {text!r:.120}; give it a text of whole characters")
    if (size := sum(len(name) + len(it.encode()) for name, it in texts.items())) > _MAX_HEADER_BYTES:
        raise ValueError(f"the headers have {size} bytes, more than {_MAX_HEADER_BYTES}; put large values into the"
                         " payload")
    return texts


def _with_checked_headers(task: Json) -> Json:
    """Raises ValueError."""
    return {**task, "taskHeaders": _checked_headers(task["taskHeaders"])} if task.get("taskHeaders") else task


def _guarded(call: _Call, *parameters: str) -> _Call:
    """Adds the parameters with which a peer refuses what it would not store."""
    for it in parameters:
        call = call._replace(path=f"{call.path}{'&' if '?' in call.path else '?'}{it}=true")
    return call


def _guards_of(task: Json) -> list[str]:
    """Returns the parameters that keep an older peer from ignoring fields of a task."""
    return [it for field, it in (("taskHeaders", _WITH_HEADERS), ("startAgain", _WITH_AGAIN)) if task.get(field)]


async def _send_task(client: _Peers, call: _Call, task: Json) -> Json:
    """Makes a request that carries a task, and returns its JSON."""
    try:
        return await client._json(_guarded(call, *_guards_of(task)))
    except MeshError as error:
        if error.status == 400 and f"parameter '{_WITH_AGAIN}'" in str(error):
            raise MeshError("the task has 'again', for which all peers need release 0.7; finish the upgrade first",
                            error.status, error.code) from error
        if error.status == 400 and f"'{_WITH_HEADERS}'" in str(error):  # 0.4 names the parameter only in words
            raise MeshError("the task has headers, for which all peers need release 0.5; finish the upgrade, or leave"
                            " the headers out", error.status, error.code) from error
        raise


def _with_signal_headers(call: _Call, headers: Mapping[str, str] | None) -> _Call:
    if headers is None:
        return call
    own = {**call.headers, _SIGNAL_HEADERS: json.dumps(dict(headers))}
    return _guarded(call._replace(headers=own), _WITH_SIGNAL_HEADERS)


@contextlib.contextmanager
def _intercept_signal(client: _Peers, task_id: str, name: str,
                      headers: Mapping[str, str] | None) -> Iterator[dict[str, str]]:
    """Surrounds the sending of a signal, and gives it the headers as the interceptors have left them."""
    signal = OutgoingSignal(task_id, name, _checked_headers({} if headers is None else headers, "signal"))
    with _Around(client._interceptors.signals, signal):
        try:
            yield _checked_headers(signal.headers, "signal")
        except MeshError as error:
            if error.status == 400 and f"'{_WITH_SIGNAL_HEADERS}'" in str(error):  # 0.5 names it only in words
                raise MeshError("the signal has headers, for which all peers need release 0.6; finish the upgrade, or"
                                " leave the headers out", error.status, error.code) from error
            raise
