#!/usr/bin/env python3
"""Tests that tools/wording.py reports nonstandard terms and broken links, and nothing else."""

import pathlib
import subprocess
import tempfile
import unittest

import wording


class Wording(unittest.TestCase):
    def test_reports_terms_with_their_line(self):
        text = "Fine.\nA Room that stands\nstill.\n[the judge](x.md)\n"
        self.assertEqual(sorted(line for line, _ in wording.check_terms(text)), [2, 2, 4])

    def test_ignores_code_targets_and_parts_of_words(self):
        text = "`room` ``a ` door`` [x](founding.md) changes, found https://a.example/room\n```\njudge\n```\n"
        self.assertEqual(list(wording.check_terms(text)), [])

    def test_reports_missing_files_and_headings(self):
        text = (
            "# A `b`, c\n[ok](#a-b-c) [ok](page.md#a-b-c) [ok](.) [ok](https://a.example) `[code](gone.md)`\n"
            "[bad](gone.md)\n[bad](page.md#gone)\n[bad]: gone.md\n"
        )
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder) / "page.md"
            page.write_text(text)
            self.assertEqual([line for line, _ in wording.check_links(page, text)], [3, 4, 5])

    def test_checks_every_page_that_git_does_not_ignore(self):
        files = {"tracked.md": "A door.\n", "sub/new.md": "Fine.\nA room.\n", "ignored.md": "A door.\n",
                 "notes.txt": "A door.\n", ".gitignore": "ignored.md\n"}
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            (root / "sub").mkdir()
            for name, text in files.items():
                (root / name).write_text(text)
            subprocess.run(["git", "init", "--quiet"], cwd=root, check=True)
            subprocess.run(["git", "add", "tracked.md"], cwd=root, check=True)
            places = [finding.split(": ")[0] for finding in wording.check_pages(root)]
            self.assertEqual(places, ["sub/new.md:2", "tracked.md:1"])


if __name__ == "__main__":
    unittest.main()
