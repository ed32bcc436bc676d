"""Runs the cases of mesh.openai_agents that have branches, waits and cancels with exact kinds."""

from __future__ import annotations

import unittest

import openai_agents_cases


class Models(openai_agents_cases.Case):
    is_exact = True
    test_a_cancel_closes_the_request = (
        openai_agents_cases.Models.test_text_streams_before_its_call_ends_and_a_cancel_closes_the_request)


class Tools(openai_agents_cases.Tools):
    is_exact = True


class Runs(openai_agents_cases.Runs):
    is_exact = True
    test_the_recipe_of_the_manual = None  # it has a kind of its own


if __name__ == "__main__":
    unittest.main()
