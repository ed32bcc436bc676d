"""The exceptions, the basic types, and the two ways to wait: on a thread, or on an event loop."""
