"""The event loop that each exact run of an async handler has for itself. Begin with _ExactDriver."""
