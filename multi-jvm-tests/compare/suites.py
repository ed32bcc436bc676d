"""Joins the release's tests with a build. The rule that chooses tests is in Suite.choose."""

import abc
import importlib.util
import os
import re
import shutil
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from builds import HERE, JARS, JAVAC, RELEASE, TARGET, Command, compile_typescript, run

RUNNERS = HERE / "runners"
PATCH = HERE / "fixtures.patch"
REMEDY = f"If an internal has changed, adapt the release's fixture in {PATCH}."
# These files check the layout of the sources, or kill workers for minutes.
OMITTED = re.compile(r"test_layout|rooms\.test|DependenciesTest|without.guesses|"
                     r"openai_agents_kills|crashes\.test|KilledWorkerTest")


@dataclass(frozen=True)
class Job:
    """A process that runs files of tests, and writes one line of JSON for each test to the file in RESULTS."""

    files: list[str]
    command: Command
    folder: Path


def copy_release(release: Path, copy: Path) -> Path:
    for name in ("multi-jvm-tests", "persistence", "protocols", "runtime"):
        shutil.copytree(release / name, copy / name, ignore=shutil.ignore_patterns("target", "dist", "node_modules"))
    for name in ("pom.xml", "README.md"):
        shutil.copy(release / name, copy)
    return copy


class Suite(abc.ABC):
    """One language's tests, in a copy of the release that the suite may change."""

    TEST: re.Pattern[str]  # matches the whole text of a test, and has the group 'name'

    def __init__(self, copy: Path, build: Path) -> None:
        self.copy, self.build = copy, build
        self.files: dict[str, Path] = {}
        self.left_out: list[str] = []
        for name, path in sorted(self.sources()):
            if OMITTED.search(path.name):
                self.left_out.append(f"{name}\tthe whole file")
            elif self.is_runnable(path, self.choose(name, path)):
                self.files[name] = path

    def choose(self, file: str, path: Path) -> str:
        """Blanks each test whose own text names an internal, unless the test draws from seeds."""
        source = path.read_text("utf-8")

        def judge(test: re.Match[str]) -> str:
            names = self.internals(test[0], source, path)
            if not names or re.search("(?i)seed", test[0]):
                return test[0]
            self.left_out.append(f"{file} > {test['name']}\tnames {', '.join(sorted(names))}")
            return self.blank(test[0])

        chosen = self.TEST.sub(judge, source)
        path.write_text(chosen, "utf-8")
        return chosen

    def blank(self, test: str) -> str:
        return "\n" * test.count("\n")  # stack traces keep the release's line numbers

    def is_runnable(self, path: Path, source: str) -> bool:
        return bool(self.TEST.search(source))

    @abc.abstractmethod
    def sources(self) -> Iterator[tuple[str, Path]]:
        """Yields the files that may have tests, with their names in reports."""

    @abc.abstractmethod
    def internals(self, test: str, source: str, path: Path) -> set[str]:
        """Returns the internals that a test of this file names. Constants do not count."""

    @abc.abstractmethod
    def prepare(self, files: list[str]) -> list[Job]:
        """Puts the build's library under these files and under the tracer."""

    @abc.abstractmethod
    def tracer(self) -> Job:
        """Returns a job that writes what the release's drawn workflows do in the test kit."""


