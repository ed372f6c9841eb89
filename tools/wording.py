#!/usr/bin/env python3
"""Checks the documentation: standard terms and relative links, in every Markdown file.

Prints one line per finding (file:line: message) and exits with 1 if there is any.
"""

import pathlib
import re
import subprocess
import sys
import urllib.parse
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent

# A pattern of whole words, and the term to use instead. A space also matches a line break.
TERMS = {
    r"rooms?": "module (or space)",
    r"doors?": "interface",
    r"judg(?:e|es|ed|ing)": "invariant checker, check",
    r"found(?:ings?|ed|s)": "bootstrap",
    r"founders?": "initial member",
    r"(?:stands?|stood|standing) still": "is paused, is stalled",
    r"(?:lets?|letting) (?:\w+ ){0,2}clients? go": "disconnects its clients",
    r"others fill it": "it resyncs from the leader",
    r"mend(?:s|ed|ing)?": "fix",
    r"chance": "randomness",
    r"patience": "timeout",
    r"who(?:ever)? lags": "a lagging follower",
    r"who(?:ever)? joins": "a joining server",
    r"who(?:ever)? leads": "the leader",
    r"landings?": "release",
    r"how (?:a|each|the) command ends": "exit code",
    r"true or not": "boolean",
    r"hangs?": "stalls",
    r"bears?": "tolerates",
    r"tells? of": "reports",
}

FENCED_CODE = re.compile(r"^ *(`{3,}|~{3,}).*?^ *\1", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"(?<!`)(`+)(?!`)(?:[^\n]|\n(?!\n))+?(?<!`)\1(?!`)")
LINK_TARGET = re.compile(r"(?:\]\(|^ *\[[^\]^]+\]: +)([^)\s]+)", re.MULTILINE)
URL = re.compile(r"\bhttps?://[^\s)]+")
HEADING = re.compile(r"^#+ +(.*)$", re.MULTILINE)

Finding = tuple[int, str]  # A line number and a message.


def blank(text: str, *patterns: re.Pattern[str]) -> str:
    """Overwrites each match with filler, so that line numbers stay and no phrase matches across the gap."""
    for pattern in patterns:
        text = pattern.sub(lambda match: re.sub(r"[^\n]", "\0", match.group()), text)
    return text


def line_of(match: re.Match[str]) -> int:
    return match.string.count("\n", 0, match.start()) + 1


def check_terms(text: str) -> Iterator[Finding]:
    prose = blank(text, FENCED_CODE, CODE_SPAN, LINK_TARGET, URL)
    for pattern, better in TERMS.items():
        for match in re.finditer(r"\b" + pattern.replace(" ", r"\s+") + r"\b", prose, re.IGNORECASE):
            yield line_of(match), f"'{' '.join(match.group().split())}': write {better}"


def anchors(page: pathlib.Path) -> set[str]:
    """Returns the anchors that GitHub derives from a page's headings, and those that the page sets itself."""
    text = blank(page.read_text(encoding="utf-8"), FENCED_CODE)
    found: set[str] = set(re.findall(r'<a id="([\w-]+)">', text))
    for heading in HEADING.findall(text):
        anchor = name = re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{name}-{repeats}"
        found.add(anchor)
    return found


def check_links(page: pathlib.Path, text: str) -> Iterator[Finding]:
    for match in LINK_TARGET.finditer(blank(text, FENCED_CODE, CODE_SPAN)):
        link = match.group(1)
        if re.match(r"[a-zA-Z][\w+.-]*:|//", link):
            continue
        path, _, anchor = link.partition("#")
        target = page.parent / urllib.parse.unquote(path) if path else page
        if not target.exists():
            yield line_of(match), f"broken link {link}: no such file"
        elif anchor and target.suffix == ".md" and anchor not in anchors(target):
            yield line_of(match), f"broken link {link}: no such heading"


def markdown_files(root: pathlib.Path) -> list[str]:
    """Returns the Markdown files that git tracks or would track, relative to `root`."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"]
    listed = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, text=True, check=True).stdout
    return sorted({name for name in listed.split("\0") if (root / name).is_file()})


def check_pages(root: pathlib.Path) -> Iterator[str]:
    for name in markdown_files(root):
        text = (root / name).read_text(encoding="utf-8")
        for line, message in sorted([*check_links(root / name, text), *check_terms(text)]):
            yield f"{name}:{line}: {message}"


def main() -> int:
    report = list(check_pages(ROOT))
    for finding in report:
        print(finding)
    return 1 if report else 0


if __name__ == "__main__":
    sys.exit(main())
