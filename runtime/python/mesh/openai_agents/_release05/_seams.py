"""Wraps the functions through which the SDK's loop calls models, tools and guardrails.

The loop keeps the program's own agents and tools, so hooks may compare and change them. Each wrapper gets the SDK's
function as its first argument, and only forwards to that function outside durable().
"""

from __future__ import annotations

import functools
import sys
from typing import Any, Callable

import agents

from . import _guardrails, _models, _places, _tools

_FUNCTIONS: dict[tuple[str, str], Callable[..., Any]] = {
    ("agents.run_internal.turn_preparation", "get_model"): _models.get_model,
    ("agents.run_internal.turn_preparation", "get_all_tools"): _tools.get_all_tools,
    ("agents.run_internal.tool_execution", "function_needs_approval"): _guardrails.needs_approval,
    ("agents.tool", "invoke_function_tool"): _tools.invoke_tool,
    ("agents.tool", "maybe_invoke_function_tool_failure_error_function"): _tools.describe_failure,
    ("agents.agent_tool_state", "set_agent_tool_state_scope"): _places.set_cache_scope,
}
_GUARDRAILS: tuple[Any, ...] = (agents.InputGuardrail, agents.OutputGuardrail, agents.ToolInputGuardrail,
                                agents.ToolOutputGuardrail)
_is_installed = False


def install() -> None:
    """Wraps the functions once. Raises RuntimeError before any change if the SDK lacks one. Is not thread-safe."""
    global _is_installed
    if _is_installed:
        return
    for module, name in _FUNCTIONS:
        if not hasattr(sys.modules.get(module), name):
            raise RuntimeError(f"openai-agents {agents.__version__} has no {module}.{name}, so its runs cannot be"
                               " durable; give the kind exact=True, or install the version that the extra"
                               " 'openai-agents' of this package names")
    loop: Any = sys.modules["agents.run_internal.tool_execution"]
    _tools.has_seam = getattr(loop, "invoke_function_tool", None) is agents.tool.invoke_function_tool
    importers = [vars(it) for name, it in list(sys.modules.items()) if name.partition(".")[0] == "agents"]
    for (module, name), wrapper in _FUNCTIONS.items():
        function = getattr(sys.modules[module], name)
        for importer in importers:
            if importer.get(name) is function:
                importer[name] = functools.partial(wrapper, function)
    for kind in _GUARDRAILS:
        kind.run = _guardrails.durable_run(kind.run)
    _is_installed = True
