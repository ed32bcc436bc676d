"""Holds docs/reference/python-api.md against the sources."""

from __future__ import annotations

import unittest

import api_page


class ApiPage(unittest.TestCase):
    def test_the_page_has_the_signatures_and_docstrings_of_today(self) -> None:
        self.assertEqual(api_page.page().splitlines(), api_page.PAGE.read_text(encoding="utf-8").splitlines(),
                         "write the page again: python3 runtime/python/tests/api_page.py")


if __name__ == "__main__":
    unittest.main()
