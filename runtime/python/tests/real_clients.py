"""Calls real clients against a local server, bare and as steps, and replays those steps in a new process.

The clients are imported inside the steps, so the new process has none. Those that are not installed are left out.
MESH_TEST_POSTGRES may name a database, like postgresql://postgres@127.0.0.1:5432/postgres.
"""

from __future__ import annotations

import asyncio
import contextlib
import datetime
import http.server
import importlib.util
import json
import logging
import os
import re
import sys
import threading
from importlib import import_module as load
from typing import Any, Callable, NamedTuple, get_type_hints

import mesh
from mesh.testing import WorkflowKit

POSTGRES = os.environ.get("MESH_TEST_POSTGRES", "")
SECRET = {"Authorization": "hush-hush"}
CHOICE = {"index": 0, "finish_reason": "stop", "message": {"role": "assistant", "content": "hello"}}
CHAT = {"id": "c", "object": "chat.completion", "created": 1, "model": "m", "choices": [CHOICE]}
PARSED = {**CHAT, "choices": [{**CHOICE, "message": {"role": "assistant", "content": '{"day": "2027-01-02"}'}}]}
TEXT = {"type": "text", "text": "hello"}
MESSAGE = {"id": "m", "type": "message", "role": "assistant", "model": "m", "content": [TEXT],
           "stop_reason": "end_turn", "usage": {"input_tokens": 1, "output_tokens": 2}}
OUTPUT = {"type": "message", "id": "m", "role": "assistant", "status": "completed",
          "content": [{"type": "output_text", "text": "hello", "annotations": []}]}
TOOL = {"id": "t", "type": "function", "function": {"name": "f", "arguments": "{}"}, "index": 0}
ANSWERS: dict[str, Any] = {
    "chat": CHAT,
    "chat-new-field": {**CHAT, "region": {"a": [1]}, "choices": [{**CHOICE, "score": 0.5}]},
    "chat-new-value": {**CHAT, "service_tier": "new", "choices": [{**CHOICE, "finish_reason": "eos"}]},
    "chat-missing-field": {"choices": [{"message": {"content": "hello"}}], "usage": {"total_tokens": 3}},
    "chat-other-type": {**CHAT, "created": "1"},
    "chat-tools": {**CHAT, "choices": [{**CHOICE, "message": {"tool_calls": [TOOL, {"type": "new", "a": 1}]}}]},
    "parsed": PARSED,
    "parsed-new-value": {**PARSED, "service_tier": "new"},
    "parsed-by-its-annotation": PARSED,
    "response": {"id": "r", "created_at": 1, "output": [{"type": "new"}, OUTPUT], "billing": {}},
    "embedding": {"data": [{"embedding": [0, 0.25], "index": 0, "object": "embedding"}], "model": "m"},
    "message": {**MESSAGE, "content": [TEXT, {"type": "tool_use", "id": "t", "name": "f", "input": {"a": [1.5]}}]},
    "message-new-field": {**MESSAGE, "region": "north", "content": [{**TEXT, "score": 1}]},
    "message-new-value": {**MESSAGE, "stop_reason": "new", "content": [{"type": "new", "a": 1}, TEXT]},
}

if importlib.util.find_spec("openai"):
    Plan = load("pydantic").create_model("Plan", day=(datetime.date, ...), __module__=__name__)


