"""Tests that notes on types travel in fields of their own, at the peer that MESH_URL names."""

import os
import unittest
import uuid
from decimal import Decimal
from typing import Any
from unittest import mock

import mesh


@unittest.skipUnless(os.environ.get("MESH_URL"), "needs MESH_URL")
class TypeFields(unittest.TestCase):
    def setUp(self) -> None:
        self.client = mesh.Client()
        self.addCleanup(self.client.close)

    def test_both_forms_store_the_same_bytes(self) -> None:
        kind, value = mesh.Kind(uuid.uuid4().hex, dict[str, Any], strict=True), {"price": Decimal("1.50")}
        signal, write, sent = mesh.Signal("go", dict[str, Any]), self.client._request_bytes, []
        self.addCleanup(self.client.cancel, kind.name)
        with mock.patch.object(self.client, "_request_bytes", lambda *it: sent.append(write(*it)) or sent[-1]):
            for _ in range(2):  # other bytes would be a conflict
                task = self.client.start(kind, value, id=kind.name)
            task.signal(signal, value, id="a")
        self.assertEqual([False, True, True], [b'Types": "py:' in it and rb"\t" not in it for it in sent])
        stored = self.client.request("GET", f"/v1/tasks/{task.id}")["payload"]
        self.client.request("POST", f"/v1/tasks/{task.id}/signals/go?id=a", stored.encode())
        self.assertEqual(stored, task.get()["payload"])

    def test_other_notes_and_plain_white_space_stay_as_they_are(self) -> None:
        for notes in ("ts0D", '{"javaKept":["größe"]}', None):
            body = {"kind": "echo", "payload": "7" if notes else "7\t\t \t   \t\n", "payloadTypes": notes}
            stored = self.client.request("POST", "/v1/tasks?wait=30s", body, timeout=40)["result"].encode()
            self.assertEqual(stored, self.client.run(mesh.Kind("echo", bytes, bytes), stored))
