"""Makes each call of a model a step. The step stores the new items and the usage, and nothing of the request."""

from __future__ import annotations

import json
import uuid
from typing import Any, AsyncIterator, Awaitable, Callable

import agents
from openai.types import responses

import mesh

from .._old_failures import InvalidAnswer
from .._responses import events_of, read_answer, read_stream
from ._places import Place, Run, Stored, handler_place
from ._provider import try_once
from ._tools import check_invocations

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
            return await read_answer(place.task, run.emits, answer)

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
            return await read_stream(place.task, run.emits, model.stream_response(*args, **keywords))

        _, response = await self._step(place, run, request, args, keywords)
        for number, (kind, fields) in enumerate(events_of(response)):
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
