"""The calls about tasks, schedules, memory and locks. Begin with Client.

Each call is one coroutine, which _call offers both plain and async.
"""