class Server(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if (name := self.path.split("/")[1]) == "silent":
            self.rfile.read()
        elif name != "hang-up":
            body = b"<html>" if name == "html" else json.dumps(ANSWERS.get(name, {"error": {"code": "busy"}})).encode()
            self.send_response_only(429 if name == "busy" else 200)
            for header in {"Content-Type": "application/json", "Content-Length": str(len(body) + (name == "cut")),
                           "Retry-After": "3", "Set-Cookie": "a=hush-hush"}.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(body)

    do_POST = do_GET


def url(name: str) -> str:
    return f"http://127.0.0.1:{os.environ['CLOSED_PORT' if name == 'refused' else 'OPEN_PORT']}/{name}"


def patience(name: str) -> float:
    return 0.2 if name == "silent" else 60


def get(library: str, name: str) -> Any:
    response = load(library).get(url(name), headers=SECRET, timeout=patience(name))
    response.raise_for_status()
    return response.json()


def get_with_urllib(library: str, name: str) -> Any:
    with load(library).urlopen(load(library).Request(url(name), headers=SECRET), timeout=patience(name)) as response:
        return json.load(response)


async def get_with_async_httpx(library: str, name: str) -> Any:
    async with load(library).AsyncClient(headers=SECRET, timeout=patience(name)) as client:
        return (await client.get(url(name))).raise_for_status().json()


async def get_with_aiohttp(library: str, name: str) -> Any:
    timeout = load(library).ClientTimeout(sock_read=patience(name))
    async with load(library).request("GET", url(name), headers=SECRET, timeout=timeout, raise_for_status=True) as it:
        return await it.json()


def ask(library: str, name: str) -> Any:
    with load(library).Client(base_url=url(name), api_key="hush-hush", max_retries=0, timeout=patience(name)) as it:
        if library == "anthropic":
            return it.messages.create(model="m", messages=[], max_tokens=1)
        if name in ("response", "embedding"):
            return getattr(it, name + "s").create(model="m", input="hi")
        if name.startswith("parsed"):
            return it.chat.completions.parse(model="m", messages=[], response_format=Plan)
        return it.chat.completions.create(model="m", messages=[])


def statements(name: str, is_postgres: bool) -> list[str]:
    more = ", 1.50 p, timestamptz '2027-01-02 03:04Z' t, interval '1 day' i, md5('')::uuid u, array[1] a" * is_postgres
    last = {"row": f"select id, null n{more} from t", "duplicate": "insert into t values (1)", "typo": "selec"}[name]
    return ["create temporary table t (id int primary key)", "insert into t values (1)", last]


def query(library: str, name: str) -> Any:
    with contextlib.closing(load(library).connect(":memory:" if library == "sqlite3" else POSTGRES)) as connection:
        cursor = connection.cursor()
        for it in statements(name, library != "sqlite3"):
            cursor.execute(it)
        return cursor.fetchall()


def query_with_sqlalchemy(driver: str, name: str) -> Any:
    address = "sqlite://" if driver == "sqlalchemy" else POSTGRES.replace(":", f"+{driver}:", 1)
    with load("sqlalchemy").create_engine(address).connect() as connection:
        *_, rows = map(connection.exec_driver_sql, statements(name, driver != "sqlalchemy"))
        return [dict(it) for it in rows.mappings()]


async def query_with_asyncpg(library: str, name: str) -> Any:
    connection = await load(library).connect(POSTGRES)
    try:
        return [list(map(dict, await connection.fetch(it))) for it in statements(name, True)]
    finally:
        await connection.close()


class Call(NamedTuple):
    work: Callable[[str, str], Any]
    library: str
    name: str


FAULTS = ("busy", "hang-up", "refused", "silent", "cut", "html")
HTTP, SQL = ("chat", *FAULTS), ("row", "duplicate", "typo")
CALLS = {f"{work.__name__}-{library}-{name}": Call(work, library, name) for work, libraries, names in (
    (get, "requests httpx", HTTP), (get_with_urllib, "urllib.request", HTTP),
    (get_with_async_httpx, "httpx", HTTP), (get_with_aiohttp, "aiohttp", HTTP),
    (ask, "openai", (*FAULTS, *(it for it in ANSWERS if "message" not in it))),
    (ask, "anthropic", (*FAULTS, *(it for it in ANSWERS if "message" in it))),
    (query, "sqlite3" + (POSTGRES and " psycopg psycopg2"), SQL), (query_with_asyncpg, POSTGRES and "asyncpg", SQL),
    (query_with_sqlalchemy, "sqlalchemy" + (POSTGRES and " psycopg psycopg2"), SQL),
) for library in libraries.split() if importlib.util.find_spec(library) for name in names}
MODELS = {"chat": ("openai.types.chat", "ChatCompletion"), "response": ("openai.types.responses", "Response"),
          "embedding": ("openai.types", "CreateEmbeddingResponse"), "message": ("anthropic.types", "Message")}

# What handlers read of an answer or an error.
READINGS = """type(it) str(it) type(it.__cause__) type(it.__context__) it.errno it.code it.status it.status_code it.body
    it.headers['retry-after'] it.response.status_code it.response.headers['retry-after'] it.response.json() it.read()
    it.request.method it.request.url it.request_info.url.path it.request_info.method it.host it.os_error.errno
    it.sqlite_errorname it.sqlstate it.pgcode it.constraint_name it.diag.constraint_name it.statement type(it.orig)
    it.orig.sqlstate it.orig.pgcode it.orig.diag.constraint_name it.to_dict(warnings=False) it.output_text
    it.choices[0].message.parsed.day.year""".split()


def readings_of(it: Any) -> dict[str, str]:
    found = {}
    for reading in READINGS:
        with contextlib.suppress(Exception):
            found[reading] = re.sub(r"(Parsed\w+)\[.*?]", r"\1", str(eval(reading, {"it": it})))  # no type arguments
    return found


def type_of(call: Call) -> Any:
    if call.name == "parsed-by-its-annotation":
        return get_type_hints(load("openai.resources.chat").Completions.parse)["return"]
    if call.name.startswith("parsed"):
        return load("openai.types.chat").ParsedChatCompletion[Plan]
    if call.work is ask and (model := MODELS.get(call.name.partition("-")[0])):
        return getattr(load(model[0]), model[1])
    return list if call.name in SQL else Any


CALL, worker = mesh.Kind("real-client", str, dict, exact=True, retries=0), mesh.Worker()
originals: dict[str, Any] = {}


def call_and_keep(key: str) -> Any:
    work, library, name = CALLS[key]
    try:
        answer = work(library, name)
        originals[key] = asyncio.run(answer) if asyncio.iscoroutine(answer) else answer
    except Exception as error:
        originals[key] = error
        raise
    return originals[key]


@worker.handle(CALL)
def handle(task: mesh.Task, key: str) -> dict[str, str]:
    try:
        return readings_of(task.step("call", call_and_keep, key, retries=0, returns=type_of(CALLS[key])))
    except Exception as error:
        return readings_of(error)


def faults_of(kit: WorkflowKit, key: str) -> list[str]:
    try:
        seen, bare = kit.client.run(CALL, key, id=key), readings_of(originals[key])
    except (mesh.NotCompleted, AssertionError) as error:
        return [str(error)]
    if "psycopg2" in key:  # only its code in C can fill `diag`
        bare = {reading: it for reading, it in bare.items() if ".diag." not in reading}
    leaks = [f"{key}: {name} has a secret" for name, it in kit._ledger.find(key).history.items() if b"hush-hush" in it]
    return leaks + [f"{key}: {it} is {seen.get(it)}, not {bare[it]}" for it in bare if seen.get(it) != bare[it]]


def main() -> None:
    logging.disable()
    server, closed = (http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server, it) for it in (True, False))
    closed.server_bind()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    os.environ.update(OPEN_PORT=str(server.server_port), CLOSED_PORT=str(closed.server_port), no_proxy="*")
    kit = WorkflowKit()
    kit.use(worker)
    faults = [it for key in CALLS for it in faults_of(kit, key)]
    print(*faults, sep="\n")
    print(kit.replay_in_new_process("real_clients:worker"), "of", len(CALLS), "calls replay")
    sys.exit(bool(faults))


if __name__ == "__main__":
    main()
