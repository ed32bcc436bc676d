"""Shows why an attempt, or a try of a step, has failed."""

from __future__ import annotations

import re
import traceback
from types import TracebackType

from ..._core._errors import _log, _members_of, _text_of
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _Reason
from ..._stored._old_releases import _Feature
from ..host._run import _storing
from ._history import _History

_MAX_STACK_BYTES = 4 * 1024
_MAX_CHAIN = 16
# The innermost frames and the characters of the message that each exception keeps. The first that fits counts.
_STACK_CUTS = ((30, 2_000), (12, 500), (6, 300), (3, 200), (1, 100), (1, 20))
_FIRST_FAILURE = "\nFirst failure:\n"  # stands between the stack of an undo and that of the failure which has led to it
_COMPARED_CHARS = 20  # a stack has only the beginning of a long message
_FRAME = r"(?:  File .*\n(?:    .*\n)*)"


def _chain_of(error: BaseException, without: BaseException | None = None) -> list[tuple[BaseException, str]]:
    """Returns an exception and all that have led to it, each with the words that follow it in a traceback."""
    chain = [(error, "")]
    for it, _ in chain:  # the list grows
        earlier = [(member, "It is a member of the following group:") for member in _members_of(it)]
        if it.__cause__ is not None:
            earlier.append((it.__cause__, "The above exception was the direct cause of the following exception:"))
        elif it.__context__ is not None and not it.__suppress_context__:
            earlier.append((it.__context__, "During handling of the above exception, another exception occurred:"))
        earlier = [new for new in earlier if new[0] is not without]
        chain += [new for new in earlier if all(new[0] is not known for known, _ in chain)][:_MAX_CHAIN - len(chain)]
    return chain


def _append_frames(error: BaseException, frames: TracebackType | None) -> None:
    if last := error.__traceback__:
        while last.tb_next:
            last = last.tb_next
        last.tb_next = frames
    else:
        BaseException.with_traceback(error, frames)  # a frozen dataclass refuses an assignment


def _stack_of(error: BaseException, max_bytes: int = _MAX_STACK_BYTES, without: BaseException | None = None) -> bytes:
    chain = [(it, traceback.format_tb(it.__traceback__, -_STACK_CUTS[0][0]), link)
             for it, link in _chain_of(error, without)]
    for frame_count, length in _STACK_CUTS:
        blocks = []
        for it, frames, link in reversed(chain):
            name = f"{type(it).__module__}.{type(it).__qualname__}".removeprefix("builtins.")
            head = "Traceback (most recent call last):\n" if frames else ""
            blocks.append(f"{head}{''.join(frames[-frame_count:])}{name}: {_text_of(it)[:length]}")
            blocks += [link] if link and frame_count > 1 else []
        if len(stack := "\n\n".join(blocks).encode(errors="replace")) <= max_bytes:
            return stack
    room = max_bytes // len(blocks) - 1
    return "\n".join(it.encode(errors="replace")[-room:].decode(errors="ignore") for it in blocks).encode()


def _shortened(stack: str, max_bytes: int) -> bytes:
    """Drops the outer frames of each exception until the stack fits."""
    for frame_count, _ in _STACK_CUTS:
        if len(stack.encode()) > max_bytes:
            stack = re.sub(f"{_FRAME}+({_FRAME}{{{frame_count}}})", r"\1", stack)
    return stack.encode()[:max_bytes].decode(errors="ignore").encode()


def _exceptions_in(stack: str) -> set[tuple[str, str]]:
    """Returns the name and the start of the message of each raised exception. Frames and modules change in a deploy."""
    return set(re.findall(r"(?m)^Traceback .*\n(?: .*\n)+\S*?(\w+): (.{0,100})", stack))


class _Stacks:
    """Logs the failures of one run, and shows the latest one with its task, and then one that is being undone."""

    def __init__(self, history: _History) -> None:
        self._history = history
        self._shown: str | None = None
        self._undone: BaseException | None = None
        self._hidden: dict[int, tuple[BaseException, TracebackType | None]] = {}  # by the id of the copy

    def keep_frames(self, error: BaseException, copy: BaseException) -> None:
        """Remembers the frames of a step's exception, which its copy lacks in a replay."""
        for (it, _), (other, _) in zip(_chain_of(error), _chain_of(copy)):
            self._hidden[id(other)] = other, it.__traceback__

    def reveal_frames(self, error: BaseException) -> None:
        """Gives each copy that has led to an exception the frames of its original."""
        for it, _ in _chain_of(error) if self._hidden else ():
            if hidden := self._hidden.pop(id(it), None):
                _append_frames(*hidden)

    def log(self, message: str, error: BaseException | None, step: str = "") -> None:
        run = self._history.run
        fields = {"mesh_task": run.id, "mesh_kind": run.claimed["kind"], "mesh_step": step}
        if error is not None:
            self.reveal_frames(error)
        if run.LOGS_FAILURES:
            _log.warning("%s", message, exc_info=error, extra=fields)

    def begin_undos(self, error: BaseException) -> None:
        """Notes the failure that ends the task. Only the first run of the ending has the frames of its step."""
        self._undone = error
        if _EntryKind.UNWIND.entry() not in self._history:
            self.reveal_frames(error)
            self.show(error)

    def show(self, error: BaseException | None) -> None:
        """Notes the stack of a failure. A failure without an exception removes the last one."""
        history, entry = self._history, _EntryKind.STACK.entry()
        last = history.text(entry) if self._shown is None else self._shown
        if history.run.has(_Feature.STACKS) and (error is not None or self._shown is not None or last):
            stack = b"" if error is None else self._stack_after(last, error)
            self._shown = stack.decode()
            history.unsent.add_rider(_storing(entry, stack))

    def _stack_after(self, last: str, error: BaseException) -> bytes:
        reason = _Reason.parse(self._history.text(_EntryKind.UNWIND.entry()))
        if not reason or not reason.is_failure or error is self._undone:
            return _stack_of(error)
        first = last.partition(_FIRST_FAILURE)[2] or (last if reason.error[:_COMPARED_CHARS] in last else "")
        if not first:  # an older worker may have replaced it
            return _stack_of(error)
        end = _FIRST_FAILURE.encode() + _shortened(first, _MAX_STACK_BYTES // 2)
        return _stack_of(error, _MAX_STACK_BYTES - len(end), self._undone) + end
