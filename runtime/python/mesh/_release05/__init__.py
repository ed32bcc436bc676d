"""FROZEN: the endings of release 0.5, and its guesses about what a handler has meant.

Stored histories and released programs depend on them. Add no guess, and change one only where it harms a correct
program. Only _handlers and _memory import this package; all other code knows these interfaces:

    _Endings             _Cleanups end untyped and typed kinds, and _OlderTasks the older tasks of exact kinds
    _Cancellation        _CleanupCancellation delivers the cancels of both
    _CallNaming          _GuessedNames tells the calls of one name apart, by their arguments and closures
    _AsyncDriver, _Host  _Driver and _LoopHost look inside asyncio for branches, time-outs and the end of a turn
    _PartMatcher         _match_by_resemblance finds the record to which unknown fields belong
"""
