"""Writes the results, effects, streams and exceptions of the release's drawn workflows to the file in RESULTS."""

import importlib
import pprint
from typing import Any

from run_tests import write

import mesh
from mesh.testing import WorkflowKit

drawn = importlib.import_module("test_kit_at_peer")


def play_exactly(seed: int, replay_every_step: bool) -> Any:
    """Puts a listener and undos in front of each program, so that its cancels and failures have work to undo."""
    kit, interpreter = WorkflowKit(replay_every_step=replay_every_step), drawn.Interpreter()

    def handle(task: mesh.Task) -> Any:
        def book(item: str) -> None:
            booked.append(task.step(f"book-{item}", interpreter.work, task, f"book-{item}",
                                    undo=lambda was: task.step(f"free-{item}", interpreter.work, task, f"free-{item}")))

        booked: list[int] = []
        book("room")
        task.listen("extra", book)
        task.signal_task("order", task.id, "extra", "car")
        task.until(lambda: len(booked) == 2)
        try:
            return [booked, interpreter.handle(task)]
        except (OSError, mesh.PermanentFailure) as error:
            if task.payload["path"]:  # a parent gets the class of its child, and the programs catch only this one
                raise LookupError(repr(error)) from error
            raise

    def vote(task_id: str, votes: dict[str, bool]) -> None:
        kit.run_for(60)
        for voter, approves in votes.items():
            kit.vote(task_id, voter, approves)

    kit.worker.handle(mesh.Kind("drawn", exact=True))(handle)
    return drawn.play(seed, "drawn", kit.client, interpreter, vote), interpreter.effects


for seed in range(100):
    write(f"traces > seed {seed}", "passed", pprint.pformat(drawn.play_in_kit(seed, "drawn", seed % 3 == 0)))
    write(f"traces > exact > seed {seed}", "passed", pprint.pformat(play_exactly(seed, seed % 3 == 0)))
