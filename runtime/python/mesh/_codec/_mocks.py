"""The mocks of unittest.mock as the work of a step, and as its result."""

from __future__ import annotations

import functools
import sys
from typing import Annotated, Any

from .._core._errors import _refusal

# A mock has no annotation, so its result is stored with its classes, like a part under Any.
_RESULT_OF_MOCK: Any = Annotated[Any, "the result of a mock"]


def _is_mock(value: object) -> bool:
    return isinstance(value, getattr(sys.modules.get("unittest.mock"), "NonCallableMock", ()))


def _is_mocked(work: Any) -> bool:
    """With autospec, the work is a function that has its mock as an attribute."""
    while isinstance(work, functools.partial):
        work = work.func
    return "unittest.mock" in sys.modules and (_is_mock(work) or _is_mock(getattr(work, "__dict__", {}).get("mock")))


def _without_mock(result: Any, subject: str) -> Any:
    """Returns None for the result of a mock without a return_value. Refuses a mock with attributes."""
    if not _is_mock(result):
        return result
    if any(not it.startswith("_") and it != "method_calls" for it in vars(result)):
        raise _refusal(f"{subject} is {result!r:.120}; choose a real object as the return_value")
    return None
