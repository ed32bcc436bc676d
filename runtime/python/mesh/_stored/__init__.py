"""The stored forms of entries and failures.

_EntryKind lists the entries of a history, and _old_releases has what serves only older releases.
"""
