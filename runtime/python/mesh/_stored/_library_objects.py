"""The objects of well-known libraries that a stored failure holds, although their state cannot simply be copied."""

from __future__ import annotations

import contextlib
import dataclasses
import io
import sys
from typing import Any, Callable, Iterable, NamedTuple

from .._codec._class_names import _is_findable
from .._codec._classes import _base_of
from .._codec._conversions import _conversion_of
from .._core._errors import _flat_name, _with_causes

_MAX_BODY_BYTES = 64 * 1024


class _Recipe(NamedTuple):
    parts: Callable[[Any], Iterable[Any]]
    make: Callable[..., Any]  # takes the class and the parts


class _ReadBody(io.BytesIO):
    """The body of an error of urllib."""

    __module__ = _flat_name(__name__)


def _read_http_bodies(failure: BaseException) -> None:
    """Gives each error of urllib among a failure's causes the start of its body in place of its connection. Blocks."""
    http_error: Any = getattr(sys.modules.get("urllib.error"), "HTTPError", ())
    for error in _with_causes(failure):
        if isinstance(error, http_error) and getattr(error, "fp", None):
            body = b""
            with contextlib.suppress(Exception), contextlib.closing(error.fp):
                body = error.fp.read(_MAX_BODY_BYTES)
            for method in vars(error).keys() & dir(_ReadBody):  # the error remembers those that the step has used
                delattr(error, method)
            http_error.__init__(error, error.url, error.code, error.reason, error.headers, _ReadBody(body))


def _library_of(kind: type) -> str:
    return str(getattr(kind, "__module__", "")).partition(".")[0]


def _without_secrets(value: Any) -> Any:
    """Returns an object of a client without its credentials, which even the text of that object would show."""
    kind = type(value)
    strip = _SECRET_HOLDERS.get((_library_of(kind), kind.__qualname__))
    return strip(value) if strip else value


def _diagnostics_in(value: Any) -> dict[int, bytes] | None:
    """Returns the fields of a result of psycopg, which an error accepts in place of that result; else None."""
    if type(value).__name__ != "PGresult" or not _library_of(type(value)).startswith("psycopg"):
        return None
    return {int(it): text for it in sys.modules["psycopg.pq"].DiagnosticField if (text := value.error_field(it))}


def _recipe_for(kind: type, keeps_models: bool = True, keeps_clients: bool = True) -> _Recipe | None:
    model: Any = getattr(sys.modules.get("pydantic"), "BaseModel", None) if keeps_models else None
    if hasattr(model, "model_construct") and model in kind.__mro__ and _is_findable(kind):
        return _Recipe(lambda it: [sorted(type(it).model_fields), model.__getstate__(it)], _model)
    if keeps_models and (own := _conversion_of(kind)) and _is_findable(kind) and not _base_of(kind):
        return _Recipe(lambda it: [own.write(it)], lambda _, stored: own.read(stored))
    if kind is _ReadBody:
        return _Recipe(lambda it: [it.getvalue()], lambda _, body: _ReadBody(body))
    library = _library_of(kind)
    if keeps_clients and library == "psycopg2" and hasattr(kind, "pgcode") and _is_findable(kind):
        return _Recipe(lambda it: (it.args, it.pgcode, it.pgerror), _psycopg2_error)
    if keeps_clients and (recipe := _RECIPES_OF_LEVEL_5.get((library, kind.__qualname__))):
        return recipe
    return _RECIPES.get(("httpx" if keeps_models and library == "httpx2" else library, kind.__qualname__))


def _model(kind: Any, fields: list[str], state: Any) -> Any:
    if sorted(kind.model_fields) != fields:
        raise TypeError(f"{kind.__qualname__} had the fields {fields}")
    sys.modules["pydantic"].BaseModel.__setstate__(made := object.__new__(kind), state)
    return made


def _harmless_headers(headers: Iterable[tuple[str, str]]) -> list[tuple[str, str]]:
    """Leaves out the cookies of a response. The headers of a request are never kept, because they hold credentials."""
    return [(name, value) for name, value in headers if name.lower() != "set-cookie"]


