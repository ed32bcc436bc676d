#!/usr/bin/env python3
"""Runs the last release's tests and drawn programs on this build. Fails unless differences.txt lists what differs."""

import contextlib
import difflib
import json
import re
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from builds import HERE, LANGUAGES, Peer, build_release, option_parser, run, running, work_folder
from players import Player, files_of_sizes
from suites import PATCH, SUITES, Job, Suite, copy_release

DIFFERENCES = HERE / "differences.txt"
JOB_SECONDS = 1200
PARALLEL_JOBS = 3  # many tests wait more than they compute


@dataclass(frozen=True)
class Result:
    """A test's outcome, under the name 'LANGUAGE/FILE > TEST > CASE'. No entry can allow the status 'broken'."""

    name: str
    status: Literal["passed", "failed", "skipped", "broken"]
    detail: str

    def is_under(self, name: str) -> bool:
        return f"{self.name} > ".startswith(f"{name} > ")


class Jobs:
    """Runs jobs beside each other, until the stack is closed."""

    def __init__(self, stack: contextlib.ExitStack, work: Path) -> None:
        self.work = work
        self.pool = ThreadPoolExecutor(PARALLEL_JOBS)
        self.stopped = threading.Event()
        stack.callback(self.pool.shutdown, cancel_futures=True)
        stack.callback(self.stopped.set)

    def run(self, job: Job, side: str = "build", **variables: str) -> list[Result]:
        stem = f"{self.work}/{side}-{job.files[0].replace('/', '-')}"
        log, lines, began = Path(stem + ".log"), Path(stem + ".jsonl"), time.monotonic()
        lines.touch()
        with running(job.command, job.folder, log, RESULTS=str(lines), **variables) as process:
            while process.poll() is None and time.monotonic() < began + JOB_SECONDS and not self.stopped.wait(0.1):
                pass
        results = [Result(**json.loads(it)) for it in lines.read_bytes().splitlines()]
        print(f"  {log.stem}: {count(results)} in {time.monotonic() - began:.0f} s", flush=True)
        if process.returncode:
            return [*results, Result(job.files[0], "broken", f"ended with status {process.returncode}; see {log}")]
        return results + [Result(file, "broken", f"ran nothing; see {log}")
                          for file in job.files if not any(it.is_under(file) for it in results)]

    def compare_traces(self, release: Job, build: Job) -> list[Result]:
        sides = self.run(release, "release"), self.run(build)
        old, new = ({it.name: it.detail.splitlines() for it in side} for side in sides)
        results = [it for side in sides for it in side if it.status == "broken"]
        for name in () if results else old | new:
            lines = list(difflib.unified_diff(old.get(name, []), new.get(name, []), "release", "build", n=1,
                                              lineterm=""))
            results.append(Result(name, "failed" if lines else "passed", "\n".join(lines)))
        return results


def count(results: list[Result]) -> str:
    return ", ".join(f"{n} {status}" for status, n in Counter(it.status for it in results).items()) or "nothing"


