"""Two agents share a task over MCP, without an SDK. Usage: python3 agents.py [URL of a peer]"""
import itertools
import json
import sys
import urllib.request

PEER = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:7070"
REVISION = "2025-06-18"
HEADERS = {
    "Content-Type": "application/json",
    "Accept": "application/json, text/event-stream",
    "MCP-Protocol-Version": REVISION,
}


class Agent:
    def __init__(self, name):
        self.name = name
        self.ids = itertools.count(1)
        self.request("initialize", protocolVersion=REVISION, capabilities={}, clientInfo={"name": name, "version": "1"})
        self.send(method="notifications/initialized")

    def send(self, **message):
        body = json.dumps({"jsonrpc": "2.0", **message}).encode()
        with urllib.request.urlopen(urllib.request.Request(f"{PEER}/mcp?agent={self.name}", body, HEADERS)) as answer:
            return answer.read()

    def request(self, method, **params):
        return json.loads(self.send(id=next(self.ids), method=method, params=params))["result"]

    def call(self, tool, **arguments):
        result = self.request("tools/call", name=tool, arguments=arguments)
        if result.get("isError"):
            sys.exit(result["content"][0]["text"])
        return result["structuredContent"]


ann, bob = Agent("ann"), Agent("bob")
task = ann.call("task_submit", payload="Name a prime")["id"]

claim = bob.call("task_claim", id=task)
print("bob works on:", claim["task"]["payload"])
print("ann can claim it, too:", ann.call("task_claim", id=task)["claimed"])
bob.call("task_complete", id=task, token=claim["task"]["token"], result="7")

print("ann gets the result:", ann.call("task_status", id=task)["result"])
