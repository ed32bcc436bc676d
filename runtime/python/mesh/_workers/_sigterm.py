"""Handles SIGTERM for serve() and run(), and leaves a forked process the default action."""

from __future__ import annotations

import os
import signal
import threading


class _Sigterm:
    """A handler of that signal."""

    has_come = False

    def __call__(self, number: int, frame: object) -> None:
        self.has_come = True


class _Interrupt(_Sigterm):
    """A handler that acts like Ctrl-C."""

    def __call__(self, number: int, frame: object) -> None:
        raise KeyboardInterrupt


_forking = threading.local()


def _hold_sigterm() -> None:
    """Blocks the signal during a fork, because Python drops a signal that reaches a child before its first line."""
    is_handled = isinstance(signal.getsignal(signal.SIGTERM), _Sigterm)
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]) if is_handled else None


def _release_sigterm(is_child: bool = False) -> None:
    if (mask := vars(_forking).pop("mask", None)) is not None:
        if is_child:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_hold_sigterm, after_in_parent=_release_sigterm,
                        after_in_child=lambda: _release_sigterm(is_child=True))
