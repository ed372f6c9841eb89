"""The hooks through which MkDocs gets the site's pages, their HTML and the navigation.

packaging/build-site sets SITE_MERMAID to the npm package, and SITE_PLAYGROUND to the static playground or to nothing.
"""

import dataclasses
import functools
import json
import os
import pathlib
import posixpath
import shutil
import subprocess
from typing import Any

from contents import PLAYGROUND, Contents, link_from
from mkdocs.commands.build import get_context
from mkdocs.structure.files import File, Files
from mkdocs.structure.nav import Link
from mkdocs.structure.toc import get_toc
from mkdocs.utils import copy_file, write_file
from navigation import COURSE, Navigation, markdown_name

ROOT = pathlib.Path(__file__).resolve().parents[2]
# These long pages for contributors would slow down the search, and push the manual out of its first results.
FOUND_BY_TITLE_ONLY = ("internals/spec/", "internals/formats/", "source/test/")


@functools.cache
def contents() -> Contents:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return Contents(ROOT, {name for name in listed if (ROOT / name).is_file()}, bool(os.environ["SITE_PLAYGROUND"]))


def on_config(config: Any) -> None:
    config["nav"] = Navigation(contents()).whole()
    config["theme"].static_templates.clear()  # 404.html and sitemap.xml would have to know the site's address.
    # The English rules drop Chinese characters from the search index, and the Japanese rules keep them. The theme has
    # those rules, but Debian's MkDocs does not, and would ignore this setting in mkdocs.yml.
    config["plugins"]["search"].config["lang"] = ["en", "ja"]


def on_files(_found: Files, config: Any) -> Files:
    files = Files([])
    for address, name in contents().origins.items():
        if address not in contents().sources:
            known_as = markdown_name(address) if address in contents().documents else address
            file = File(known_as, config["docs_dir"], config["site_dir"], use_directory_urls=False)
            file.abs_src_path = str(ROOT / name)
            files.append(file)
    files.add_files_from_theme(config["theme"].get_env(), config)
    return files


def on_nav(nav: Any, config: Any, files: Files) -> None:
    """Also writes the pages of source files. They bypass MkDocs's list of pages, which keeps them out of the search."""
    for item in nav.items:  # MkDocs takes a relative link in `nav` for a missing page, so it is put in afterwards.
        if isinstance(item, Link) and contents().has_playground:
            item.url = PLAYGROUND
    template = config["theme"].get_env().get_template("source.html")
    for address, body in contents().sources.items():
        context = get_context(nav, files, config, base_url=link_from(address, "."))
        text = template.render(context, name=contents().origins[address], body=body)
        write_file(text.encode(), os.path.join(config["site_dir"], address))


def on_page_markdown(_markdown: str, **_: Any) -> str:
    return ""  # Leaves nothing for MkDocs's own parser.


def on_page_content(_html: str, page: Any, **_: Any) -> str:
    document = contents().documents[page.file.dest_uri]
    page.toc = get_toc([dataclasses.asdict(heading) for heading in document.outline])
    return document.html()


def trim_search_index(path: pathlib.Path) -> None:
    index = json.loads(path.read_bytes())
    kept = []
    for entry in index["docs"]:
        if not entry["location"].startswith(FOUND_BY_TITLE_ONLY):
            kept.append(entry)
        elif "#" not in entry["location"]:
            kept.append({**entry, "text": ""})
    path.write_text(json.dumps({**index, "docs": kept}))


def on_post_build(config: Any) -> None:
    site = pathlib.Path(config["site_dir"])
    trim_search_index(site / "search/search_index.json")
    mermaid = pathlib.Path(os.environ["SITE_MERMAID"])
    for name in ("dist/mermaid.tiny.js", "LICENSE", "THIRD_PARTY_NOTICES"):
        copy_file(str(mermaid / name), str(site / "assets/mermaid" / posixpath.basename(name)))
    if contents().has_playground:
        # The site has the course itself, so it leaves out the playground's copy.
        shutil.copytree(os.environ["SITE_PLAYGROUND"], site / posixpath.dirname(PLAYGROUND),
                        ignore=shutil.ignore_patterns("docs", "course.*"))
        page = site / PLAYGROUND
        way_back = f'<meta name="course" content="{link_from(PLAYGROUND, COURSE)}" />\n    <title>'
        page.write_text(page.read_text(encoding="utf-8").replace("<title>", way_back), encoding="utf-8")
