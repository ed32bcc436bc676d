"""Runs the cases of mesh.openai_agents that have branches, waits and cancels with exact kinds."""

from __future__ import annotations

import unittest

import openai_agents_cases


class Tools(openai_agents_cases.Tools):
    is_exact = True


class Runs(openai_agents_cases.Runs):
    is_exact = True
    test_the_recipe_of_the_manual = None  # it has a kind of its own


if __name__ == "__main__":
    unittest.main()
