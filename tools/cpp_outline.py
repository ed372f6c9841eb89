"""Finds the functions and classes of a C++ file, for the size rules of tools/tidy.py.

This is no parser. It follows brackets, and relies on the project's style: formatted code without macros, and class
names that begin with a capital letter. All functions take code whose comments and literals have been blanked.
"""

import dataclasses
import re
from collections.abc import Iterator

DIRECTIVE = re.compile(r"^[ \t]*#[^\n]*(?:\\\n[^\n]*)*", re.M)
ATTRIBUTE = re.compile(r"\[\[[^\]]*\]\]|\balignas\([^()]*\)")
ACCESS = re.compile(r"\b(?:public|protected|private)\s*:(?!:)")
TEMPLATE = re.compile(r"\s*template\s*<")
TYPE_HEAD = re.compile(r"\s*(?:inline\s+)?(class|struct|union|enum|namespace)\b\s*(?:class\s+)?([\w:]*)")
INITIALIZER_LIST = re.compile(r"\)\s*(?:noexcept\s*)?(:)(?!:)")
METHOD = re.compile(r"(?<![\w:])((?:[A-Z]\w*::)+)(?:~?\w+|operator[^\w(]*)\s*\(")


@dataclasses.dataclass
class Function:
    line: int
    length: int  # From the initializer list, or else the opening brace, to the closing brace.
    namespace: str
    owner: str  # The class that a definition outside its class names, such as "A::B"; otherwise empty.


@dataclasses.dataclass
class Class:
    line: int
    namespace: str
    name: str  # With the classes around it, such as "A::B".


@dataclasses.dataclass
class Outline:
    functions: list[Function] = dataclasses.field(default_factory=list)
    classes: list[Class] = dataclasses.field(default_factory=list)


def closing(code: str, opened: int) -> int:
    """The position of the bracket that closes the one at `opened`; the end of the text if none does."""
    depth = 0
    for position in range(opened, len(code)):
        if code[position] in "([{":
            depth += 1
        elif code[position] in ")]}":
            depth -= 1
            if depth == 0:
                return position
    return len(code)


def blanked(pattern: re.Pattern[str], code: str) -> str:
    return pattern.sub(lambda match: re.sub(r"[^\n]", " ", match.group(0)), code)


def outer_level(declaration: str) -> str:
    """The declaration with everything inside brackets and template arguments blanked."""
    result, depth, angles, is_initializer = [], 0, 0, False
    for position, character in enumerate(declaration):
        if character in ")]}":
            depth -= 1
        elif character == ">" and depth == 0 and angles > 0 and declaration[position - 1] != "-":
            angles -= 1
        result.append(character if depth == 0 and angles == 0 else " ")
        if character in "([{":
            depth += 1
        elif character == "=" and depth == 0 and angles == 0:
            is_initializer = True
        elif character == "<" and depth == 0 and not declaration[:position].rstrip("<").endswith("operator"):
            # Formatted code has a space before a comparison or a shift.
            angles += not is_initializer or declaration[position - 1] not in " <"
    return "".join(result)


def is_function(declaration: str) -> bool:
    outer = outer_level(declaration)
    return re.search(r"\boperator\b", outer) is not None or "(" in re.split(r"[={]", outer)[0]


def type_head(head: str) -> re.Match[str] | None:
    """The keyword and the name, if a brace after `head` opens a type or a namespace."""
    outer = outer_level(head)
    if TEMPLATE.match(outer):
        outer = outer[outer.index(">") + 1:]
    return None if "(" in outer or "=" in outer else TYPE_HEAD.match(outer)


def body_start(code: str, start: int, brace: int) -> int | None:
    """Where the counted lines of a function begin, if the brace at `brace` opens the body of one."""
    head = code[start:brace]
    if not is_function(head) and re.search(r"\]\s*\([^()]*\)[^(){}]*$", head) is None:  # The latter is a lambda.
        return None
    initializers = INITIALIZER_LIST.search(outer_level(head))
    if initializers is None:
        return brace
    return start + initializers.start(1) if head.rstrip()[-1] in ")}" else None


def declarations(code: str, start: int, end: int) -> Iterator[tuple[int, int, bool]]:
    """Yields, for each declaration of a scope, its start, the `;` or `{` after its head, and whether it has a body."""
    position = start
    while position < end:
        character = code[position]
        if character == ";":
            yield start, position, False
            start = position + 1
        elif character in "([{":
            last = closing(code, position)
            if character == "{" and (type_head(code[start:position]) or body_start(code, start, position) is not None):
                yield start, position, True
                start = last + 1
            position = last
        position += 1


def read_scope(code: str, start: int, end: int, namespace: str, around: Class | None, outline: Outline) -> None:
    for first, stop, has_body in declarations(code, start, end):
        head = code[first:stop]
        opened = type_head(head) if has_body else None
        if opened:
            keyword, name = opened.groups()
            if keyword == "namespace":
                read_scope(code, stop + 1, closing(code, stop), f"{namespace}::{name}".strip(":"), None, outline)
            elif keyword != "enum":
                name = f"{around.name}::{name}" if around else name
                outline.classes.append(Class(code.count("\n", 0, stop) + 1, namespace, name))
                read_scope(code, stop + 1, closing(code, stop), namespace, outline.classes[-1], outline)
        elif has_body:
            begin = body_start(code, first, stop) or stop
            owner = METHOD.search(outer_level(head).partition("(")[0] + "(")
            outline.functions.append(Function(
                code.count("\n", 0, begin) + 1, code.count("\n", begin, closing(code, stop)) + 1, namespace,
                owner.group(1)[:-2] if owner and not around else ""))


def outline_of(code: str) -> Outline:
    for pattern in (DIRECTIVE, ATTRIBUTE, ACCESS):
        code = blanked(pattern, code)
    outline = Outline()
    read_scope(code, 0, len(code), "", None, outline)
    return outline
