"""The tables that are read from the source code: exit codes, the doctor's findings and steps, and the log's phrases."""

import json
import re

from . import log_phrases as phrases
from . import markdown
from .markdown import ROOT

STRING = r'"(?:[^"\\\n]|\\.)*"'
TEXT = rf"(?:{STRING}\s*)+"  # C++ joins adjacent literals.


def source(path: str) -> str:
    return (ROOT / "src" / path).read_text(encoding="utf-8")


def joined(literals: str) -> str:
    return "".join(json.loads(each) for each in re.findall(STRING, literals))


def rows_of(path: str, columns: int) -> list[list[str]]:
    """Returns the rows of a table of string literals, such as {"id", "meaning"}."""
    rows = re.findall(r"\{" + r",\s*".join([f"({TEXT})"] * columns) + r"\}", source(path))
    if not rows or len(rows) != source(path).count('{"'):
        raise ValueError(f"each row in src/{path} must have {columns} string literals")
    return [[joined(cell) for cell in row] for row in rows]


def doctor() -> dict[str, str]:
    findings = rows_of("zookeeper/admin/doctor/finding_kinds.hpp", 3)
    steps = rows_of("zookeeper/recovery/diagnosis/step_names.hpp", 2)
    blocks = []
    for name, reported, critical in findings:
        text, _, page = reported.partition(" See docs/")
        severity = ("It is always critical." if critical == "Always." else
                    f"It is critical if {critical[0].lower()}{critical[1:]}" if critical else "")
        sentences = [text, severity, f"See docs/{page}" if page else ""]
        blocks += [f"### {name}", markdown.inline(" ".join(each for each in sentences if each))]
    return {
        "index": ", ".join(f"[`{name}`](#{name})" for name in sorted(row[0] for row in findings)),
        "findings": markdown.paragraphs(*blocks),
        "steps": markdown.table(["Id", "What to do"], ([f"`{name}`", markdown.inline(text)] for name, text in steps)),
    }


def exit_codes() -> dict[str, str]:
    """The meaning of a code is the comment above its enumerator."""
    header = source("programs/server/process/exit_codes.hpp")
    found = re.findall(r"((?:  // .*\n)+)  (\w+) = (\d+),", header)
    if len(found) != len(re.findall(r" = \d+,", header)):
        raise ValueError("each code in src/programs/server/process/exit_codes.hpp needs a comment above it")
    rows = []
    for comment, name, code in found:
        meaning = re.sub(r" \([A-Z]-\d+(?:, [A-Z]-\d+)*\)", "", " ".join(comment.replace("//", "").split()))
        rows.append([code, f"`{name}`", markdown.inline(meaning)])
    return {"codes": markdown.table(["Code", "Name", "Meaning"], rows)}


def log_phrases() -> dict[str, str]:
    """Fails if the server's sources end a line with a phrase in square brackets that the table lacks."""
    listed = [phrase for row in phrases.EVENTS for phrase in row]
    paths = [path for module in ("server", "host", "cli") for path in ROOT.glob(f"src/*/{module}/**/*.cpp")
             if not path.stem.endswith("_test")]
    for path in paths:
        for literals in re.findall(TEXT, path.read_text(encoding="utf-8")):
            for text in re.findall(r'[ "]\[([A-Z][a-z]+ [a-z][^]]*)\]"', re.sub(r'"\s+"', "", literals)):
                if not any(phrase in text for phrase in listed):
                    raise ValueError(f"{phrases.__file__} lacks the phrase '{text}' of {path}")
    rows = ([", ".join(f"`{phrase}`" for phrase in row), event] for row, event in phrases.EVENTS.items())
    return {"phrases": markdown.table(["Phrase", "Event"], rows)}
