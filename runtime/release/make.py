"""Builds all files of a release into a folder, and checks them against the rules of Maven Central, npm and PyPI.
Nothing is uploaded."""

import argparse
import hashlib
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path
from xml.etree import ElementTree

import rules
from owner import Owner, email_address, person, public_url, write_owner

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ROOT / "target/release/sources"
DRAFT = ROOT / "target/release/draft"
MAVEN_CACHE = ROOT / "target/release/maven-cache"
VERSION = ElementTree.parse(ROOT / "pom.xml").findtext("{*}version", "")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=".ci/release", description=__doc__)
    parser.add_argument("folder", type=new_folder, help="gets the files once all checks have passed")
    needed = parser.add_argument_group("required")
    needed.add_argument("--owner", required=True, type=person, help="the person or organization that publishes")
    needed.add_argument("--email", required=True, type=email_address, help="the owner's public address")
    needed.add_argument("--url", required=True, type=public_url, help="the project's home page")
    needed.add_argument("--git-url", required=True, type=public_url, help="the URL that anyone can clone")
    needed.add_argument("--source-url", required=True, type=public_url,
                        help="the page of this release's sources; the URL with /README.md must show that file")
    needed.add_argument("--key", required=True, help="the id of the GPG key that signs; gpg asks for its passphrase")
    return parser.parse_args()


def new_folder(value: str) -> Path:
    if Path(value).exists():
        raise argparse.ArgumentTypeError(f"{value!r} exists already; delete it, or name a new folder")
    return Path(value)


def run(*command: str | Path, folder: Path = ROOT, remedy: str = "Its output is above.") -> None:
    if subprocess.run(command, cwd=folder).returncode:
        sys.exit(f"release: {command[0]} has failed in {folder}. {remedy}")


def git(*arguments: str) -> str:
    done = subprocess.run(["git", *arguments], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if done.returncode:
        sys.exit(f"release: git cannot read {ROOT}; build the release in a clone")
    return done.stdout


def sign(file: Path, key: str) -> None:
    run("gpg", "--armor", "--detach-sign", f"--local-user={key}", file,
        remedy=f"It cannot sign with --key {key!r}; 'gpg --list-secret-keys' shows your keys.")


def write_checksums(file: Path, *algorithms: str) -> None:
    for algorithm in algorithms:
        Path(f"{file}.{algorithm}").write_text(hashlib.new(algorithm, file.read_bytes()).hexdigest())


def start_afresh(key: str) -> None:
    """Deletes what the last run has left, and fails now if a program or the key is missing."""
    if missing := [it for it in ("git", "gpg", "mvn", "npm") if not shutil.which(it)]:
        sys.exit(f"release: cannot find {', '.join(missing)} on the PATH; install what is missing")
    for folder in (SOURCES, DRAFT, MAVEN_CACHE / "dev/mesh"):
        if folder.exists():
            shutil.rmtree(folder)
    SOURCES.mkdir(parents=True)
    (SOURCES / "key-test").touch()
    sign(SOURCES / "key-test", key)


def copy_sources() -> None:
    """Copies the files that git tracks, so that no stray or outdated file gets into the release."""
    for name in git("ls-files", "-z").split("\0"):
        if (ROOT / name).is_file():
            (SOURCES / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, SOURCES / name)


def build() -> None:
    commit = git("describe", "--always", "--dirty", "--abbrev=8", "--exclude=*").strip()
    if git("status", "--porcelain"):
        print(f"release: the work tree differs from its commit. The build is {commit}, without untracked files.",
              flush=True)
    run("mvn", "-B", "--no-transfer-progress", "-Prelease", "-pl", "!runtime/spring/example", "deploy",
        f"-Dmesh.commit={commit}", f"-Dmaven.repo.local={MAVEN_CACHE}", "-Dmaven.install.skip",
        f"-DaltDeploymentRepository=draft::{(DRAFT / 'maven').as_uri()}", folder=SOURCES)


def finish_maven(owner: Owner, key: str) -> None:
    """Completes and signs the repository, and packs it as the bundle that Maven Central takes."""
    repository = DRAFT / "maven"
    # Maven Central writes its own metadata, and the jars of tests serve only this build.
    for file in [*repository.rglob("maven-metadata.xml*"), *repository.rglob("*-tests.jar*")]:
        file.unlink()
    for jar in list(repository.rglob(f"*-{VERSION}.jar")):
        add_placeholders(jar, owner)
    for file in rules.artifacts(repository):
        sign(file, key)
        write_checksums(file, "md5", "sha1")
    with zipfile.ZipFile(DRAFT / f"mesh-{VERSION}-central.zip", "w") as bundle:
        for file in sorted(repository.rglob("*")):
            if file.is_file():
                bundle.write(file, file.relative_to(repository))


def add_placeholders(jar: Path, owner: Owner) -> None:
    """Adds the jars that Maven Central also demands of a module without code or without an API."""
    for classifier, lacks in rules.PLACEHOLDERS.get(jar.parent.parent.name, {}).items():
        with zipfile.ZipFile(jar.with_stem(f"{jar.stem}-{classifier}"), "x") as placeholder:
            placeholder.writestr("README.md", f"{jar.stem} has no {lacks} of its own. See {owner.url}\n")


def collect_packages(key: str) -> None:
    """Takes the tar.gz, and the same wheel and tarball that it contains. Adds the sdist."""
    built = SOURCES / "runtime/cli/target"
    for registry, name in (("npm", f"mesh-coordinator-{VERSION}.tgz"),
                           ("pypi", f"mesh_coordinator-{VERSION}-py3-none-any.whl")):
        if not (built / "dist" / name).exists():
            sys.exit(f"release: the build has not made {name}. See its warning above, and compare the versions in "
                     "pom.xml, package.json and pyproject.toml.")
        (DRAFT / registry).mkdir()
        shutil.copy(built / "dist" / name, DRAFT / registry)
    run(sys.executable, "-c", "import sys, setuptools.build_meta as backend; "
        "backend.build_sdist(sys.argv[1], {'--global-option': ['--quiet']})",
        DRAFT / "pypi", folder=built / "library-sources/python")
    package = Path(shutil.copy(built / f"mesh-{VERSION}.tar.gz", DRAFT))
    sign(package, key)
    write_checksums(package, "sha256")


def main() -> None:
    options = parse_options()
    owner = Owner(options.owner, options.email, options.url, options.git_url, options.source_url)
    start_afresh(options.key)
    copy_sources()
    write_owner(owner, SOURCES)
    build()
    finish_maven(owner, options.key)
    collect_packages(options.key)
    if violations := rules.violations(DRAFT):
        sys.exit("\n".join([f"release: the files in {DRAFT} cannot be published:", *violations]))
    options.folder.parent.mkdir(parents=True, exist_ok=True)
    shutil.move(DRAFT, options.folder)
    print(f"release: {VERSION} is in {options.folder}, and has passed all checks. Nothing was uploaded.")


if __name__ == "__main__":
    main()
