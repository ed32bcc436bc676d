"""Joins the programs of bounds.py with a build's peer and libraries."""

import contextlib
import os
import shutil
import sys
from pathlib import Path

from bounds import BOUNDS, MODES
from builds import HERE, JARS, JAVAC, Command, Peer, compile_typescript, run
from suites import Job

PROGRAMS = HERE / "sizes"


def files_of_sizes(language: str, has_longest: bool) -> list[str]:
    return [f"{language}/sizes/{mode}/{it}" for mode in MODES for it in BOUNDS if has_longest or it != "longest"]


class Player:
    """One of the two builds, with its own peer."""

    def __init__(self, stack: contextlib.ExitStack, checkout: Path, folder: Path) -> None:
        folder.mkdir()
        self.checkout, self.folder = checkout, folder
        self.peer = Peer(stack, checkout, folder, MESH_JAVA_OPTS="-XX:TieredStopAtLevel=1")

    def job(self, file: str) -> Job:
        language, _, mode, _ = file.split("/")
        variables = [f"MESH_URL={self.peer.url}", f"PYTHONPATH={self.checkout / 'runtime/python'}{os.pathsep}{HERE}"]
        worker = self.compile_worker(language, mode)
        return Job([file], ["env", *variables, sys.executable, PROGRAMS / "caller.py", file, *worker], self.folder)

    def compile_worker(self, language: str, mode: str) -> Command:
        if language == "java":
            jars, main = f"{self.checkout / JARS}/*", f"{mode.title()}Interpreter"
            if not (self.folder / mode).exists():
                run([*JAVAC, "-cp", jars, "-sourcepath", PROGRAMS, "-d", mode, PROGRAMS / f"{main}.java"], self.folder)
            return ["java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}{os.pathsep}{mode}", main]
        if language == "typescript":
            if not (self.folder / "dist").exists():
                compile_typescript(self.checkout, self.folder)
                shutil.copy(PROGRAMS / "interpreter.mjs", self.folder)
            return ["node", "interpreter.mjs"]
        return [sys.executable, PROGRAMS / "interpreter.py"]
