"""Reads the man pages of `quorate generate man`.

It knows only the roff that src/programs/cli/manual/man_page.cpp writes.
"""

import dataclasses
import pathlib
import re
import subprocess
import tempfile

ESCAPES = {r"\e": "\\", r"\-": "-", r"\(aq": "'", r"\(dq": '"', r"\(ga": "`", r"\(ha": "^", r"\(ti": "~", r"\&": "",
           r"\(bu": "", r"\fB": "`", r"\fI": "`", r"\fR": "`"}
ESCAPE = re.compile("|".join(map(re.escape, ESCAPES)))


@dataclasses.dataclass
class Block:
    """A paragraph, an `item` of a list, an `example`, or the `entry` of an option. Bold and italics are backticks."""

    kind: str
    group: str  # The subheading above it.
    lines: list[str]  # The first line of an entry is its tag.


@dataclasses.dataclass
class Command:
    name: str  # Such as "quorate members add".
    sections: dict[str, list[Block]]
    subcommands: list["Command"]

    def blocks(self, section: str) -> list[Block]:
        return self.sections.get(section, [])

    def text(self, section: str) -> str:
        return " ".join(line for block in self.blocks(section) for line in block.lines)


@dataclasses.dataclass
class Manual:
    root: Command
    groups: dict[str, list[Command]]  # The commands below the root, as `quorate help` groups them.


def parse(roff: str) -> dict[str, list[Block]]:
    kinds = {".PP": "paragraph", ".IP": "item", ".nf": "example", ".TP": "entry"}
    sections: dict[str, list[Block]] = {}
    blocks: list[Block] = []
    group = ""
    for line in roff.splitlines():
        text = ESCAPE.sub(lambda match: ESCAPES[match[0]], line)
        request, _, argument = text.partition(" ")
        if not line.startswith("."):
            blocks[-1].lines.append(text)
        elif request == ".SH":
            group = ""
            blocks = sections[argument.strip('"')] = [Block("paragraph", group, [])]
        elif request == ".SS":
            group = argument.strip('"')
        elif request in kinds:
            blocks.append(Block(kinds[request], group, []))
        elif request == ".br":
            blocks[-1].lines.append("\n")
        elif request not in (".TH", ".nh", ".ad", ".RS", ".RE", ".fi"):
            raise ValueError(f"a man page has the unknown request {line!r}")
    return {title: [block for block in blocks if block.lines] for title, blocks in sections.items()}


def read_command(folder: pathlib.Path, name: str) -> Command:
    sections = parse((folder / f"{name.replace(' ', '-')}.1").read_text(encoding="utf-8"))
    below = [read_command(folder, f"{name} {block.lines[0].strip('`')}") for block in sections.get("COMMANDS", [])]
    return Command(name, sections, below)


def read_commands(quorate: str) -> Manual:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([quorate, "generate", "man", folder], check=True)
        root = read_command(pathlib.Path(folder), "quorate")
    by_name = {command.name.split()[1]: command for command in root.subcommands}
    overview = subprocess.check_output([quorate, "help"], encoding="utf-8")
    groups = {title: [by_name.pop(line.split()[0]) for line in re.findall(r"^  [a-z].*", lines, re.MULTILINE)]
              for title, lines in re.findall(r"^(\w.*):\n(  [a-z].*\n(?: .*\n)*)", overview, re.MULTILINE)}
    if by_name:
        raise ValueError(f"the catalog in src/programs/cli/manual/catalog.cpp lacks {list(by_name)}")
    return Manual(root, groups)
