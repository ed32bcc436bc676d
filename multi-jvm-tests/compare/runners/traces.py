"""Writes the results, effects, streams and exceptions of the release's drawn workflows to the file in RESULTS."""

import importlib
import pprint

from run_tests import write

play_in_kit = importlib.import_module("test_kit_at_peer").play_in_kit
for seed in range(100):
    write(f"traces > seed {seed}", "passed", pprint.pformat(play_in_kit(seed, "drawn", seed % 3 == 0)))
