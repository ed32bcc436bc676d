"""Votes, which are children of a built-in kind."""

from __future__ import annotations

from typing import Iterable, Literal

from ..._core._errors import _flat_name
from ..._core._values import Json, Seconds, _millis
from ._child_handles import _ChildHandle

_VOTE_KIND = "mesh.vote"


class Verdict:
    """The end of a vote. It is true only if the vote is approved."""

    __module__ = _flat_name(__name__)

    def __init__(self, result: Json) -> None:
        self.status: Literal["approved", "rejected", "expired"] = result["status"]
        self.decision: str = result["decision"]  # the id in /v1/decisions
        self.votes: dict[str, bool] = result["votes"]

    def __bool__(self) -> bool:
        return self.status == "approved"

    def __repr__(self) -> str:
        return f"Verdict({vars(self)})"


class _PendingVote(_ChildHandle[Verdict]):
    def _read(self, stored: bytes) -> Verdict:
        return Verdict(super()._read(stored))


def _vote_payload(question: str, voters: Iterable[str], needed: int, within: Seconds) -> Json:
    """Raises ValueError for a vote that nobody could approve. The mesh checks the rest."""
    if isinstance(voters, str):
        raise ValueError(f"its voters are the text {voters!r:.120}; give it a list of names")
    names = list(voters)
    if type(needed) is not int or not 1 <= needed <= len(names) == len(set(names)):
        raise ValueError(f"it needs {needed!r} of {names!r:.200}; name each voter once, and ask for 1 to all of them")
    if _millis(within) == 0:
        raise ValueError(f"its time is {within}; give the voters some")
    return {"question": question, "voters": names, "needed": needed, "withinMillis": _millis(within)}
