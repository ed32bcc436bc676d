"""Makes steps of the calls that the SDK makes to sessions and MCP servers."""

from __future__ import annotations

import functools
import inspect
from typing import Any, Callable

import mcp.types

import mesh

from ._places import call_in_step, handler_place
from ._views import View, original_of


class SessionView(View):
    """Each async method is a step."""

    def __getattr__(self, name: str) -> Any:
        member, place = super().__getattr__(name), handler_place()
        if not (place and inspect.iscoroutinefunction(member)):
            return member
        work: Callable[..., Any] = member
        if name == "add_items":
            work = functools.partial(_add_once, place.block.task, self.mesh_original)
        return functools.wraps(member)(functools.partial(call_in_step, f"session-{name}", work))


async def _add_once(task: mesh.AsyncTask, session: Any, items: list[Any], **options: Any) -> None:
    """A session takes no idempotency key, so a repeated try looks whether the session already ends with its items."""
    if not task.checkpoint(False):
        await task.save_checkpoint(True)
    elif await session.get_items(len(items), **options) == items:
        return
    await session.add_items(items, **options)


class ServerView(View):
    """An MCP server. The SDK makes function tools of its list, whose calls are steps like those of any other."""

    async def list_tools(self, run_context: Any = None, agent: Any = None) -> Any:
        server, place = self.mesh_original, handler_place()
        if not place:
            return await server.list_tools(run_context, original_of(agent))
        known = place.run.tool_lists.get(id(server), [])

        async def list_if_changed() -> list[str] | None:
            tools = await server.list_tools(run_context, original_of(agent))
            listed = [it.model_dump_json(by_alias=True, exclude_unset=True) for it in tools]
            return None if listed == known else listed

        changed = await call_in_step("list_tools", list_if_changed)  # a server's name may hold a URL with a token
        listed = place.run.tool_lists[id(server)] = known if changed is None else changed
        return [mcp.types.Tool.model_validate_json(it) for it in listed]
