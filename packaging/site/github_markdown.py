"""Renders Markdown as GitHub does, so that one text serves the repository and the site.

MkDocs's own parser is not CommonMark. It differs in the indentation of lists, in Markdown inside <details>, and in the
anchors of headings.
"""

import dataclasses
import functools
import html
import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import pygments
from markdown_it import MarkdownIt
from markdown_it.token import Token
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, get_lexer_by_name
from pygments.util import ClassNotFound


@dataclasses.dataclass
class Heading:
    """A heading in the form that MkDocs builds a table of contents from. `name` is HTML."""

    name: str
    id: str
    level: int
    children: list["Heading"] = dataclasses.field(default_factory=list)


@functools.cache
def lexer_for(language: str) -> Any:
    try:
        return get_lexer_by_name(language)
    except ClassNotFound:
        return TextLexer()


def highlighted(code: str, language: str) -> str:
    return str(pygments.highlight(code, lexer_for(language), HtmlFormatter(wrapcode=True)))


def render_fence(_renderer: Any, tokens: Sequence[Token], at: int, *_: Any) -> str:
    code, language = tokens[at].content, tokens[at].info.strip()
    if language == "mermaid":  # The class `mermaid` would make the theme load the library from another host.
        return f'<pre class="diagram">{html.escape(code)}</pre>\n'
    return highlighted(code, language)


PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
PARSER.add_render_rule("fence", render_fence)


def text_of(inline: Token) -> str:
    return "".join(child.content for child in inline.children or [] if child.type in ("text", "code_inline"))


class Document:
    """One parsed Markdown file."""

    def __init__(self, text: str) -> None:
        self.tokens = PARSER.parse(text)
        self.outline: list[Heading] = []
        anchors: set[str] = set()
        for opening, inline in zip(self.tokens, self.tokens[1:]):
            if opening.type == "heading_open":
                anchor = name = re.sub(r"[^\w\- ]", "", text_of(inline).lower()).replace(" ", "-")
                repeats = 0
                while anchor in anchors:
                    repeats += 1
                    anchor = f"{name}-{repeats}"
                anchors.add(anchor)
                opening.attrSet("id", anchor)
                self.add_to_outline(Heading(html.escape(text_of(inline), quote=False), anchor, int(opening.tag[1])))

    def add_to_outline(self, heading: Heading) -> None:
        siblings = self.outline
        while siblings and siblings[-1].level < heading.level:
            siblings = siblings[-1].children
        siblings.append(heading)

    def rewrite_links(self, rewritten: Callable[[str], str]) -> None:
        """An address that is its own text, as in <http://127.0.0.1:8100/>, stays as it is."""
        for token in self.tokens:
            for child in token.children or []:
                for key in ("href", "src"):
                    if key in child.attrs and child.markup != "autolink":
                        child.attrSet(key, rewritten(str(child.attrs[key])))

    def listed_links(self) -> Iterator[tuple[tuple[str, ...], str]]:
        """Yields each link in a table or a list, after the headings that it is under, without the title."""
        headings: tuple[str, ...] = ()
        for opening, inline in zip(self.tokens, self.tokens[1:]):
            if opening.type == "heading_open" and opening.tag != "h1":
                headings = (*headings[:int(opening.tag[1]) - 2], text_of(inline))
            elif opening.level > 0:
                links = (child for child in inline.children or [] if child.type == "link_open")
                yield from ((headings, str(link.attrs["href"])) for link in links)

    def html(self) -> str:
        return str(PARSER.renderer.render(self.tokens, PARSER.options, {}))
