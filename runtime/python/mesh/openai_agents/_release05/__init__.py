"""FROZEN: the adapter of release 0.5, which wraps internal functions of the SDK, and guesses what a tool has changed.

Stored histories and released programs depend on it. Add no guess, and change one only where it harms a correct
program. Only _durable imports this package, and only for a run that is not exact.

_runner begins a run, and _seams leads its calls of models (_models), tools (_tools) and checks (_guardrails) into
steps. _places names these steps, and _provider makes one try at the provider. _contexts stores a step's changes
(_changes) of the run's data (_data), together with those of the steps beside it (_groups).
"""
