"""The stored forms of entries and failures.

_EntryKind lists the entries of a history, and _entry_values reads and writes their values. _old_releases has what
serves only older releases.
"""