class Python(Suite):
    TEST = re.compile(r"(?m)^(?:    @.*\n)*    (?:async )?def (?P<name>test\w+).*\n(?:\n*     .*\n)+")
    TESTS = "runtime/python/tests"

    def sources(self) -> Iterator[tuple[str, Path]]:
        for pattern in ("test_*.py", "openai_agents_*.py"):
            yield from ((f"python/{it.stem}", it) for it in (self.copy / self.TESTS).glob(pattern))

    def internals(self, test: str, source: str, path: Path) -> set[str]:
        names = re.findall(r'internals\.([_a-z]\w*)\b(?!(?:\.|, "?)[A-Z_]+\b)', test) + re.findall(r"\b_seams\b", test)
        return set(names) - {"_logged"}  # tests clear it to see a warning again

    def blank(self, test: str) -> str:
        return "    pass" + super().blank(test)

    def prepare(self, files: list[str]) -> list[Job]:
        if any("openai_agents" in it for it in files) and not importlib.util.find_spec("agents"):
            sys.exit(f"{sys.executable} lacks openai-agents; run .ci/lint, and use target/lint/python/bin/python3")
        shutil.rmtree(self.copy / "runtime/python/mesh")
        shutil.copytree(self.build / "runtime/python/mesh", self.copy / "runtime/python/mesh")
        return [self.job(it, "run_tests.py", self.files[it].stem) for it in files]

    def tracer(self) -> Job:
        return self.job("python/traces", "traces.py")

    def job(self, file: str, runner: str, *arguments: str) -> Job:
        tests = self.copy / self.TESTS
        path = f"PYTHONPATH={tests}{os.pathsep}{tests.parent}"
        return Job([file], ["env", path, sys.executable, RUNNERS / runner, *arguments], tests.parent)


class TypeScript(Suite):
    TEST = re.compile(r'(?m)^( *)(?:void )?(?:test|it)\((?P<name>".*?"|`.*?`|\w+).*\n'
                      r"(?:\n*\1 .*\n)*(?:\1[}\])].*;\n)?")
    IMPORT = re.compile(r'import \{([^}]*)\} from "((?:\.\./)+src/)(.*)\.js";')
    ENTRY_POINTS = ("index", "testing/index", "ai-sdk/index", "opentelemetry")
    PACKAGE = "runtime/typescript"

    def sources(self) -> Iterator[tuple[str, Path]]:
        tests = self.copy / self.PACKAGE / "test"
        for it in tests.rglob("*.test.ts"):
            yield f"typescript/{it.relative_to(tests)}".removesuffix(".test.ts"), it

    def internals(self, test: str, source: str, path: Path) -> set[str]:
        imported = {it.strip() for names, _, module in self.IMPORT.findall(source) for it in names.split(",")
                    if module not in (*self.ENTRY_POINTS, "workflow/index")}
        return (imported & set(re.findall(r"\w+", test))) | set(re.findall(r'URL\("[./]*(src[^"]*)', test))

    def prepare(self, files: list[str]) -> list[Job]:
        package = self.copy / self.PACKAGE
        tracer = [package / "test/kit-at-peer.test.ts", RUNNERS / "traces.ts"]  # the test exports nothing
        (package / "test/traces.ts").write_text("".join(self.TEST.sub("", it.read_text("utf-8")) for it in tracer))
        self.follow_moves(package / "test")
        compile_typescript(self.build, package)
        if any(it.endswith("/package") for it in files):
            run(["npm", "run", "--silent", "build:cjs"], package)
        node = ["node", f"--test-reporter={RUNNERS / 'reporter.mjs'}"]
        return [Job([it], [*node, f"dist/test/{it.partition('/')[2]}.test.js", it], package) for it in files]

    def follow_moves(self, tests: Path) -> None:
        """Points each import of an internal at the module that declares the name in the build."""
        library = self.build / self.PACKAGE / "src"
        homes: dict[str, set[str]] = {}
        for path in library.rglob("*.ts"):
            for name in re.findall(r"(?m)^export [a-z ]*?(?:class|const|function\*?) (\w+)", path.read_text("utf-8")):
                homes.setdefault(name, set()).add(str(path.relative_to(library).with_suffix("")))

        def home(name: str, module: str) -> str:
            found = homes.get(name, set())
            return min(found) if len(found) == 1 and module not in self.ENTRY_POINTS else module

        def follow(line: re.Match[str]) -> str:
            names = filter(None, map(str.strip, line[1].split(",")))
            return " ".join(f'import {{ {it} }} from "{line[2]}{home(it, line[3])}.js";' for it in names)

        for path in tests.rglob("*.ts"):
            path.write_text(self.IMPORT.sub(follow, path.read_text("utf-8")), "utf-8")

    def tracer(self) -> Job:
        return Job(["typescript/traces"], ["node", "dist/test/traces.js"], self.copy / self.PACKAGE)


