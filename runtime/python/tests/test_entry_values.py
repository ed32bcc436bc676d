"""Tests the readers and writers of entry values against the forms in docs/internals/histories.md."""

from __future__ import annotations

import unittest

import internals


class EntryValues(unittest.TestCase):
    def test_each_value_is_written_and_read_in_its_stored_form(self) -> None:
        for text, value in {
            "k undo once": internals._Announcement("k", has_undo=True, is_at_most_once=True),
            "k once": internals._Announcement("k", is_at_most_once=True),
            "- undo": internals._Announcement(has_undo=True),
            "- undo job": internals._Announcement(has_undo=True, is_job=True),
            "t:a ship attached": internals._StartedChild("t:a", "ship", is_attached=True),
            "t:a ship detached": internals._StartedChild("t:a", "ship", is_attached=False),
            "return": internals._Reason("return"),
            "failure ": internals._Reason("failure"),
            "failure no  seat": internals._Reason("failure", "no  seat"),
            "start:a signal:b": internals._WaitNote(["a"], ["signal:b"]),
            "7": internals._CacheNote(7, is_parked=False),
            "7 kept": internals._CacheNote(7, is_parked=True),
        }.items():
            self.assertEqual((text.encode(), value), (value.encode(), value.parse(text)))

    def test_a_cached_claim_names_the_positions_of_its_replaced_entries(self) -> None:
        steps = [{"name": "note:cached", "value": "9 5 2"}, {"name": "note:"}, {"name": "sleep:1"}]
        claim = internals._CachedClaim(9, 5, {2: steps[1]}, steps[2:])
        self.assertEqual((steps, claim), (claim.steps(), claim.of({"steps": steps})))

    def test_a_further_word_changes_no_other_part(self) -> None:
        for form, text in ((internals._Announcement, "k undo once"), (internals._StartedChild, "t:a ship attached"),
                           (internals._CacheNote, "7 kept")):
            self.assertEqual(form.parse(text), form.parse(text + " more"))


if __name__ == "__main__":
    unittest.main()
