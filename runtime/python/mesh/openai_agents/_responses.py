"""Turns the answer of a model into the result of a step, which has nothing of the request, and back into events."""

from __future__ import annotations

import contextlib
import email.utils
import time
from typing import Any, Callable, Iterator, Mapping

import agents
from openai.types import responses

import mesh

from ._calls import Stored

_CHUNK_CHARACTERS = 10_000  # fit the 64 KiB of a chunk, also if each needs an escape
_KEPT_FIELDS = {"id", "created_at", "model", "object", "status", "incomplete_details", "output", "usage"}
_MAX_PAUSE_SECONDS = 86_400


async def read_answer(task: mesh.AsyncTask, emits: bool, answer: agents.ModelResponse) -> Stored:
    for _, _, text in _texts_in(answer.output):
        await _emit(task, emits, text)
    usage = answer.usage
    return {"request_id": answer.request_id, "requests": usage.requests, "response": {
        "id": answer.response_id, "output": [_fields_of(it) for it in answer.output], "usage": {
            "input_tokens": usage.input_tokens, "output_tokens": usage.output_tokens,
            "total_tokens": usage.total_tokens, "input_tokens_details": _fields_of(usage.input_tokens_details),
            "output_tokens_details": _fields_of(usage.output_tokens_details)}}}


async def read_stream(task: mesh.AsyncTask, emits: bool, events: Any) -> Stored:
    last = None
    async with contextlib.AsyncExitStack() as stack:
        if hasattr(events, "aclose"):
            stack.push_async_callback(events.aclose)
        async for event in events:
            if event.type == "response.output_text.delta":
                await _emit(task, emits, event.delta)
            elif event.type in ("response.completed", "response.incomplete"):
                last = event.response
            elif event.type in ("response.failed", "error"):
                why = event.message if event.type == "error" else event.response.error
                raise ConnectionError(f"the model's stream has failed: {why}")
    if last is None:
        raise ConnectionError("the model's stream has ended before its response")
    return {"request_id": getattr(last, "_request_id", None), "response": _fields_of(last, _KEPT_FIELDS)}


async def _emit(task: mesh.AsyncTask, emits: bool, text: str) -> None:
    for at in range(0, len(text) if emits else 0, _CHUNK_CHARACTERS):
        await task.emit(text[at:at + _CHUNK_CHARACTERS].encode(errors="backslashreplace"))


def _fields_of(model: Any, only: set[str] | None = None) -> Stored:
    """Leaves out the fields that the provider has not set, because the SDK sends the others back."""
    return dict(model.model_dump(include=only, exclude_unset=True, by_alias=True, warnings=False))


def _texts_in(items: list[Any]) -> Iterator[tuple[Any, int, str]]:
    """Yields each text of messages, with its message and its index there."""
    return ((item, at, part.text) for item in items if item.type == "message"
            for at, part in enumerate(item.content) if part.type == "output_text")


def events_of(response: responses.Response) -> Iterator[tuple[Any, dict[str, Any]]]:
    """Yields the classes and the fields of the events for a finished response. Each text is a single delta."""
    begun = response.model_copy(update={"output": [], "usage": None, "status": "in_progress"})
    yield responses.ResponseCreatedEvent, {"type": "response.created", "response": begun}
    for index, item in enumerate(response.output):
        of_item = {"output_index": index, "item": item}
        yield responses.ResponseOutputItemAddedEvent, {"type": "response.output_item.added", **of_item}
        for message, at, text in _texts_in([item]):
            yield responses.ResponseTextDeltaEvent, {"type": "response.output_text.delta", "item_id": message.id,
                                                     "output_index": index, "content_index": at, "delta": text,
                                                     "logprobs": []}
        yield responses.ResponseOutputItemDoneEvent, {"type": "response.output_item.done", **of_item}
    if response.status == "incomplete":
        yield responses.ResponseIncompleteEvent, {"type": "response.incomplete", "response": response}
    else:
        yield responses.ResponseCompletedEvent, {"type": "response.completed", "response": response}


def pause_in(headers: Mapping[str, str]) -> float | None:
    """Returns the seconds that an answer asks for, as a number or as a date."""
    readers: tuple[Callable[[], float], ...] = (
        lambda: float(headers["retry-after-ms"]) / 1000,
        lambda: float(headers["retry-after"]),
        lambda: max(0, email.utils.parsedate_to_datetime(headers["retry-after"]).timestamp() - time.time()))
    for read in readers:
        with contextlib.suppress(KeyError, ValueError):
            if (seconds := read()) >= 0:
                return min(seconds, _MAX_PAUSE_SECONDS)
    return None
