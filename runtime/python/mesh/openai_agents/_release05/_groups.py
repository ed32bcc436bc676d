"""Joins the steps that overlap and share data, because nobody can tell which of them has made a change.

Each step that ends after a change leaves a note. The note has all changes of the group if no other work is running.
The calls return together, and a replay then applies the latest note. So hooks see the same data in each run.
"""

from __future__ import annotations

import asyncio
from typing import Any

from ._changes import NotRepeatable, Part, Snapshot, parts_of, text_of
from ._data import Program
from ._places import Stored


class Groups:
    """The groups of one run of a handler."""

    def __init__(self) -> None:
        self.program = Program()
        self.open: list[Group] = []
        self.notes = 0  # the highest number of a group's note


class Group:
    """All runs of a handler form the same groups, because its calls begin and end in the same order."""

    def __init__(self, groups: Groups) -> None:
        self._groups = groups
        self.data = Snapshot(groups.program)
        self.members: list[Member] = []
        self.failure: Exception | None = None

    def absorb(self, other: Group) -> None:
        self._groups.open.remove(other)
        self.data.roots.update(other.data.roots)
        self.data.parts.update(other.data.parts)
        self.data.bases.update(other.data.bases)
        self.members += other.members
        for member in other.members:
            member.group = self

    def note(self) -> Stored | None:
        """Returns the note for a step whose work has just ended, if it needs one. Raises NotRepeatable."""
        changed = self.data.changed()
        if not (changed or any(it.note for it in self.members)):
            return None
        self._groups.notes += 1
        is_last = not any(it.is_running for it in self.members)
        return {"number": self._groups.notes, "steps": [it.name for it in self.members],
                "changes": self.data.changes() if is_last else None}

    def _latest(self) -> list[tuple[Member, Stored]]:
        """Returns one note, or several if the group has absorbed others since."""
        notes = [(it, it.note) for it in self.members if it.note]
        return [(member, note) for member, note in notes
                if not any(it["number"] > note["number"] and member.name in it["steps"] for _, it in notes)]

    def catch_up(self) -> None:
        """Makes the changes of the steps that have ended in earlier runs. Raises NotRepeatable."""
        for member, note in self._latest():
            if not (member.has_run or member.is_applied):
                if note["changes"] is None or any(it.has_run for it in self.members if it.name in note["steps"]):
                    raise NotRepeatable("data whose changes were never stored in full, as when a worker dies between"
                                        f" the end of '{member.name}' and that of a parallel step")
                self.data.apply(note["changes"])
                member.is_applied = True

    def close(self) -> None:
        """Raises NotRepeatable if the data differ from those that a replay will have."""
        self.catch_up()
        for change in (it for member, note in self._latest() if member.has_run for it in note["changes"] or ()):
            now = next((it for it in self.data.changes() if it["at"] == change["at"]), {})
            if now.get("items") != change.get("items") or any(
                    it not in now.get(field, ()) for field in ("put", "remove") for it in change.get(field, ())):
                self.data.program.share_all_modules()
                if self.data.is_shared(change["at"]):
                    continue
                raise NotRepeatable(f"{text_of(change['at'])}, which the handler has changed at the same time")


class Member:
    """A step, from its call to the end of its group.

    roots: the step's data by their roles. The approvals join no steps, since all tools of a run have them
    """

    def __init__(self, groups: Groups, name: str, roots: dict[str, Any]) -> None:
        self.name, self.group = name, Group(groups)
        self.note: Stored | None = None
        self.is_running = self.has_run = self.is_applied = self.has_left = False
        self._release: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.released = asyncio.shield(self._release)  # the mesh takes a bare future or a package's event for a lookup
        self._groups = groups
        self.group.members.append(self)
        for role, root in roots.items():
            self._add(role, root)
        groups.open.append(self.group)

    def _add(self, role: str, root: Any) -> None:
        def is_known(key: int) -> bool:
            for other in list(self._groups.open) if role != "approvals" else ():
                if (part := other.data.parts.get(key)) and part.may_change():
                    self.group.absorb(other)
            return key in data.parts

        data = self.group.data
        data.roots[self.name, role] = root
        found: list[Part] = list(parts_of(data.program, root, (self.name, role), is_known))
        data.parts.update((id(it.value), it) for it in found if id(it.value) not in data.parts)

    def leave(self, note: Stored | None) -> bool:
        """Takes the note of the step's outcome. Returns whether the step is the last one, which ends the group."""
        self.has_left = True
        self.group.members.sort(key=lambda it: it is self)  # the calls return in the order of their ends
        if note and not self.has_run:
            self.note = note
            self._groups.notes = max(self._groups.notes, note["number"])
        if is_last := all(it.has_left for it in self.group.members):
            self._groups.open.remove(self.group)
            for member in self.group.members:
                member._release.set_result(None)
        return is_last
