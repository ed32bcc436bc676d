"""The rules of the three registries, as far as they can be checked without asking a registry.

Maven Central: https://central.sonatype.org/publish/requirements. PomChecker checks the POMs during the build.
npm: publint checks the tarball. 'npm publish --dry-run' is of no use here, because it contacts the registry.
PyPI: twine checks the description, and setuptools the classifiers. The other rules are from forklift/metadata.py in
https://github.com/pypi/warehouse.
"""

import hashlib
import subprocess
import zipfile
from collections.abc import Iterator
from pathlib import Path

from packaging.metadata import Metadata

TOOLS = Path(__file__).resolve().parents[2] / "target/release"  # .ci/release installs them
CENTRAL_BUNDLE_BYTES = 1_000_000_000
PYPI_FILE_BYTES = 100_000_000
PYPI_SUMMARY_CHARACTERS = 512

# The modules that get a placeholder for a jar, and what they lack. Any other module must have the real jar.
PLACEHOLDERS = {
    "mesh-server": {"javadoc": "Java API"},
    "mesh-client-spring-boot-starter": {"javadoc": "Java API"},
    "mesh-spring-boot-starter": {"sources": "code", "javadoc": "Java API"},
}


def violations(release: Path) -> list[str]:
    """Returns a message for each rule that the folder of a release breaks."""
    return [*maven_central(release), *npm(release), *pypi(release)]


def artifacts(repository: Path) -> list[Path]:
    """Returns the files that need a signature and checksums."""
    return sorted(it for it in repository.rglob("*") if it.is_file() and it.suffix not in (".asc", ".md5", ".sha1"))


def maven_central(release: Path) -> Iterator[str]:
    for pom in sorted((release / "maven").rglob("*.pom")):
        if "<packaging>pom</packaging>" not in pom.read_text("utf-8"):
            for ending in (".jar", "-sources.jar", "-javadoc.jar"):
                if not pom.with_name(pom.stem + ending).exists():
                    yield f"{pom.stem}{ending} is missing; build it, or add its module to PLACEHOLDERS in rules.py"
    for jar in sorted((release / "maven").rglob("*-javadoc.jar")):
        with zipfile.ZipFile(jar) as archive:
            if not {"index.html", "README.md"} & set(archive.namelist()):
                yield f"{jar.name} has no pages; mend the errors that Javadoc has printed"
    for file in artifacts(release / "maven"):
        yield from _checker("gpg", "--verify", f"{file}.asc", file)
        for algorithm in ("md5", "sha1"):
            checksum = Path(f"{file}.{algorithm}")
            if not checksum.exists() or checksum.read_text() != hashlib.new(algorithm, file.read_bytes()).hexdigest():
                yield f"{checksum.name} is missing or wrong; build the release again"
    (bundle,) = release.glob("*-central.zip")
    yield from _size(bundle, CENTRAL_BUNDLE_BYTES)


def npm(release: Path) -> Iterator[str]:
    (tarball,) = (release / "npm").iterdir()
    yield from _checker(TOOLS / "node/node_modules/.bin/publint", "--strict", tarball)


def pypi(release: Path) -> Iterator[str]:
    files = sorted((release / "pypi").iterdir())
    yield from _checker(TOOLS / "python/bin/twine", "--no-color", "check", "--strict", *files)
    for file in files:
        yield from _size(file, PYPI_FILE_BYTES)
    (wheel,) = (release / "pypi").glob("*.whl")
    with zipfile.ZipFile(wheel) as archive:
        (name,) = (it for it in archive.namelist() if it.endswith(".dist-info/METADATA"))
        metadata = Metadata.from_email(archive.read(name))  # raises for each invalid field
    if metadata.version.local:
        yield f"PyPI takes no local version such as {metadata.version}; remove the part from + on"
    if len(metadata.summary or "") > PYPI_SUMMARY_CHARACTERS:
        yield f"The description in pyproject.toml is too long; PyPI takes {PYPI_SUMMARY_CHARACTERS} characters"
    for requirement in metadata.requires_dist or []:
        if requirement.url:
            yield f"PyPI takes no dependency on a URL, such as '{requirement}'; name a version instead"


def _size(file: Path, limit_bytes: int) -> Iterator[str]:
    if (size := file.stat().st_size) > limit_bytes:
        yield f"{file.name} has {size:,} bytes; its registry takes at most {limit_bytes:,}"


def _checker(*command: str | Path) -> Iterator[str]:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    if done.returncode:
        yield f"{command[0]} refuses {command[-1]}:\n{done.stdout}"
