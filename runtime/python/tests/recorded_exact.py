"""The recorded workflows of exact kinds with plain handlers. An undo emits what it has got, and its own key."""

from __future__ import annotations

import contextlib
from decimal import Decimal
from typing import Any, Callable, Iterator
from uuid import UUID

import mesh
from recorded_calls import Handlers, guests
from recorded_workflows import BRIEF, LONG, Address, Declined, Workflows


def exact(name: str, retries: int = 0) -> mesh.Kind[str, str]:
    return mesh.Kind(name, str, str, retries=retries, exact=True)


CHILD = exact("exact-child")
GO = mesh.Signal("go", str)
ADD = mesh.Signal("add", int)
PUT = mesh.Signal("put", int, reply=Address)


def ids_in(attempt: int) -> list[str | UUID]:
    return [*(f"{it}@größe" for it in guests(attempt > 1)), "long " * 20, UUID(int=10)]


def shaky(task: mesh.Task | mesh.AsyncTask) -> str:
    """Fails in its first try."""
    task.heartbeat()
    if task.try_number() == 1:
        raise Declined(1)
    return f"{task.idempotency_key()} {task.try_number()}"


def load_row() -> dict[str, Any]:
    return {"price": Decimal("10.50")}


@contextlib.contextmanager
def failure_in(seen: list[object]) -> Iterator[None]:
    try:
        yield
    except Declined as error:
        seen.append([error.args, error.details])
    except mesh.StepStopped:
        seen.append("stopped")
    except mesh.NotCompleted:
        seen.append("not completed")


