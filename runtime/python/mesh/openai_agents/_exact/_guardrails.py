"""Makes a step of each guardrail of an input, an output or a tool."""

from __future__ import annotations

import dataclasses
from typing import Any

import agents

from .._calls import Stored
from .._marks import is_in_handler
from ._places import awaited, handler_place
from ._views import View, original_of


class GuardrailView(View):
    async def run(self, *args: Any, **keywords: Any) -> Any:
        return await type(self.mesh_original).run(self, *args, **keywords)

    async def guardrail_function(self, *args: Any) -> Any:
        async def ask() -> Any:
            return await awaited(guardrail.guardrail_function(*map(original_of, args)))

        async def work() -> Stored:
            answer = await ask()
            return {it.name: getattr(answer, it.name) for it in dataclasses.fields(verdict)}

        guardrail, place = self.mesh_original, handler_place()
        if not place:
            return await ask()
        name = guardrail.get_name()
        verdict: Any = agents.GuardrailFunctionOutput
        if isinstance(guardrail, (agents.ToolInputGuardrail, agents.ToolOutputGuardrail)):
            name, verdict = f"{place.run.part_of(args[0].context.tool_call)}-{name}", agents.ToolGuardrailFunctionOutput
        call = place.part(name)
        if not is_in_handler(guardrail):
            return verdict(**await call.step(work))
        # A step for a key would let the model get ahead of a guardrail of the input.
        with call.entered("" if isinstance(guardrail, agents.InputGuardrail) else await call.key_for_handler()):
            return await ask()
