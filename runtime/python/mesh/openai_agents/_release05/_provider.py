"""Makes one try at a model's provider, and says whether and when its step is retried."""

from __future__ import annotations

import copy
from typing import Any, AsyncIterator, Awaitable, Callable

import agents
import openai

import mesh

from .._old_failures import ModelFailure, _Refused, _Throttled
from .._responses import pause_in
from ._places import Stored


async def try_once(model: agents.Model, request: Callable[[agents.Model], Awaitable[Stored]]) -> Stored:
    """Raises a ModelFailure without a cause, because the history keeps causes, and these hold the request."""
    client = getattr(model, "_client", None)
    try:
        return await request(_without_retries(model, client))
    except (mesh.PermanentFailure, mesh.RetryAfter, mesh.WrongVersion):  # a model of the user's has decided
        raise
    except Exception as error:
        failure = _failure_of(error, getattr(client, "api_key", ""))
    raise failure


def _without_retries(model: Any, client: object) -> Any:
    """Returns a copy with a client of its own, since tasks share the model. A WebSocket has no retries."""
    if not isinstance(client, openai.AsyncOpenAI) or isinstance(model, agents.OpenAIResponsesWSModel):
        return model
    model = copy.copy(model)
    model._client = client.with_options(max_retries=0)
    if isinstance(model, agents.OpenAIChatCompletionsModel):
        _check_streams_of(model._client.chat.completions)
    return model


def _check_streams_of(completions: Any) -> None:
    """Makes a chat stream fail that ends without a finish reason. The SDK would take its part for the answer."""
    create = completions.create

    async def checked(stream: Any) -> AsyncIterator[Any]:
        is_finished = False
        async with stream:
            async for chunk in stream:
                is_finished = is_finished or any(it.finish_reason for it in chunk.choices or ())
                yield chunk
        if not is_finished:
            raise ConnectionError("the model's stream has ended without a finish reason")

    async def create_checked(**request: Any) -> Any:
        answer = await create(**request)
        return checked(answer) if isinstance(answer, openai.AsyncStream) else answer

    completions.create = create_checked


def _failure_of(error: Exception, key: str) -> ModelFailure:
    status, pause = 0, None
    if isinstance(error, openai.APIStatusError):
        status, pause = error.status_code, pause_in(error.response.headers)
    text = str(error) if status else f"{type(error).__name__}: {error}"
    text = text.replace(key, "[API key]") if key else text
    failure: ModelFailure
    if isinstance(error, agents.UserError) or (0 < status < 500 and status not in (408, 409, 429)):
        failure = _Refused(text)
    else:
        failure = ModelFailure(text) if pause is None else _Throttled(text, pause)
    failure.status, failure.code = status, str(getattr(error, "code", None) or "")
    return failure
