"""Runs each Python block of the manual, and the program in help(mesh). MESH_URL must name a mesh without tasks.

A block is a whole program. If a line begins with `print(`, its trailing comment is a line of the output, and these
lines come in the order of their comments. A comment may begin with "at last: ", and ", then " separates two lines.
"""

from __future__ import annotations

import os
import re
import socket
import subprocess
import sys
import tempfile
import textwrap
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import internals
import mesh
from timing import PATIENCE, until

RUNTIME = Path(__file__).parents[2]
ENVIRONMENT = {**os.environ, "PYTHONPATH": internals.FOLDER, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}

# The blocks that do not run here, each by its page and a piece of its code, with the reason.
LEFT_OUT = {
    ("docs/start/tutorial-python.md", ""): "TutorialsIT runs the project that this page quotes",
    ("docs/agents/openai-agents.md", "from agents import"): "openai_agents_cases.py runs it with a scripted model",
}


class Block(NamedTuple):
    page: str
    line: int
    code: str
    text_after: str = ""  # up to the next heading

    def has(self, page: str, piece: str) -> bool:
        return self.page == page and piece in self.code


def all_blocks() -> list[Block]:
    program = re.search(r"(?m)^    import .*\n(    .*\n|\n)+", mesh.__doc__ or "")
    assert program, "help(mesh) shows no program"
    blocks = [Block("python/mesh/__init__.py", 1, textwrap.dedent(program[0]))]
    for path in [RUNTIME / "python/README.md", *sorted(RUNTIME.glob("docs/**/*.md"))]:
        page, text = path.relative_to(RUNTIME).as_posix(), path.read_text(encoding="utf-8")
        for it in re.finditer(r"(?ms)^ *```(?:python|py)\n(.*?)^ *```", text):
            line = text.count("\n", 0, it.start()) + 1
            blocks.append(Block(page, line, textwrap.dedent(it[1]), text[it.end():].partition("\n#")[0]))
    return blocks


def promised_lines(code: str) -> list[str]:
    comments = re.findall(r"(?m)^ *print\(.*\) +# (?:at last: )?(.*)$", code)
    return [line for it in comments for line in it.split(", then ")]


def check(block: Block) -> None:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "shop.py").write_text(block.code, encoding="utf-8")
        if "FastAPI(" in block.code:
            check_web_application(block, folder)
        elif "def test_" in block.code:  # its fixture runs a test both ways
            printed = output_of(folder, "-m", "pytest", "-p", "mesh.testing.pytest_plugin", "shop.py")
            assert f"{2 * block.code.count('def test_')} passed" in printed, printed
        else:
            printed = output_of(folder, "shop.py")
            rest = iter(printed.splitlines())
            for line in promised_lines(block.code):
                assert line in rest, f"a comment promises the line {line!r}, but the output is:\n{printed}"


def output_of(folder: str, *arguments: str) -> str:
    done = subprocess.run([sys.executable, *arguments], cwd=folder, env=ENVIRONMENT, capture_output=True, text=True,
                          timeout=PATIENCE)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def check_web_application(block: Block, folder: str) -> None:
    """Serves the block, and repeats each curl command below it until that prints its comment."""
    commands = re.findall(r"(?m)^    (curl .*?) +# (.*)$", block.text_after)
    assert commands, "the page shows no curl command for the application"
    with socket.create_server(("127.0.0.1", 0)) as listener, tempfile.TemporaryFile("w+") as log:
        address, descriptor = f"127.0.0.1:{listener.getsockname()[1]}", listener.fileno()
        server = subprocess.Popen([sys.executable, "-m", "uvicorn", "shop:app", "--fd", str(descriptor)], cwd=folder,
                                  env=ENVIRONMENT, pass_fds=[descriptor], stdout=log, stderr=log)
        listener.close()
        try:
            for command, answer in commands:
                await_answer(command.replace("localhost:8000", address), answer)
            server.terminate()
            server.wait(PATIENCE)
        finally:
            server.kill()
            server.wait()
            log.seek(0)
            printed = log.read()
            assert "Application startup complete" in printed and "Traceback" not in printed, printed
    assert "Application shutdown complete" in printed, printed


def await_answer(command: str, expected: str) -> None:
    answers: list[str] = []

    def is_answered() -> bool:
        answers.append(subprocess.run(command, shell=True, capture_output=True, text=True, timeout=PATIENCE,
                                      env={**os.environ, "no_proxy": "*"}).stdout)
        return answers[-1] == expected

    try:
        until(is_answered)
    except AssertionError:
        raise AssertionError(f"{command} prints {answers[-1]!r}, and not {expected!r}") from None


class Manual(unittest.TestCase):
    def test_each_block_that_is_left_out_exists(self) -> None:
        blocks = all_blocks()
        self.assertEqual([], [it for it in LEFT_OUT if not any(block.has(*it) for block in blocks)])

    @unittest.skipUnless(os.environ.get("MESH_URL"), "needs MESH_URL")
    def test_each_block_prints_what_its_comments_say(self) -> None:
        blocks = [block for block in all_blocks() if not any(block.has(*it) for it in LEFT_OUT)]
        # The blocks at the peer may share kinds, so they run one after the other.
        with ThreadPoolExecutor(1) as at_peer, ThreadPoolExecutor(2) as in_kit:
            runs = [(in_kit if "WorkflowKit" in it.code else at_peer).submit(check, it) for it in blocks]
        for block, run in zip(blocks, runs, strict=True):
            with self.subTest(f"{block.page}:{block.line}"):
                run.result()


if __name__ == "__main__":
    unittest.main()
