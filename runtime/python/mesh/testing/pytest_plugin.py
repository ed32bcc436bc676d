"""The fixture for pytest, which loads this module through an entry point."""

from __future__ import annotations

from typing import Any, Generator, Iterator

import pytest  # type: ignore[import-not-found, unused-ignore]

from ._kit import WorkflowKit

_straight: set[object] = set()  # the tests whose second pass is due or under way


@pytest.fixture  # type: ignore[untyped-decorator, unused-ignore]
def mesh_kit(request: Any) -> Iterator[WorkflowKit]:
    """A WorkflowKit without tasks, which replays each handler after every step.

    A test that has run an exact kind then runs once more, with new fixtures and a kit that keeps its runs.
    """
    is_straight = request.node in _straight
    if is_straight:
        request.node.add_report_section("setup", "mesh_kit", "This is the second pass, in which runs are kept.")
    kit = WorkflowKit(replay_every_step=not is_straight, keep_runs=is_straight)
    yield kit
    if kit._has_checked:
        _straight.add(request.node)


@pytest.hookimpl(hookwrapper=True)  # type: ignore[untyped-decorator, unused-ignore]
def pytest_runtest_protocol(item: Any, nextitem: Any) -> Generator[None, Any, None]:
    is_first, failures = item not in _straight, item.session.testsfailed
    outcome = yield
    if is_first and item in _straight and item.session.testsfailed == failures and not outcome.excinfo:
        item.ihook.pytest_runtest_protocol(item=item, nextitem=nextitem)
    _straight.discard(item)