def _filled(made: Any, **attributes: Any) -> Any:
    vars(made).update(attributes)
    return made


def _requests_response(kind: Any, status: int, reason: str, url: str, encoding: str, headers: Any, content: bytes,
                       request: Any) -> Any:
    response = _filled(kind(), status_code=status, reason=reason, url=url, encoding=encoding, request=request,
                       _content=content, _content_consumed=True)
    response.headers.update(headers)
    return response


def _httpx_response(kind: Any, status: int, headers: Any, content: bytes, request: Any) -> Any:
    response = kind(status, content=content, request=request)
    response.headers = type(response.headers)(headers)  # only now, or else the content would be decompressed again
    return response


def _http_message(kind: Any, headers: Any) -> Any:
    return _filled(kind(), _headers=headers)


def _multidict(kind: Any, headers: Any) -> Any:
    return kind(sys.modules["multidict"].CIMultiDict(headers))


def _psycopg2_error(kind: Any, args: Any, code: str, text: str) -> Any:
    (error := kind(*args)).__setstate__({"pgcode": code, "pgerror": text})
    return error


def _validation_parts(error: Any) -> Iterable[Any]:
    """The error shows its options only in its message, so this looks for those that give the same message."""
    hides_input = "input_type=" not in str(error)
    lines = [{name: it for name, it in line.items() if name != "url"} for line in error.errors()]
    for line in lines if hides_input else ():
        line["input"] = None
    is_python = str(_validation_error(type(error), error.title, lines, "python", hides_input)) == str(error)
    return error.title, lines, "python" if is_python else "json", hides_input


def _validation_error(kind: Any, title: str, lines: list[Any], input_type: str, hides_input: bool) -> Any:
    def restored(line: Any) -> Any:
        with contextlib.suppress(KeyError, TypeError):  # a type of error that Pydantic does not know
            if kind.from_exception_data(title, [line], input_type).errors()[0]["msg"] == line["msg"]:
                return line
        custom = sys.modules[kind.__module__].PydanticCustomError(line["type"], line["msg"], line.get("ctx"))
        return {**line, "type": custom}

    return kind.from_exception_data(title, list(map(restored, lines)), input_type, hides_input)


_RECIPES = {
    ("pydantic_core", "ValidationError"): _Recipe(_validation_parts, _validation_error),
    ("requests", "Response"): _Recipe(
        lambda it: (it.status_code, it.reason, it.url, it.encoding, _harmless_headers(it.headers.items()),
                    it._content or b"", it.request), _requests_response),
    ("requests", "PreparedRequest"): _Recipe(
        lambda it: (it.method, it.url), lambda kind, method, url: _filled(kind(), method=method, url=url)),
    ("httpx", "Response"): _Recipe(
        lambda it: (it.status_code, _harmless_headers(it.headers.multi_items()), getattr(it, "_content", b""),
                    it._request), _httpx_response),
    ("httpx", "Request"): _Recipe(
        lambda it: (it.method, str(it.url.copy_with(userinfo=b""))), lambda kind, method, url: kind(method, url)),
    ("http", "HTTPMessage"): _Recipe(lambda it: [it.items()], _http_message),
}
_RECIPES_OF_LEVEL_5 = {
    ("multidict", "CIMultiDictProxy"): _Recipe(lambda it: [[(f"{name}", text) for name, text in it.items()]],
                                               _multidict),
    ("yarl", "URL"): _Recipe(lambda it: [str(it)], lambda kind, text: kind(text, encoded=True)),
}
_SECRET_HOLDERS: dict[tuple[str, str], Callable[[Any], Any]] = {
    ("aiohttp", "RequestInfo"): lambda it: type(it)(it.url, it.method, {}, it.real_url),
    ("aiohttp", "ClientResponse"): lambda it: repr(it).partition("\n")[0],
    ("http", "HTTPMessage"): lambda it: _http_message(type(it), _harmless_headers(it.items())),
    ("multidict", "CIMultiDictProxy"): lambda it: _multidict(type(it), _harmless_headers(it.items())),
    ("psycopg", "FinishedPGconn"): lambda it: dataclasses.replace(it, password=b""),
}
