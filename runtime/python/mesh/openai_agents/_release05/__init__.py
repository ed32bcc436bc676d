"""FROZEN: the guesses of release 0.5 about the memory that a tool has changed.

Stored histories and released programs depend on them. Add no guess, and change one only where it harms a correct
program. Only _runner imports this package; all other code knows the interface CallObserver.

_contexts stores a step's changes (_changes) of the run's data (_data), together with those of the steps beside it
(_groups).
"""