class ExactKinds(Workflows):
    def handlers(self) -> Handlers:
        handlers = (self.child, self.ids, self.calls, self.saga, self.crashed, self.races, self.basket, self.tally,
                    self.drain, self.others)
        return [(exact("exact-flaky", 1), self.saga), *((exact(f"exact-{it.__name__}"), it) for it in handlers)]

    def keyed(self, task: mesh.Task, name: str) -> str:
        return self.work(name, f"{name} {task.idempotency_key()}")

    def undo(self, task: mesh.Task, name: str) -> Callable[[mesh.Undone[str]], None]:
        def work(was: mesh.Undone[str]) -> None:
            task.emit(str([self.keyed(task, f"undo-{name}"), was.key, was.has_result, was.result]))

        return lambda was: task.step(f"undo-{name}", work, was)

    def undoable(self, task: mesh.Task, name: str, **options: Any) -> str:
        return task.step(name, self.keyed, task, name, undo=self.undo(task, name), **options)

    def child(self, task: mesh.Task, word: str) -> str:
        if word == "decline":
            raise Declined(3)
        return task.signal(GO) if word == "wait" else word

    def ids(self, task: mesh.Task) -> str:
        seen: list[object] = [task.step("mail", self.keyed, task, "mail", id=it) for it in ids_in(task.attempt)]
        task.timer("grace", BRIEF, id="").get()
        ship = task.child("ship", CHILD, "seven", id=7)
        seen += [ship.get(), ship.id(), task.child("own", CHILD, "own", task_id=f"{task.id}-own").get()]
        vote = task.vote("vote", "Ship?", ["ada"], needed=1, within=BRIEF, id=7)
        return f"{seen} {vote.status} {task.signal(GO)}"

    def calls(self, task: mesh.Task) -> str:
        seen: list[object] = [task.is_replaying, task.now(), task.uuid(), task.random()]
        task.retire_version("old")
        seen.append(task.version("new"))
        seen += [task.step("find", Address, "Oslo", it, id=it, returns=Address, repeatable=True) for it in (1, 2, 3)]
        seen.append(task.step("row", load_row))
        seen.append(task.step("retried", shaky, task, retries=1, backoff=(BRIEF, BRIEF), heartbeat_timeout=LONG))
        with failure_in(seen):
            task.step("refused", shaky, task, retries=1, do_not_retry=[Declined])
        with failure_in(seen):
            task.child("declined", CHILD, "decline").get()
        task.signal(GO)
        task.untag("stage")
        return f"{seen} {task.is_replaying}"

    def saga(self, task: mesh.Task, plan: str) -> str:
        """Makes three calls with undos, and then ends as the payload says."""
        def recall(was: mesh.Undone[str]) -> None:
            self.undo(task, "ship")(was)
            if plan == "stuck":
                task.step("restock", shaky, task)
            elif plan == "cancel":
                task.signal("undo")

        self.undoable(task, "reserve", id=7)
        task.child("ship", CHILD, "parcel", undo=recall).get()
        task.set_key_state(self.undoable(task, "charge"))
        if plan in ("stuck", "throw"):
            raise Declined(2) if plan == "throw" else mesh.PermanentFailure("out of stock")
        if plan == "fail":
            task.step("pack", shaky, task, undo=self.undo(task, "pack"))
        elif plan == "unwind":
            task.unwind()
        elif plan == "shield":
            with task.uncancellable():
                task.signal(GO)
                self.undoable(task, "seal")
        try:
            return task.signal(GO)
        except mesh.Cancelled:
            with task.uncancellable():
                task.step("warn", self.keyed, task, "warn")
            return self.undoable(task, "forbidden")

    def crashed(self, task: mesh.Task, plan: str) -> str:
        task.step("pay", self.keyed, task, "crash" if task.attempt == 1 else "pay",
                  at_most_once=plan == "once", undo=self.undo(task, "pay"))
        raise mesh.PermanentFailure("out of stock")

    def races(self, task: mesh.Task) -> str:
        """Returns with one loser that has completed, and one that is still open."""
        seen: list[object] = []
        needless = task.start("needless", self.keyed, task, "needless", undo=self.undo(task, "needless"))
        needless.cancel()
        with failure_in(seen):
            needless.get()
        offers = [task.child("offer", CHILD, "wait", id=it, undo=self.undo(task, "offer")) for it in range(4)]
        task.signal(GO)
        offers[1].signal(GO, "from the parent")
        best = task.first("best", offers)
        seen.append(best.get())
        offers[0].cancel()
        with failure_in(seen):
            offers[0].get()
        soon = task.timer("soon", BRIEF)
        seen.append(task.first("best", [task.next_signal(ADD), soon]) is soon)
        return f"{seen} {task.signal(GO)}"

    def basket(self, task: mesh.Task) -> str:
        def put(request: mesh.Request) -> None:
            if request.value < 0:
                request.reject("negative")
            else:
                seen.append(self.undoable(task, "put", id=request.value))
                task.sleep(BRIEF)
                request.reply(Address(request.headers["user"], request.value))

        seen: list[object] = []
        with task.listen(ADD, lambda it: seen.append([it, dict(task.headers_of(ADD))])):
            task.listen_for_requests(PUT, put)
            is_full = task.until(lambda: bool(seen), timeout=BRIEF)
            task.signal(GO)
            task.until(lambda: len(seen) == 3)
        return f"{is_full} {seen} {task.signal(ADD)}"

    def tally(self, task: mesh.Task, before: str) -> str:
        request = task.request(PUT)
        request.reply(Address(self.undoable(task, "count"), request.value))
        seen = f"{before}{task.signal(ADD, LONG)}"
        return seen if before else task.continue_as_new(seen)

    def drain(self, task: mesh.Task, life: str) -> str:
        if not life:
            task.continue_as_new(task.signal(GO))
        seen = []
        with contextlib.suppress(TimeoutError):
            while True:
                seen.append(task.signal(ADD, 0))
        return f"{seen} {task.signal('end')}"

    def others(self, task: mesh.Task, other: str) -> str:
        task.signal_or_start("start", other, ADD, 1, kind="unhandled")
        seen = [[task.signal_task("tell", it, ADD, 2, id=it), task.cancel_task("stop", it, id=it)]
                for it in (other, "missing")]
        return f"{seen} {task.signal(GO)}"
