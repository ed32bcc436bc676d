"""Makes a release with an example owner and a throw-away key, and uses its files as users would.

Run it as '.ci/long release'.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

import rules
from builds import Command, Peer, environment, run, work_folder
from make import MAVEN_CACHE, ROOT, VERSION

PATIENCE_SECONDS = 900
OWNER = 'Zoë & "Example", <Ltd>'  # each format must escape some of this
PARAMETERS = {
    "--owner": OWNER,
    "--email": "owner@example.org",
    "--url": "https://example.org/mesh",
    "--git-url": "https://example.org/mesh.git",
    "--source-url": "https://example.org/mesh/tree/release",
    "--key": "owner@example.org",
}


@contextlib.contextmanager
def throw_away_key() -> Iterator[None]:
    with tempfile.TemporaryDirectory() as home:  # the path of the agent's socket must be short
        os.environ["GNUPGHOME"] = home
        try:
            run(["gpg", "--batch", "--passphrase=", "--quick-generate-key", PARAMETERS["--key"], "ed25519"], ROOT)
            yield
        finally:
            run(["gpgconf", "--homedir", home, "--kill", "gpg-agent"], ROOT)


def release_command(folder: Path, parameters: dict[str, str]) -> Command:
    return [ROOT / ".ci/release", folder, *(f"{name}={value}" for name, value in parameters.items())]


def expect(command: Command, folder: Path, *texts: str, fails: bool = False, **variables: str) -> None:
    done = subprocess.run(command, cwd=folder, env=environment(**variables), stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_SECONDS)
    assert bool(done.returncode) == fails and all(it in done.stdout for it in texts), (
        f"{done.stdout}{command} has ended with {done.returncode}, and was to print {texts}")


def refuses_bad_parameters(release: Path) -> None:
    for missing in PARAMETERS:
        others = {name: value for name, value in PARAMETERS.items() if name != missing}
        expect(release_command(release, others), ROOT, f"required: {missing}", fails=True)
    for name, value, message in (("--owner", " ", "is no name"),
                                 ("--email", "owner", "is no e-mail address"),
                                 ("--url", "example.org", "is no plain web address"),
                                 ("--git-url", "https://ada:secret@example.org/mesh.git", "would be published"),
                                 ("--key", "nobody@example.org", "cannot sign with --key")):
        expect(release_command(release, PARAMETERS | {name: value}), ROOT, message, fails=True)
    expect(release_command(release.parent, PARAMETERS), ROOT, "exists already", fails=True)
    assert not release.exists()


def runs_workflows_with_maven_and_gradle(release: Path, work: Path) -> None:
    repository = (release / "maven").as_uri()
    shutil.rmtree(MAVEN_CACHE / "dev/mesh", ignore_errors=True)
    commands: dict[str, Command] = {
        "maven": ["mvn", "-B", "-q", f"-Dmaven.repo.local={MAVEN_CACHE}", f"-Dmesh.repository={repository}",
                  f"-Dmesh.version={VERSION}", "test-compile", "exec:exec@client", "exec:exec@embedded"],
        "gradle": ["gradle", "--no-daemon", "-q", f"--gradle-user-home={ROOT / 'target/release/gradle-cache'}",
                   f"-PmeshRepository={repository}", f"-PmeshVersion={VERSION}", "client", "embedded"],
    }
    (work / "runtime").mkdir()
    run(["tar", "-xzf", release / f"mesh-{VERSION}.tar.gz", "--strip-components=1"], work / "runtime")
    with contextlib.ExitStack() as stack:
        peer = Peer(stack, work, work)
        for tool, command in commands.items():
            project = shutil.copytree(Path(__file__).with_name("trial"), work / tool)
            expect(command, project, "hello client", "hello peer", MESH_URL=peer.url)


def installs_with_pip_and_npm(release: Path, work: Path) -> None:
    for name in (f"mesh_coordinator-{VERSION}-py3-none-any.whl", f"mesh_coordinator-{VERSION}.tar.gz"):
        run([sys.executable, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--target", work / name,
             release / "pypi" / name], work)
        expect([sys.executable, "-c", "import mesh.testing, importlib.metadata as it; "
                "print(it.distribution('mesh-coordinator').read_text('METADATA'))"], work / name,
               "owner@example.org", "(https://example.org/mesh/tree/release/runtime/docs/start/rules.md)")
    tarball = release / f"npm/mesh-coordinator-{VERSION}.tgz"
    run(["npm", "install", "--offline", "--no-audit", "--prefix", work / "npm", tarball], work)
    expect(["node", "-e", "import('mesh-coordinator').then(it => console.log(it.Worker.name, "
            "require('mesh-coordinator').Client.name))"], work / "npm", "Worker Client")
    with tarfile.open(tarball) as archive:
        manifest = archive.extractfile("package/package.json")
        assert manifest and json.load(manifest)["author"]["name"] == OWNER


def finds_broken_rules(release: Path) -> None:
    """Spoils the release, once for each checker."""
    client = release / f"maven/dev/mesh/mesh-client/{VERSION}/mesh-client-{VERSION}"
    Path(f"{client}.jar").unlink()
    zipfile.ZipFile(f"{client}-javadoc.jar", "w").close()
    Path(f"{client}-sources.jar").write_text("changed after it was signed")
    with tarfile.open(next(release.glob("npm/*")), "w:gz") as tarball:
        tarball.add(ROOT / "runtime/typescript/package.json", "package/package.json")  # without the files that it names
    with zipfile.ZipFile(next(release.glob("pypi/*.whl")), "w") as wheel:
        wheel.writestr("mesh-1.dist-info/METADATA", f"Metadata-Version: 2.1\nName: mesh\nVersion: 1+mine\n"
                       f"Summary: {'x' * 513}\nRequires-Dist: other @ https://example.org/other.zip\n")
    found = "\n".join(rules.violations(release))
    for text in (f"{client.name}.jar is missing", "has no pages", "gpg refuses", "md5 is missing or wrong",
                 "sha1 is missing or wrong", "publint refuses", "twine refuses", "no local version", "too long",
                 "no dependency on a URL"):
        assert text in found, f"{found}\nThese violations lack '{text}'"


def main() -> None:
    with work_folder() as work, throw_away_key():
        release = work / "release"
        refuses_bad_parameters(release)
        subprocess.run(release_command(release, PARAMETERS), check=True)
        runs_workflows_with_maven_and_gradle(release, work)
        installs_with_pip_and_npm(release, work)
        finds_broken_rules(release)
    print("The release works with Maven, Gradle, pip and npm.")


if __name__ == "__main__":
    main()
