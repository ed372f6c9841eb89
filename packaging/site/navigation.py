"""Derives the site's navigation from the tables of docs/README.md and of the indexes that it links to."""

import posixpath
from typing import Any

from contents import HOME, LOCAL_PLAYGROUND, MANUAL, Contents, target_of

COURSE = "course/index.html"
Menu = list[dict[str, Any]]  # MkDocs's `nav`. Each item maps one title to a page or to another menu.


def markdown_name(address: str) -> str:
    """The name under which MkDocs knows the page with this address."""
    return address.removesuffix(".html") + ".md"


def submenu(menu: Menu, titles: tuple[str, ...]) -> Menu:
    for title in titles:
        if not menu or not isinstance(menu[-1].get(title), list):
            menu.append({title: []})
        menu = menu[-1][title]
    return menu


class Navigation:
    """Gives each page one place: under the headings of the first index that lists it."""

    def __init__(self, contents: Contents) -> None:
        self.contents = contents
        self.unplaced = set(contents.documents)

    def title(self, address: str) -> str:
        outline = self.contents.documents[address].outline
        return outline[0].name if outline else self.contents.origins[address]

    def place(self, address: str) -> dict[str, Any]:
        self.unplaced.remove(address)
        return {self.title(address): markdown_name(address)}

    def menu_of(self, index: str) -> Menu:
        """The index, and the pages of its folder that it lists."""
        menu = [self.place(index)]
        for headings, link in self.contents.documents[index].listed_links():
            address = target_of(index, link)
            if address not in self.unplaced or not address.startswith(posixpath.dirname(index)):
                continue
            is_index = address.endswith("/index.html")
            item = {self.title(address): self.menu_of(address)} if is_index else self.place(address)
            # The other indexes are pages of their own, whose headings are not meant to be a menu.
            submenu(menu, headings if index in (MANUAL, COURSE) else ()).append(item)
        return menu

    def whole(self) -> Menu:
        home = [self.place(HOME)]
        course = self.menu_of(COURSE)
        manual = self.menu_of(MANUAL)
        for address in sorted(self.unplaced):
            submenu(manual, ("Other pages",)).append(self.place(address))
        return [{"Home": home}, {"Course": course}, {"Playground": LOCAL_PLAYGROUND}, {"Manual": manual}]
