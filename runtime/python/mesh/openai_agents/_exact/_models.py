"""Makes each call of a model a step. The first run reads the stored response, too, so it sees what a replay sees."""

from __future__ import annotations

import json
import uuid
from typing import Any, AsyncIterator, Awaitable, Callable, Iterator

import agents
import openai
from openai.types import responses

import mesh

from ..._core._errors import _as_refusal
from .._calls import Stored
from .._responses import events_of, pause_in, read_answer, read_stream
from ._control import Carrier, control_flow_in
from ._places import Place, handler_place
from ._tools import is_handler_code
from ._views import View

_PARAMETERS = ("system_instructions", "input", "model_settings", "tools")
_WRONG_SETUP = (401, 402, 403, 404)  # the key, the account or the model is at fault, and not this one request
_SHORTEST_SECRET = 16  # local providers take keys like "x"


class Refused(Carrier, mesh.PermanentFailure):
    """A request that no retry can help. Histories have this name."""


class Throttled(Carrier, mesh.RetryAfter):
    """An answer that names the time of the next try. Histories have this name."""


class ProviderView(View):
    def get_model(self, model_name: str | None) -> Any:
        return ModelView.of(self.mesh_original.get_model(model_name))


class ModelView(View):
    async def get_response(self, *args: Any, **keywords: Any) -> Any:
        if not (place := handler_place()):
            return await self.mesh_original.get_response(*args, **keywords)

        async def ask() -> Stored:
            answer = await self.mesh_original.get_response(*args, **keywords)
            return await read_answer(place.block.task, place.run.emits, answer)

        stored, response = await _take_turn(place, ask, dict(zip(_PARAMETERS, args), **keywords))
        usage = agents.Usage(requests=stored.get("requests", 1), **dict(response.usage or ()))
        return agents.ModelResponse(response.output, usage, response.id, stored["request_id"])

    async def stream_response(self, *args: Any, **keywords: Any) -> AsyncIterator[Any]:
        if not (place := handler_place()):
            async for event in self.mesh_original.stream_response(*args, **keywords):
                yield event
            return

        def ask() -> Awaitable[Stored]:
            return read_stream(place.block.task, place.run.emits, self.mesh_original.stream_response(*args, **keywords))

        _, response = await _take_turn(place, ask, dict(zip(_PARAMETERS, args), **keywords))
        for number, (kind, fields) in enumerate(_events_with_deltas(response)):
            yield kind.construct(sequence_number=number).model_copy(update=fields)  # keeps the items themselves


async def _take_turn(place: Place, ask: Callable[[], Awaitable[Stored]],
                     request: dict[str, Any]) -> tuple[Stored, responses.Response]:
    async def work() -> Stored:
        try:
            return {**await ask(), "key": place.block.task.idempotency_key()}
        except Exception as error:
            failure = error if control_flow_in(error) else _for_step(_without_secrets(error))
        raise failure

    run = place.run
    run.turn += 1
    try:
        stored = await place.part(f"{run.turn}-model").step(
            work, checked_inputs={"instructions": request["system_instructions"]}, do_not_retry=Refused,
            **place.block.model_options)
    except Carrier as carrier:
        raise carrier.error from carrier
    response = responses.Response.construct(**stored["response"])
    response._request_id = stored["request_id"]  # public, despite its name
    run.key, run.calls = stored["key"], [it for it in response.output if it.type == "function_call"]
    nested = {it.name for it in request["tools"] if isinstance(it, agents.FunctionTool) and is_handler_code(it)}
    for call in run.calls:
        if call.name in nested:
            call.arguments = _OwnArguments(call.arguments)
    return stored, response


class _OwnArguments(str):
    """The arguments of a call, with a hash that no replay of that call has.

    The SDK keeps the interrupted runs of nested agents in a process-wide table, by the fields of their calls. A replay
    that found the entry of an earlier run would skip the steps of that agent.
    """

    def __init__(self, text: str) -> None:
        self._hash = hash(uuid.uuid4())

    def __hash__(self) -> int:
        return self._hash


def _without_secrets(error: Exception) -> Exception:
    """Drops the causes, which may quote the request, and an API key that the provider has sent back."""
    error.__cause__ = error.__context__ = None
    if not isinstance(error, openai.APIStatusError):
        return error
    headers, answer = error.request.headers, error.response
    key = headers.get("api-key") or headers.get("authorization", "").rpartition(" ")[2]
    if len(key) < _SHORTEST_SECRET or key not in error.message:
        return error
    message, body = (it.replace(key, "[API key]") for it in (error.message, json.dumps(error.body, default=str)))
    error.args, error.message, error.body = (message,), message, json.loads(body)
    error.response = type(answer)(answer.status_code, json={"error": error.body}, request=error.request)
    error.response.headers = answer.headers
    return error


def _for_step(error: Exception) -> Exception:
    status, pause, text = 0, None, f"{type(error).__name__}: {error}"
    if isinstance(error, openai.APIStatusError):
        status, pause = error.status_code, pause_in(error.response.headers)
    carrier: Carrier
    if isinstance(error, agents.UserError) or (0 < status < 500 and status not in (408, 409, 429)):
        carrier = Refused(text)
        if isinstance(error, agents.UserError) or status in _WRONG_SETUP:
            _as_refusal(carrier)
    elif pause is not None:
        carrier = Throttled(text, pause)
    else:
        return error
    carrier.error = error
    return carrier


def _events_with_deltas(response: responses.Response) -> Iterator[tuple[Any, dict[str, Any]]]:
    """Adds one delta for the arguments of each call, and for each summary of reasoning."""
    for kind, fields in events_of(response):
        yield kind, fields
        if kind is responses.ResponseOutputItemAddedEvent:
            item = fields["item"]
            where = {"item_id": item.id, "output_index": fields["output_index"]}
            if item.type == "function_call":
                yield responses.ResponseFunctionCallArgumentsDeltaEvent, {
                    "type": "response.function_call_arguments.delta", "delta": str(item.arguments), **where}
            for at, part in enumerate(item.summary or () if item.type == "reasoning" else ()):
                yield responses.ResponseReasoningSummaryTextDeltaEvent, {
                    "type": "response.reasoning_summary_text.delta", "delta": part.text, "summary_index": at, **where}
