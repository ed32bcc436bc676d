"""Makes each call of a model a step. The step stores the new items and the usage, and nothing of the request."""

from __future__ import annotations

import contextlib
import json
import uuid
from typing import Any, AsyncIterator, Awaitable, Callable, Iterator

import agents
from openai.types import responses

import mesh

from ._places import Place, Run, Stored, handler_place
from ._provider import InvalidAnswer, try_once
from ._tools import check_invocations

_CHUNK_CHARACTERS = 10_000  # fit the 64 KiB of a chunk, also if each needs an escape
_KEPT_FIELDS = {"id", "created_at", "model", "object", "status", "incomplete_details", "output", "usage"}
_PARAMETERS = ("system_instructions", "input", "model_settings", "tools", "output_schema", "handoffs")


def get_model(find: Callable[..., agents.Model], *args: Any, **keywords: Any) -> agents.Model:
    model = find(*args, **keywords)
    return DurableModel(model) if handler_place() else model


class DurableModel(agents.Model):
    """A model whose calls are steps. The first run reads the stored response, too, so it sees what a replay sees."""

    def __init__(self, model: agents.Model) -> None:
        self._model = model

    async def get_response(self, *args: Any, **keywords: Any) -> agents.ModelResponse:
        place = handler_place()
        if not (place and (run := place.run)):
            return await self._model.get_response(*args, **keywords)

        async def request(model: agents.Model) -> Stored:
            answer = await model.get_response(*args, **keywords)
            for _, _, text in _texts_in(answer.output):
                await _emit(place, run, text)
            usage = answer.usage
            return {"request_id": answer.request_id, "requests": usage.requests, "response": {
                "id": answer.response_id, "output": [_fields_of(it) for it in answer.output], "usage": {
                    "input_tokens": usage.input_tokens, "output_tokens": usage.output_tokens,
                    "total_tokens": usage.total_tokens, "input_tokens_details": _fields_of(usage.input_tokens_details),
                    "output_tokens_details": _fields_of(usage.output_tokens_details)}}}

        stored, response = await self._step(place, run, request, args, keywords)
        usage = agents.Usage(requests=stored.get("requests", 1), **dict(response.usage or ()))
        return agents.ModelResponse(response.output, usage, response.id, stored["request_id"])

    async def stream_response(self, *args: Any, **keywords: Any) -> AsyncIterator[Any]:
        place = handler_place()
        if not (place and (run := place.run)):
            async for event in self._model.stream_response(*args, **keywords):
                yield event
            return

        async def request(model: agents.Model) -> Stored:
            return await _read_stream(place, run, model.stream_response(*args, **keywords))

        _, response = await self._step(place, run, request, args, keywords)
        for number, (kind, fields) in enumerate(_events_of(response)):
            yield kind.construct(sequence_number=number).model_copy(update=fields)  # keeps the items themselves

    async def _step(self, place: Place, run: Run, request: Callable[[agents.Model], Awaitable[Stored]],
                    args: tuple[Any, ...], keywords: dict[str, Any]) -> tuple[Stored, responses.Response]:
        arguments = dict(zip(_PARAMETERS, args, strict=False), **keywords)
        check_invocations(arguments["tools"])  # a hook or a handoff may have brought new ones

        async def work() -> Stored:
            answer = await try_once(self._model, request)
            try:
                _check(answer["response"]["output"], **arguments)
            except agents.ModelBehaviorError as error:
                raise InvalidAnswer(str(error), 0) from None
            return {**answer, "salt": uuid.uuid4().hex, **({"input": run.input} if run.turn == 1 else {})}

        run.turn += 1
        stored = await place.call(f"{run.turn}-model").step(work, final_failure=True, **place.model_options)
        if stored.get("input") in place.names.inputs and stored["input"] != run.input:
            raise mesh.WrongVersion(f"the run '{run.name}' has got the history of another run of its agent, since they"
                                    " have begun in another order; give each its own durable(task, name=...)")
        response = responses.Response.construct(**stored["response"])
        response._request_id = stored["request_id"]
        run.salt = stored.get("salt", "")
        run.calls = [it for it in response.output if it.type == "function_call"]
        return stored, response


def _check(output: list[Stored], *, tools: list[Any], output_schema: Any, handoffs: list[Any], **_: Any) -> None:
    """Raises ModelBehaviorError for an answer that the SDK would refuse. A stored one would fail each retry."""
    known = {it.name for it in tools} | ({"json_tool_call"} if output_schema else set())
    needed = {it.tool_name: it.input_json_schema.get("required", ()) for it in handoffs}
    for call in (it for it in output if it.get("type") == "function_call"):
        if call["name"] not in known and call["name"] not in needed:
            raise agents.ModelBehaviorError(f"Tool {call['name']} not found")
        if needed.get(call["name"]) and not _has_fields(call["arguments"], needed[call["name"]]):
            raise agents.ModelBehaviorError(f"Invalid JSON for the handoff {call['name']}: {call['arguments']}")
    is_final = not any(it.get("type") in ("function_call", "mcp_approval_request") for it in output)
    messages = [it for it in output if it.get("type") == "message"]
    if is_final and messages and output_schema and not output_schema.is_plain_text():
        if text := (messages[-1].get("content") or [{}])[-1].get("text"):
            output_schema.validate_json(text)


def _has_fields(text: str, names: list[str]) -> bool:
    try:
        return set(names) <= json.loads(text).keys()  # type: ignore[no-any-return]
    except (ValueError, AttributeError):
        return False


async def _read_stream(place: Place, run: Run, events: Any) -> Stored:
    last = None
    async with contextlib.AsyncExitStack() as stack:
        if hasattr(events, "aclose"):
            stack.push_async_callback(events.aclose)
        async for event in events:
            if event.type == "response.output_text.delta":
                await _emit(place, run, event.delta)
            elif event.type in ("response.completed", "response.incomplete"):
                last = event.response
            elif event.type in ("response.failed", "error"):
                why = event.message if event.type == "error" else event.response.error
                raise ConnectionError(f"the model's stream has failed: {why}")
    if last is None:
        raise ConnectionError("the model's stream has ended before its response")
    return {"request_id": getattr(last, "_request_id", None), "response": _fields_of(last, _KEPT_FIELDS)}


async def _emit(place: Place, run: Run, text: str) -> None:
    for at in range(0, len(text) if run.emits else 0, _CHUNK_CHARACTERS):
        await place.task.emit(text[at:at + _CHUNK_CHARACTERS].encode(errors="backslashreplace"))


def _fields_of(model: Any, only: set[str] | None = None) -> Stored:
    """Leaves out the fields that the provider has not set, because the SDK sends the others back."""
    return dict(model.model_dump(include=only, exclude_unset=True, by_alias=True, warnings=False))


def _texts_in(items: list[Any]) -> Iterator[tuple[Any, int, str]]:
    """Yields each text of messages, with its message and its index there."""
    return ((item, at, part.text) for item in items if item.type == "message"
            for at, part in enumerate(item.content) if part.type == "output_text")


def _events_of(response: responses.Response) -> Iterator[tuple[Any, dict[str, Any]]]:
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