def read_entries() -> list[str]:
    entries = []
    for number, line in enumerate(DIFFERENCES.read_text("utf-8").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            if not (entry := re.fullmatch(rf"((?:{'|'.join(LANGUAGES)})/\S+ > [^\t]+)\t+\S.*", line)):
                sys.exit(f"{DIFFERENCES}:{number} is '{line}'; write 'LANGUAGE/FILE > TEST', a tab, and the reason")
            entries.append(entry[1])
    return entries


def compare(suites: dict[str, Suite], sizes: list[str], only: re.Pattern[str], release: Path, build: Path,
            work: Path) -> list[Result]:
    with contextlib.ExitStack() as stack:
        jobs, futures, peer = Jobs(stack, work), [], None
        for language, suite in suites.items():
            files, has_traces = list(filter(only.search, suite.files)), only.search(f"{language}/traces")
            variables = {}
            if files and language != "java":  # Java's tests start their own peers
                peer = peer or Peer(stack, build, work)
                variables = {"MESH_URL": peer.url}
            for job in suite.prepare(files) if files or has_traces else ():
                futures.append(jobs.pool.submit(jobs.run, job, **variables))
            if has_traces:
                original = SUITES[language](copy_release(release, work / f"release-{language}"), release)
                original.prepare([])
                futures.append(jobs.pool.submit(jobs.compare_traces, original.tracer(), suite.tracer()))
        if sizes := list(filter(only.search, sizes)):
            old, new = Player(stack, release, work / "release-sizes"), Player(stack, build, work / "build-sizes")
            futures += [jobs.pool.submit(jobs.compare_traces, old.job(it), new.job(it)) for it in sizes]
        return [it for future in futures for it in future.result()]


def report(results: list[Result], entries: list[str]) -> bool:
    """Prints the findings, and returns whether the build behaves as the release and the entries say."""
    failed = [it for it in results if it.status == "failed"]
    unlisted = [it for it in failed if not any(map(it.is_under, entries))]
    stale = [entry for entry in entries if not any(it.is_under(entry) for it in failed)]
    broken = [f"{it.name}: {it.detail}" for it in results if it.status == "broken"]
    if all(it.status == "skipped" for it in results):
        broken.append("No test has run; --list shows the names that --only can match.")
    for it in unlisted:
        print(f"\n{it.name}", *(line[:400] for line in it.detail.splitlines()[:24]), sep="\n    ")
    sections = {
        "Skipped, and so not compared": [f"{it.name}: {it.detail}" for it in results if it.status == "skipped"],
        "Broken": broken,
        f"Stale entries; delete them from {DIFFERENCES.name}": stale,
        f"Unlisted differences; mend each, or add it to {DIFFERENCES.name} with the wrong result that it corrects":
            [f"{it.name}\t" for it in unlisted],
    }
    for title, lines in sections.items():
        if lines:
            print(f"\n{title}:", *lines, sep="\n")
    print(f"\nIn all: {count(results)}. Differences: {len(failed) - len(unlisted)} allowed, {len(unlisted)} unlisted.")
    return not (unlisted or stale or broken)


def main() -> None:
    parser = option_parser(__doc__)
    parser.add_argument("--only", default="", metavar="REGEX", help="runs only the files whose LANGUAGE/FILE matches")
    parser.add_argument("--list", action="store_true", help="prints the files, and the tests that are left out")
    parser.add_argument("--longest", action="store_true", help="also fills histories to their limits")
    options = parser.parse_args()
    try:
        only = re.compile(options.only)
    except re.error as error:
        parser.error(f"--only '{options.only}' is no regular expression: {error}")
    languages = options.language or LANGUAGES
    entries = [it for it in read_entries() if it.partition("/")[0] in languages and only.search(it.partition(" ")[0])]
    sizes = [it for language in dict.fromkeys(languages) for it in files_of_sizes(language, options.longest)]
    release = options.release or build_release()
    is_control = options.build == release  # the release against itself needs no patch and no entries
    with work_folder() as work:
        copy = copy_release(release, work / "build")
        if PATCH.exists() and not is_control:
            run(["patch", "-p1", "--force", "--fuzz=0", "--input", PATCH], copy, f"Correct {PATCH}.")
        suites = {it: SUITES[it](copy, options.build) for it in languages}
        for language, suite in suites.items():
            print(f"{language}: {len(suite.files)} files; {len(suite.left_out)} tests or files are left out")
            if options.list:
                print(*suite.files, f"{language}/traces", *(f"left out: {it}" for it in suite.left_out), sep="\n")
        if options.list:
            return print(*sizes, sep="\n")
        if not report(compare(suites, sizes, only, release, options.build, work), [] if is_control else entries):
            sys.exit(1)


if __name__ == "__main__":
    main()
