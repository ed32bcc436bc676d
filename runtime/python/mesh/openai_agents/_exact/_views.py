"""Proxies, which let the SDK use an object of the program with some of its public members replaced."""

from __future__ import annotations

import copy
import dataclasses
import functools
from typing import Any


class View:
    """Forwards each attribute that its own class lacks. It equals its original, and passes the same isinstance().

    A copy would miss the changes that a hook makes to the original.
    """

    mesh_original: Any

    def __init__(self, original: Any) -> None:
        object.__setattr__(self, "mesh_original", original)

    @classmethod
    def of(cls, value: Any) -> Any:
        """Leaves None, the name of a model, and a view as they are."""
        return value if value is None or isinstance(value, (str, View)) else cls(value)

    @classmethod
    def of_each(cls, values: list[Any] | None) -> Any:
        return values and [cls.of(it) for it in values]

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        kind: Any = type(self.mesh_original)
        return _subclass_of(kind) if dataclasses.is_dataclass(self.mesh_original) else kind

    def __getattr__(self, name: str) -> Any:
        return getattr(self.mesh_original, name)

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self.mesh_original, name, value)

    def __eq__(self, other: object) -> bool:
        return self.mesh_original is original_of(other) or bool(self.mesh_original == original_of(other))

    def __hash__(self) -> int:
        return hash(self.mesh_original)

    def __repr__(self) -> str:
        return repr(self.mesh_original)

    def __str__(self) -> str:
        return str(self.mesh_original)

    def __copy__(self) -> View:
        return type(self)(copy.copy(self.mesh_original))


@functools.lru_cache
def _subclass_of(kind: type) -> type:
    """Makes a dataclass leave `original == view` to the view. With the same class, it would compare the fields."""
    return type(kind.__name__, (kind,), {"__module__": kind.__module__})


def original_of(value: Any) -> Any:
    return value.mesh_original if isinstance(value, View) else value
