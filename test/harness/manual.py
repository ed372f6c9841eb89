"""The code blocks of the manual's pages, for tests that run them."""

import re

from . import servers
from .cases import check

ADDRESS = re.compile(r"127\.0\.0\.1:(\d+)")


def page(name, ports):
    """The text of docs/NAME with the test's own `ports`, by the page's. No address of another port may be left."""

    def moved(match):
        check(int(match[1]) in ports, f"{name} names {match[0]}, where this test has no server")
        return f"127.0.0.1:{ports[int(match[1])]}"

    return ADDRESS.sub(moved, (servers.ROOT / "docs" / name).read_text())


def blocks(text, language):
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def section(text, title):
    return text.split(f"\n## {title}\n")[1].split("\n## ")[0]
