"""Finds the process tests for test/run, and gives the command that starts one."""

import ast
import difflib
import itertools
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]


def scripts():
    """Every test: the scripts directly in test/, and those in its folders that are not Python packages."""
    in_folders = (path for path in TESTS.glob("*/*.py") if not (path.parent / "__init__.py").exists())
    return [*sorted(TESTS.glob("*.py")), *sorted(in_folders)]


def find(name):
    """The script of the test with this name or path. Raises LookupError."""
    if name.endswith(".py") and pathlib.Path(name).is_file():
        return pathlib.Path(name).resolve()
    if name.startswith("-"):
        raise LookupError(f"the test's name must come before {name}; without arguments, test/run lists the tests")
    by_name = {path.stem: path for path in scripts()}
    stem = pathlib.Path(name).stem
    if stem not in by_name:
        in_folder = [path.stem for path in scripts() if path.parent == TESTS / stem]
        close = in_folder or difflib.get_close_matches(stem, by_name)
        hint = f"did you mean {' or '.join(close)}?" if close else "without arguments, it lists them"
        raise LookupError(f"there is no test '{name}'; {hint}")
    return by_name[stem]


def catalog():
    """Yields a line for each folder, and one for each test with the first line of its description."""
    for folder, paths in itertools.groupby(scripts(), lambda path: path.parent):
        yield f"{folder.relative_to(TESTS.parent)}/"
        for path in paths:
            summary = (ast.get_docstring(ast.parse(path.read_text())) or "").partition("\n")[0]
            yield f"  {path.stem:<20}{summary}"


def command(script):
    return [sys.executable, str(TESTS / "run"), str(script)]


def this_test():
    """The command that starts the running test again, for a test that moves into namespaces of its own."""
    return command(sys.argv[0])
