"""The adapter for exact runs. It changes no object of the SDK or of the program, and watches no memory.

_runner gives the SDK views (_views) of the program's agents (_agents). Through these, the SDK finds models (_models),
tools (_tools), guardrails (_guardrails), and sessions and MCP servers (_services) whose calls are steps. _places names
the steps, and _control leads the mesh's own exceptions through the SDK.
"""
