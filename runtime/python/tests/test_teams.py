"""The ids of a team's tasks. teams_at_peer.py has the tests at a secure peer."""

from __future__ import annotations

import unittest

import internals

SECRET = "0a" * 32
RANDOM = "7c9e6679-7425-40de-944b-e07fc1f90ae7"


class TeamIds(unittest.TestCase):
    def test_only_the_token_of_a_team_has_a_prefix(self) -> None:
        tokens = (f"mesh_billing_{SECRET}\n", f"mesh_{SECRET}", "mesh_billing_short", "")
        self.assertEqual(["billing.", "", "", ""], [internals._team_prefix_of(it) for it in tokens])

    def test_only_an_id_that_begins_with_a_uuid_gets_the_team(self) -> None:
        self.assertEqual(f"billing.{RANDOM}:a", internals._id_with_team("billing.", f"{RANDOM}:a"))
        for task_id in (f"billing.{RANDOM}", f"shop.{RANDOM}", "order-17"):
            self.assertEqual(task_id, internals._id_with_team("billing.", task_id))

    def test_an_answer_may_add_a_team_only_to_a_uuid(self) -> None:
        self.assertTrue(internals._shows_task({"id": f"billing.{RANDOM}"}, RANDOM))
        self.assertFalse(internals._shows_task({"id": "billing.order-17"}, "order-17"))
        self.assertFalse(internals._shows_task([], RANDOM))
