"""A server on loopback that speaks OpenAI's Responses and Chat Completions APIs from a script. It knows no mesh."""

from __future__ import annotations

import dataclasses
import http.server
import json
import threading
import time
from typing import Any, Callable, Iterator


@dataclasses.dataclass
class Answer:
    text: str = ""
    calls: list[tuple[str, str, Any]] = dataclasses.field(default_factory=list)  # each has an id, a tool and arguments
    status: int = 200
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    cut: Callable[[Route], object] | None = None  # takes the place of the second half; the connection then closes
    salt: str = ""  # for the ids


class Provider(http.server.ThreadingHTTPServer):
    """Gives the script the first part of each request's path, and its body."""

    frames_streams = False  # whether a cut stream is an error of HTTP, as it is with chunks or HTTP/2

    def __init__(self, script: Callable[[str, Any], Answer]) -> None:
        super().__init__(("127.0.0.1", 0), Route)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.script = script
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignores the clients that the tests kill."""


class Route(http.server.BaseHTTPRequestHandler):
    """Ends a stream by closing its connection, so that a cut one has no error of HTTP."""

    server: Provider

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        answer, is_chat = self.server.script(self.path.split("/")[1], request), "messages" in request
        headers = {"Content-Type": "application/json", "x-request-id": f"req{answer.salt}", **answer.headers}
        if answer.status != 200:
            error = {"message": f"refused for {self.headers['Authorization']}", "code": f"code_{answer.status}"}
            parts = [json.dumps({"error": error})]
        elif request.get("stream"):
            headers["Content-Type"] = "text/event-stream"
            events = chat_chunks(answer) if is_chat else response_events(answer, request)
            parts = [f"data: {json.dumps(it)}\n\n" for it in events]
            if self.server.frames_streams:
                headers["Content-Length"] = str(sum(map(len, parts)))
        else:
            body = json.dumps(completion(answer) if is_chat else response(answer, request))
            parts, headers["Content-Length"] = [body[:9], body[9:]], str(len(body))
        self.send_response(answer.status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write("".join(parts[:(len(parts) + 1) // 2] if answer.cut else parts).encode())
        if answer.cut:
            answer.cut(self)

    def log_message(self, format: str, *args: Any) -> None:
        pass


def words_of(text: str) -> list[str]:
    return [text[at:at + 4] for at in range(0, len(text), 4)]


def response(answer: Answer, request: Any) -> Any:
    """Repeats the instructions and the tools of the request, as OpenAI does."""
    output: list[Any] = []
    if answer.salt.endswith("7"):
        output.append({"type": "reasoning", "id": f"rs{answer.salt}", "encrypted_content": "gAAA==",
                       "summary": [{"type": "summary_text", "text": "thinking"}], "vendor": {"b": 1.0, "a": None}})
    if answer.text:
        output.append({"type": "message", "id": f"msg{answer.salt}", "role": "assistant", "status": "completed",
                       "content": [{"type": "output_text", "text": answer.text, "annotations": []}]})
    output += [{"type": "function_call", "call_id": call, "name": tool, "arguments": json.dumps(arguments)}
               for call, tool, arguments in answer.calls]
    return {"id": f"resp{answer.salt}", "object": "response", "created_at": time.time(), "model": "scripted",
            "status": "completed", "output": output, "instructions": request.get("instructions"),
            "tools": request.get("tools", []), "tool_choice": "auto", "parallel_tool_calls": True,
            "usage": {"input_tokens": 5, "output_tokens": 2, "total_tokens": 7,
                      "input_tokens_details": {"cached_tokens": 1}, "output_tokens_details": {"reasoning_tokens": 0}}}


def response_events(answer: Answer, request: Any) -> Iterator[Any]:
    whole = response(answer, request)
    yield {"type": "response.created", "response": {**whole, "output": [], "status": "in_progress"}}
    yield from ({"type": "response.output_text.delta", "delta": it} for it in words_of(answer.text))
    yield from ({"type": "response.output_item.done", "item": it} for it in whole["output"])
    yield {"type": "response.completed", "response": whole}


def chat_calls(answer: Answer) -> list[Any]:
    return [{"index": at, "id": call, "type": "function", "function": {"name": tool, "arguments": json.dumps(values)}}
            for at, (call, tool, values) in enumerate(answer.calls)]


def completion(answer: Answer) -> Any:
    message = {"role": "assistant", "content": answer.text or None, "tool_calls": chat_calls(answer) or None}
    return {"id": f"chat{answer.salt}", "object": "chat.completion", "created": int(time.time()), "model": "scripted",
            "choices": [{"index": 0, "message": message, "finish_reason": "stop"}],
            "usage": {"prompt_tokens": 5, "completion_tokens": 2, "total_tokens": 7}}


def chat_chunks(answer: Answer) -> Iterator[Any]:
    head = {**completion(answer), "object": "chat.completion.chunk"}
    deltas: list[Any] = [{"content": it} for it in words_of(answer.text)]
    for delta in deltas + [{"tool_calls": [it]} for it in chat_calls(answer)]:
        yield {**head, "choices": [{"index": 0, "delta": delta}]}
    yield {**head, "choices": [{"index": 0, "delta": {}, "finish_reason": "stop"}]}
