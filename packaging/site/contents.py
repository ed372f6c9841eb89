"""Decides which files of the repository the site holds and where, and makes their links lead there.

The site holds README.md, docs/, and whatever those link to. A source file or a folder gets a page under source/, so
the site does not have to know where the repository is published.
"""

import html
import pathlib
import posixpath
import urllib.parse

from github_markdown import Document, highlighted

# In the repository, a link into the playground leads to `quorate play`.
LOCAL_PLAYGROUND = "http://127.0.0.1:8100/"
PLAYGROUND = "play/index.html"
HOME = "index.html"
MANUAL = "manual.html"
IMAGES = (".png", ".svg")


def link_from(page: str, target: str) -> str:
    return urllib.parse.quote(posixpath.relpath(target, posixpath.dirname(page) or "."))


def target_of(page: str, link: str) -> str:
    """The path that a relative link on this page names."""
    path = urllib.parse.unquote(urllib.parse.urlsplit(link).path)
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), path)) if path else page


def is_external(link: str) -> bool:
    parts = urllib.parse.urlsplit(link)
    return bool(parts.scheme or parts.netloc)


class Contents:
    """Everything that the site holds. A name is a path in the repository, and an address is one in the site.

    Only the files in `names` can be published. A link to anything else stays as it is, and fails the check of links.
    """

    def __init__(self, root: pathlib.Path, names: set[str], has_playground: bool) -> None:
        self.root = root
        self.names = names
        self.has_playground = has_playground
        self.folders = {str(folder) for name in names for folder in pathlib.PurePosixPath(name).parents} - {"."}
        self.origins: dict[str, str] = {}  # The name of each address.
        self.documents: dict[str, Document] = {}
        self.sources: dict[str, str] = {}  # The HTML that shows a source file or a folder.
        self.unread: list[str] = []
        for name in sorted(self.names):
            if name == "README.md" or name.startswith("docs/"):
                self.include(name)
        while self.unread:
            self.read(self.unread.pop())

    def address_of(self, name: str) -> str:
        if name in ("README.md", "docs/README.md"):
            return HOME if name == "README.md" else MANUAL
        path = name.removeprefix("docs/") if name.startswith("docs/") else f"source/{name}"
        path = path.replace("/.", "/dot-")  # Web hosts hide such files.
        if name in self.folders:
            return f"{path}/index.html"
        if path.endswith("/README.md"):
            return path.removesuffix("README.md") + "index.html"
        return path if path.endswith(IMAGES) else path.removesuffix(".md") + ".html"

    def include(self, name: str) -> str:
        if f"{name}/README.md" in self.names:
            name = f"{name}/README.md"
        address = self.address_of(name)
        if address not in self.origins:
            self.origins[address] = name
            self.unread.append(address)
        if self.origins[address] != name:
            raise ValueError(f"both {name} and {self.origins[address]} would become {address}")
        return address

    def read(self, address: str) -> None:
        name = self.origins[address]
        path = self.root / name
        if name in self.folders:
            self.sources[address] = self.listing(address)
        elif path.suffix == ".md":
            self.documents[address] = Document(path.read_text(encoding="utf-8"))
            self.documents[address].rewrite_links(lambda link: self.rewritten(address, link))
        elif path.suffix not in IMAGES:
            language = "cpp" if path.suffix == ".hpp" else path.suffix.lstrip(".")
            self.sources[address] = highlighted(path.read_text(encoding="utf-8", errors="replace"), language)

    def listing(self, address: str) -> str:
        items = ""
        for name in sorted(self.names | self.folders):
            folder, label = posixpath.split(name)
            if folder == self.origins[address]:
                items += f'<li><a href="{link_from(address, self.include(name))}">{html.escape(label)}</a></li>'
        return f"<ul>{items}</ul>"

    def rewritten(self, address: str, link: str) -> str:
        location, mark, fragment = link.partition("#")
        if location == LOCAL_PLAYGROUND and self.has_playground:
            return link_from(address, PLAYGROUND) + mark + fragment
        name = target_of(self.origins[address], link)
        if is_external(link) or not location or not (name in self.names or name in self.folders):
            return link
        return link_from(address, self.include(name)) + mark + fragment
