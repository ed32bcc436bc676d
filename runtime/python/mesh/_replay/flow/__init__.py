"""Turns, waits, cancels, the running of steps, and the names of calls. Begin with _Flow."""
