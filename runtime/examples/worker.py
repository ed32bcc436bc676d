"""Runs tasks of the kind "reverse": python3 worker.py http://127.0.0.1:7070"""
import json
import sys
import time
import urllib.request


def post(path, body):
    request = urllib.request.Request(sys.argv[1] + path, json.dumps(body).encode())
    with urllib.request.urlopen(request, timeout=60) as answer:
        return json.load(answer)


def run(task):
    try:
        return {"result": task["payload"][::-1]}
    except Exception as failure:
        return {"error": repr(failure)}


results = []
while True:
    try:
        tasks = post("/v1/work", {"worker": "python", "kinds": ["reverse"], "wait": "20s", "results": results})
        results = [{"id": task["id"], "token": task["token"], **run(task)} for task in tasks]
    except OSError as failure:  # the peer does not answer, or the lease has ended
        print(failure, file=sys.stderr)
        results = []
        time.sleep(1)
