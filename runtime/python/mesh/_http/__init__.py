"""The requests that clients and runs send.

_Peers repeats a request at the next peer, and _Connection speaks HTTP.
"""
