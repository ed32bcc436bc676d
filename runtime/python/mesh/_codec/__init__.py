"""Writes and reads values by their types, which a Kind declares.

Each value goes through _pack, which reads it back with _Converter, and stores what the JSON lacks as _additions.
"""
