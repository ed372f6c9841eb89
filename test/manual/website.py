"""packaging/build-site without the playground: it has every page, and a broken link would be found."""

import html
import pathlib
import re
import subprocess
import sys
import tempfile

from harness import cases, servers
from harness.cases import check, same

SECONDS = 300


def run(*words):
    return subprocess.run(words, capture_output=True, text=True, timeout=SECONDS, check=False)


def build(folder):
    return run(servers.ROOT / "packaging/build-site", "--no-playground", "--output", folder)


def address_of(name):
    """Where the site has a page, given its path from docs/."""
    name = name.replace("../", "source/").replace("source/README", "index")
    return name.replace("/README", "/index").replace("README", "manual").replace(".md", ".html")


def whole_site(folder):
    done = build(folder)
    same((done.returncode, done.stdout), (0, f"{folder}\n"), done.stderr)
    menu = re.findall(r'<a href="([^"]*)" class="md-nav__link', (folder / "index.html").read_text())
    for path in (servers.ROOT / "docs").rglob("*.md"):
        name = path.relative_to(servers.ROOT / "docs").as_posix()
        same(menu.count(address_of(name)), 1, f"places of {name} in the navigation")
    lessons = re.findall(r"^\| \d+\. .*?\((\S+)\.md\)", (servers.ROOT / "docs/course/README.md").read_text(), re.M)
    same([address for address in menu if address.startswith("course/")],
         [f"course/{name}.html" for name in ["index", *lessons]], "the order of the lessons")
    check(re.search(r"<details>.*<pre>.*</details>", (folder / "course/elections.html").read_text(), re.DOTALL),
          "the Markdown of a folded answer is not rendered")
    shown = html.unescape(re.sub(r"<[^>]*>", "", (folder / "source/src/replicated_log/raft/core.hpp.html").read_text()))
    source = (servers.ROOT / "src/replicated_log/raft/core.hpp").read_text()
    check(source in shown, "a source file is not shown as it is")


def broken_links_are_found(folder):
    good = ["../b.html", "../b.html#here", "#", "https://example.org/"]
    bad = ["b.html", "../b.html#there", "#here", "/b.html", "../../b.html"]
    loaded = ["https://example.org/a.js", "//example.org/b.js"]
    (folder / "a").mkdir()
    (folder / "a/a.html").write_text("".join(f'<a href="{link}"></a>' for link in good + bad) +
                                     "".join(f'<script src="{link}"></script>' for link in loaded))
    (folder / "b.html").write_text('<h1 id="here"></h1>')
    done = run(sys.executable, servers.ROOT / "packaging/site/check_links.py", folder)
    found = re.findall(r"^a/a.html: (?:broken link|loads) (\S+?):? ", done.stderr, re.MULTILINE)
    same((done.returncode, sorted(found)), (1, sorted(bad + loaded)), done.stderr)


def other_files_are_kept(folder):
    (folder / "index.html").write_text("mine")
    done = build(folder)
    check(done.returncode == 2 and "holds other files" in done.stderr, done.stderr)
    same([path.read_text() for path in folder.iterdir()], ["mine"], "the directory")


def main():
    report = cases.Report(servers.arguments(__doc__).parse_args().only)
    for case in (whole_site, broken_links_are_found, other_files_are_kept):
        with tempfile.TemporaryDirectory(prefix="quorate-test-site-") as folder:
            report.run(case.__name__.replace("_", " "), case, pathlib.Path(folder).resolve())
    report.finish()


if __name__ == "__main__":
    main()
