"""The judge's worker for some URLs, or its kit if they are empty: guest.py URLS DIALECT. It talks in lines of JSON."""

import itertools
import json
import logging
import os
import sys
import threading
from concurrent.futures import Future

from interpreter import Tenants, kind, register

import mesh
from mesh.testing import WorkflowKit


class Guest:
    def __init__(self, is_kit):
        self.is_kit, self.deployed, self.lock = is_kit, {}, threading.RLock()

    def write(self, line):
        text = json.dumps(line, default=str) + "\n"
        with self.lock:
            sys.stdout.write(text)
            if not (self.is_kit and "note" in line):
                sys.stdout.flush()

    def read(self):
        return json.loads(sys.stdin.readline() or os._exit(0))

    def deploy(self, play, code):
        self.deployed[play] = code


class WorkerGuest(Guest):
    def __init__(self):
        super().__init__(False)
        self.answers, self.numbers, self.may_work = {}, itertools.count(), threading.Event()

    def order(self, request, is_interrupted):
        answer = self.answers[number := next(self.numbers)] = Future()
        answer.set_running_or_notify_cancel()
        self.write({**request, "order": number})
        return answer

    def answer(self, answer, number):
        self.answers.pop(number).set_result(answer)

    def work(self):
        self.may_work.set()

    def obey(self):
        while True:
            command, *arguments = self.read()
            getattr(self, command)(*arguments)

    def serve(self, urls, dialect):
        threading.Thread(target=self.obey, daemon=True).start()
        worker = mesh.Worker(mesh.Client(urls, interceptors=[Tenants()]), concurrency=64)
        register(worker, dialect, self)
        self.may_work.wait()
        worker.run()
        os._exit(0)


class KitGuest(Guest):
    def __init__(self, dialect):
        super().__init__(True)
        self.dialect = dialect

    def order(self, request, is_interrupted):
        self.interrupted, answer = is_interrupted, Future()
        self.write({**request, "order": 0})
        answer.set_result(self.obey())
        return answer

    def obey(self):
        """Carries out commands until an answer comes."""
        while True:
            command, *arguments = self.read()
            if command == "answer":
                return arguments[0]
            try:
                self.write({"result": (getattr(self, command, None) or getattr(self.client, command))(*arguments)})
            except Exception as error:
                self.write({"refusal": repr(error)})

    def reset(self, mode, keeps_runs):
        self.kit = WorkflowKit(interceptors=[Tenants()], replay_every_step=mode == "replays", checks=mode == "checks",
                               keep_runs=keeps_runs and mode != "replays")
        self.client = self.kit.client
        self.deployed.clear()
        register(self.kit.worker, self.dialect, self)

    def deploy(self, play, code):
        if ("promoted" in code) != ("promoted" in self.deployed.get(play, [])):
            worker = mesh.Worker(self.client)
            register(worker, self.dialect, self, "promoted" in code)
            self.kit.use(worker)
        super().deploy(play, code)

    def start(self, task):
        deadline = {"deadline": f"{task['deadline']}ms"} if "deadline" in task else {}
        self.client.start(kind(task["kind"]), task["frame"], id=task["id"], **fields_of(task), **deadline)

    def signal(self, task, name, value, id):
        self.client.signal(task, name, value or b"\xff", **({"id": id, "headers": {"by": id}} if id else {}))

    def signal_or_start(self, task, name, value):
        self.client.signal_or_start(task["id"], name, value, kind=kind(task["kind"]), payload=task["frame"], id=value,
                                    **fields_of(task))

    def ask(self, task, name, value):
        try:
            return self.client.ask(task, name, value, id=value)
        except mesh.Rejected:
            return "rejected"
        except mesh.NoReply:
            return "no reply"
        except mesh.MeshError as error:
            if error.code != "no-reply-yet":
                raise
            return "not yet"

    def cancel(self, task):
        self.client.cancel(task, if_open=True)

    def supply(self, task, call, result):
        outcome = {"result": result} if result else {"failure": "drawn absence"}
        self.client.repair(task, "supply", entry=call, **outcome)

    def terminate(self, task):
        return self.client.repair(task, "terminate")

    def views(self):
        return [{**self.client.get(it["id"]), "payload": None} for it in self.client.tasks()]

    def run_for(self, millis):
        began = self.kit.now()
        while True:
            try:
                return self.kit.run_for(max(0, millis / 1000 - (self.kit.now() - began).total_seconds()))
            except AssertionError as finding:
                if "' waits for a fix: " not in str(finding):
                    raise


def fields_of(task):
    return {"task_headers": task["headers"], **{it: task[it] for it in ("key", "again") if it in task}}


if __name__ == "__main__":
    if sys.argv[1]:
        WorkerGuest().serve(*sys.argv[1:])
    else:
        logging.disable()  # most programs fail on purpose
        KitGuest(sys.argv[2]).obey()
