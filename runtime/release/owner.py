"""The facts about a release's owner, which the repository does not have, and their places in the sources."""

import argparse
import json
import posixpath
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit
from xml.sax.saxutils import escape


@dataclass(frozen=True)
class Owner:
    name: str
    email: str
    url: str
    git_url: str
    source_url: str


def person(value: str) -> str:
    if not value.strip() or not value.isprintable():
        raise argparse.ArgumentTypeError(f"{value!r} is no name; give a person or an organization, in one line")
    return value


def email_address(value: str) -> str:
    if not re.fullmatch(r"[\w+-]+(\.[\w+-]+)*@[a-z0-9-]+(\.[a-z0-9-]+)+", value, re.ASCII | re.IGNORECASE):
        raise argparse.ArgumentTypeError(f"{value!r} is no e-mail address; write it as name@example.org")
    return value


def public_url(value: str) -> str:
    if "@" in urlsplit(value).netloc:
        raise argparse.ArgumentTypeError("the URL has a user or a password, which would be published; leave them out")
    if not re.fullmatch(r"https?://[^\s/?#]+[^\s?#]*", value):
        raise argparse.ArgumentTypeError(
            f"{value!r} is no plain web address; write it as https://example.org/path, without ? or #")
    return value


def write_owner(owner: Owner, sources: Path) -> None:
    """Writes the owner into a copy of the sources."""
    _write_pom(owner, sources / "pom.xml")
    _write_package_json(owner, sources / "runtime/typescript/package.json")
    _write_pyproject(owner, sources / "runtime/python/pyproject.toml")
    for folder in ("runtime/python", "runtime/typescript"):
        _make_links_absolute(owner, sources, folder)


def _write_pom(owner: Owner, pom: Path) -> None:
    # Without these attributes, Maven appends each module's name to the URLs that the module inherits.
    _insert_after(pom, "<project", ' child.project.url.inherit.append.path="false"')
    _insert_after(pom, "</licenses>", f"""
  <url>{escape(owner.url)}</url>
  <developers>
    <developer><name>{escape(owner.name)}</name><email>{escape(owner.email)}</email></developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.developerConnection.inherit.append.path="false"
       child.scm.url.inherit.append.path="false">
    <connection>scm:git:{escape(owner.git_url)}</connection>
    <developerConnection>scm:git:{escape(owner.git_url)}</developerConnection>
    <url>{escape(owner.source_url)}</url>
  </scm>""")


def _write_package_json(owner: Owner, file: Path) -> None:
    manifest = json.loads(file.read_bytes()) | {
        "author": {"name": owner.name, "email": owner.email},
        "homepage": owner.url,
        "repository": {"type": "git", "url": f"git+{owner.git_url}", "directory": "runtime/typescript"},
    }
    file.write_text(json.dumps(manifest, indent=2, ensure_ascii=False) + "\n", "utf-8")


def _write_pyproject(owner: Owner, file: Path) -> None:
    def quote(text: str) -> str:
        return json.dumps(text, ensure_ascii=False)  # TOML has the escapes of JSON

    _insert_after(file, "[project]\n", f"""\
authors = [{{ name = {quote(owner.name)}, email = {quote(owner.email)} }}]
urls = {{ Homepage = {quote(owner.url)}, Source = {quote(owner.source_url)} }}
""")


def _make_links_absolute(owner: Owner, sources: Path, folder: str) -> None:
    """Rewrites the links of a README, because a registry shows that page without the manual."""
    def absolute(link: re.Match[str]) -> str:
        return f"]({owner.source_url.rstrip('/')}/{posixpath.normpath(f'{folder}/{link[1]}')})"

    readme = sources / folder / "README.md"
    readme.write_text(re.sub(r"\]\((\.\./[^)]+)\)", absolute, readme.read_text("utf-8")), "utf-8")


def _insert_after(file: Path, mark: str, addition: str) -> None:
    before, found, after = file.read_text("utf-8").partition(mark)
    if not found:
        sys.exit(f"{file} has no {mark!r}; adapt {__file__} to that file")
    file.write_text(before + mark + addition + after, "utf-8")