class Java(Suite):
    TEST = re.compile(r"(?m)^(?:  @.*\n)*  @\w*Test(?:Factory)?\b.*\n(?:  [ @}].*\n)*"
                      r"  \w.*? (?P<name>\w+)\(.*\n(?:\n*   .*\n)*  }\n")
    IMPORT = re.compile(r"import (static )?(dev\.mesh[a-z0-9.]*\.[A-Z]\w*)(.*);")
    # The packages below dev.mesh whose tests use the library as a program does, by module.
    PACKAGES = {
        "multi-jvm-tests": ("testkit/workflow", "recipes"),
        "runtime/cli": ("remote",),
        "runtime/client": ("client",),
        "runtime/langchain4j": ("langchain4j", "langchain4j/release05"),
        "runtime/peer": (".", "json"),
        "runtime/testkit": ("testkit/workflow", "testkit/values"),
    }

    def __init__(self, copy: Path, build: Path) -> None:
        surface = (copy / "multi-jvm-tests/src/test/resources/surface/java.txt").read_text("utf-8")
        self.hidden = self.classes(copy) - {"dev.mesh." + it.partition(" ")[0] for it in surface.splitlines()}
        self.class_path = ""
        super().__init__(copy, build)

    @staticmethod
    def in_modules(checkout: Path, folder: str) -> list[Path]:
        return sorted([*checkout.glob(f"*/{folder}"), *checkout.glob(f"runtime/*/{folder}")])

    @staticmethod
    def class_name(path: Path) -> str:
        return str(path.with_suffix("")).rpartition("/java/")[2].replace("/", ".")

    def classes(self, checkout: Path) -> set[str]:
        roots = self.in_modules(checkout, "src/main/java")
        return {self.class_name(it) for root in roots for it in root.rglob("[A-Z]*.java")}

    def sources(self) -> Iterator[tuple[str, Path]]:
        for module, packages in self.PACKAGES.items():
            for package in packages:
                for it in (self.copy / module / "src/test/java/dev/mesh" / package).glob("*.java"):
                    yield f"java/{self.class_name(it).removeprefix('dev.mesh.')}", it

    def is_runnable(self, path: Path, source: str) -> bool:
        has_tests = self.TEST.search(source) or re.search(r"@Nested|Test extends \w+Test", source)
        return bool(has_tests) and path.stem.endswith("Test") and '\n@Tag("long")' not in source

    def internals(self, test: str, source: str, path: Path) -> set[str]:
        words = set(re.findall(r"(?<![\w.])[A-Z]\w+\b(?!\.[A-Z_\d]+\b)", test)) - {"Ports"}  # it only finds a port
        return {simple_name(it) for it in self.resolve(words, source, path)}

    def resolve(self, words: set[str], source: str, path: Path) -> set[str]:
        """Returns the internal classes for which these words stand in a file."""
        package = self.class_name(path).rpartition(".")[0]
        imported = {simple_name(it): it for it in re.findall(r"(?m)^import ([\w.]+);", source)}
        declared = set(re.findall(r"(?:class|record|interface|enum) (\w+)", source))
        return {imported.get(it, f"{package}.{it}") for it in words - declared} & self.hidden

    def follow_moves(self, roots: list[Path]) -> None:
        """Imports each internal class from its package in the build, and drops the imports of deleted ones."""
        now = self.classes(self.build)
        gone, added = self.hidden - now, now - self.hidden
        homes = {old: [it for it in added if simple_name(it) == simple_name(old)] for old in gone}
        moved = {old: found[0] for old, found in homes.items() if len(found) == 1}

        def follow(line: re.Match[str]) -> str:
            if line[2] in moved:
                return f"import {line[1] or ''}{moved[line[2]]}{line[3]};"
            return "" if line[2] in gone else line[0]

        for path in (it for root in roots for it in root.rglob("*.java")):
            source = path.read_text("utf-8")
            used = self.resolve(set(re.findall(r"\w+", source)), source, path)
            imports = "".join(f" import {moved[it]};" for it in used & moved.keys())  # also for former neighbours
            path.write_text(re.sub(r"(?m)^package .*;", rf"\g<0>{imports}", self.IMPORT.sub(follow, source), count=1),
                            "utf-8")

    def test_libraries(self) -> str:
        """Returns the class path of the other projects' jars that the release's tests need."""
        saved = TARGET / f"{RELEASE}.classpath"
        if not (saved.exists() and all(map(os.path.exists, saved.read_text().split(os.pathsep)))):
            poms = [ElementTree.parse(self.copy / it / "pom.xml") for it in self.PACKAGES]
            ElementTree.register_namespace("", "http://maven.apache.org/POM/4.0.0")
            needed = {it.findtext("{*}artifactId"): re.sub(' xmlns=".*?"', "", ElementTree.tostring(it, "unicode"))
                      for pom in poms for it in pom.findall("{*}dependencies/*")
                      if it.findtext("{*}groupId") != "dev.mesh"}
            del needed["pekko-multi-node-testkit_${scala.binary}"]  # Pekko refuses to start beside its other version
            (project := self.copy / "libraries").mkdir()
            (project / "pom.xml").write_text((RUNNERS / "libraries.xml").read_text().format(
                version=poms[0].findtext("{*}parent/{*}version"), dependencies="".join(needed.values())))
            run(["mvn", "-B", "-q", "dependency:build-classpath", f"-Dmdep.outputFile={saved}"], project)
        return saved.read_text()

    def prepare(self, files: list[str]) -> list[Job]:
        roots, classes = self.in_modules(self.copy, "src/test/java"), self.copy / "classes"
        self.follow_moves(roots)
        jars = sorted(it for it in (self.build / JARS).glob("*.jar") if not it.name.startswith("mesh-"))
        self.class_path = os.pathsep.join(
            map(str, [classes, *self.in_modules(self.build, "target/classes"), *jars, self.test_libraries()]))
        run([*JAVAC, "-cp", self.class_path, "-sourcepath", os.pathsep.join(map(str, roots)), "-d", classes,
             *RUNNERS.glob("*.java"), self.copy / "persistence/src/test/java/dev/mesh/testing/LongTimeouts.java",
             *(self.files[it] for it in files)], self.copy, REMEDY)
        by_module = {module: [it for it in files if self.files[it].is_relative_to(self.copy / module)]
                     for module in self.PACKAGES}
        return [self.job(its, module, "RunTests") for module, its in by_module.items() if its]

    def tracer(self) -> Job:
        return self.job(["java/traces"], "runtime/testkit", "dev.mesh.testkit.workflow.Traces")

    def job(self, files: list[str], module: str, main: str) -> Job:
        resources = [f"{self.copy / it}/src/test/resources" for it in (module, "runtime/peer", "persistence")]
        opens = [f"--add-opens=java.base/{it}=ALL-UNNAMED" for it in ("java.nio", "sun.nio.ch")]
        # Plain LangChain4j blocks a thread of the common pool, which has no second one on two processors.
        pool = ["-Djava.util.concurrent.ForkJoinPool.common.parallelism=8"] if module == "runtime/langchain4j" else []
        return Job(files, ["java", "-ea", "-Xmx1g", "-XX:+UseParallelGC", "-XX:TieredStopAtLevel=1", *opens, *pool,
                           f"-Djava.library.path={self.build / JARS}/native",
                           "-cp", os.pathsep.join([*resources, self.class_path]), main, *files], self.copy / module)


def simple_name(class_name: str) -> str:
    return class_name.rpartition(".")[2]


SUITES: dict[str, type[Suite]] = {"java": Java, "python": Python, "typescript": TypeScript}
