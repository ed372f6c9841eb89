"""The parts of command-line.md and exit-codes.md that come from the man pages."""

import re
from collections.abc import Iterator

from . import markdown
from .man_pages import Block, Command, Manual

CONNECTION_GROUPS = ("Connection", "TLS", "SASL")
# Every command has --help, and settings.md has the settings that are also flags.
OMITTED_TAGS = ("`-h`, `--help`", "`--version`")
OMITTED_GROUPS = (*CONNECTION_GROUPS, "Other settings")
MACHINE_DEFAULTS = ("`--jobs`",)  # Their defaults depend on the machine that has written the man page.


def walk(command: Command) -> Iterator[Command]:
    yield command
    for subcommand in command.subcommands:
        yield from walk(subcommand)


def link(name: str, page: str = "") -> str:
    return f"[`{name.removeprefix('quorate ')}`]({page}#{markdown.anchor(name)})"


def exit_status(command: Command) -> str:
    return re.sub(r"(^|; )(\d+) ", r"\1**\2** ", markdown.inline(command.text("EXIT STATUS")))


class Writer:
    """Writes man pages as Markdown, and links the commands and topics that they name."""

    def __init__(self, manual: Manual) -> None:
        self.manual = manual
        self.names = sorted((each.name for each in walk(manual.root)), key=len, reverse=True)[:-1]
        # Each connection option is listed once, in the words that most commands have for it.
        variants: dict[str, list[Block]] = {}
        for command in walk(manual.root):
            for option in command.blocks("OPTIONS"):
                if option.group in CONNECTION_GROUPS:
                    variants.setdefault(option.lines[0], []).append(option)
        self.connection = {tag: max(found, key=found.count) for tag, found in variants.items()}

    def inline(self, text: str, own_name: str = "") -> str:
        named = "|".join(self.names)
        text = re.sub(rf"`[^`]*`|\b({named})\b", lambda match: f"`{match[1]}`" if match[1] else match[0], text)
        return re.sub(rf"`({named})`", lambda match: match[0] if f"{own_name} ".startswith(f"{match[1]} ")
                      else f"[{match[0]}](#{markdown.anchor(match[1])})", markdown.inline(text))

    def prose(self, blocks: list[Block], own_name: str = "") -> str:
        out = ""
        previous = ""
        for block in blocks:
            if block.kind == "example":
                language = "console" if block.lines[0].startswith("$ ") else "text"
                text = "\n".join([f"```{language}", *block.lines, "```"])
            else:
                text = re.sub("^Warning:", "**Warning:**", self.inline(" ".join(block.lines), own_name))
            out += "\n" if block.kind == previous == "item" else "\n\n"
            out += f"- {text}" if block.kind == "item" else text
            previous = block.kind
        return out.strip()

    def option_row(self, option: Block, own_name: str = "") -> list[str]:
        tag, *lines = option.lines
        if tag.startswith(MACHINE_DEFAULTS):
            lines = [line for line in lines if not line.startswith("Default:")]
        lines = [re.sub(r"(?<=[:,] )([^ ,]+?)(?=,|\.$)", r"`\1`", line) if line.startswith("One of: ") else line
                 for line in lines]
        text = self.inline(" ".join(line for line in lines if line != "Required." or tag.startswith("`-")), own_name)
        # The further lines of a description explain one value each.
        return [tag.replace("` `", " "), re.sub(r" \n (\w+):", r"<br>`\1`:", text).replace(" \n ", "<br>")]

    def connection_line(self, command: Command) -> str:
        own = [each for each in command.blocks("OPTIONS") if each.group in CONNECTION_GROUPS]
        if not own:
            return ""
        line = "It takes the [connection options](#connection-options)"
        uses_admin_port = any(each.lines[0].startswith("`--admin`") for each in own)
        line += ", and uses [the admin port](#logging-in-to-the-admin-port)." if uses_admin_port else "."
        for option in own:
            default = option.lines[-1]
            if default.startswith("Default:") and default != self.connection[option.lines[0]].lines[-1]:
                line += f" The default of {option.lines[0].split()[0]} is {default.removeprefix('Default: ')}"
        return line

    def command(self, command: Command, parent: Command | None = None) -> str:
        """A subcommand leaves out what it shares with `parent`."""
        summary, *notes = command.blocks("DESCRIPTION")
        inherited = parent.blocks("OPTIONS") if parent else []
        parameters = [each for each in command.blocks("ARGUMENTS") + command.blocks("OPTIONS") if each not in inherited
                      and each.group not in OMITTED_GROUPS and each.lines[0] not in OMITTED_TAGS]
        rows = [self.option_row(each, command.name) for each in parameters]
        examples = [line for block in command.blocks("EXAMPLES") for line in block.lines
                    if not any(f"{line} ".startswith(f"{each.name} ") for each in command.subcommands)]
        connection = self.connection_line(command)
        codes = exit_status(command)
        has_own_codes = codes != exit_status(parent or self.find("quorate get"))
        return markdown.paragraphs(
            f"{'####' if parent else '###'} {command.name}",
            self.prose([summary], command.name),
            f"Usage: `{command.text('SYNOPSIS').replace('`', '')}`",
            "\n".join(["```sh", *examples, "```"]) if examples else "",
            markdown.table(["Argument", "Meaning"], rows) if len(rows) > 1 else "".join(map(": ".join, rows)),
            connection if not parent or connection != self.connection_line(parent) else "",
            self.prose(notes, command.name),
            f"Exit codes: {codes}" if has_own_codes else "",
            f"Commands: {', '.join(link(each.name) for each in command.subcommands)}." if command.subcommands else "",
            *(self.command(each, command) for each in command.subcommands))

    def find(self, name: str) -> Command:
        return next(each for each in walk(self.manual.root) if each.name == name)


def command_line(manual: Manual) -> dict[str, str]:
    writer = Writer(manual)
    topics: dict[str, list[Block]] = {}
    for block in manual.root.blocks("CONVENTIONS"):
        topics.setdefault(block.group, []).append(block)
    index = [[f"[{title}](#{markdown.anchor(title)})", ", ".join(link(each.name) for each in group)]
             for title, group in manual.groups.items()]
    options = sorted(writer.connection.values(), key=lambda option: CONNECTION_GROUPS.index(option.group))
    return {
        "index": markdown.table(["Task", "Commands"], index),
        "topic_links": ", ".join(f"[{title}](#{markdown.anchor(title)})" for title in topics),
        "topics": markdown.paragraphs(*(f"### {title}\n\n{writer.prose(blocks)}" for title, blocks in topics.items())),
        "connection_options": markdown.table(["Option", "Meaning"], map(writer.option_row, options)),
        "commands": markdown.paragraphs(*(markdown.paragraphs(f"## {title}", *map(writer.command, group))
                                          for title, group in manual.groups.items())),
    }


def exit_codes(manual: Manual) -> dict[str, str]:
    usual = exit_status(Writer(manual).find("quorate get"))
    users: dict[str, list[str]] = {}

    def collect(command: Command, inherited: str) -> None:
        codes = exit_status(command)
        if codes not in (inherited, usual):
            users.setdefault(codes, []).append(link(command.name, "command-line.md"))
        for subcommand in command.subcommands:
            collect(subcommand, codes)

    for group in manual.groups.values():
        for command in group:
            collect(command, usual)
    rows = ([", ".join(names), codes[0].upper() + codes[1:]] for codes, names in users.items())
    return {"commands": markdown.table(["Command", "Exit codes"], rows)}
