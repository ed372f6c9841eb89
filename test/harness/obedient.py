"""An operator who knows only what `quorate doctor` prints, and does that."""

import os
import re
import subprocess

from harness import waiting
from harness.cases import Failure, check

STEPS_MAX = 30


class Operator:
    """`hidden` maps a server's number to the directory that a correct mount would show."""

    def __init__(self, options, members, folder, backup):
        self.members = members
        self.folder = folder
        self.backup = backup
        self.gone = set()
        self.hidden = {}
        self.moved = set()  # The servers whose directories were copied after they had stopped.
        self.steps = []
        self.announced = None  # A step has said that it loses the writes after this zxid.
        self.transcript = ""
        (folder / "quorate").symlink_to(os.path.abspath(options.quorate))
        # All servers are on this machine, so rsync gets a remote shell that drops the host and runs the command here.
        (folder / "local-shell").write_text('#!/bin/sh\nshift\nexec sh -c "$*"\n')
        (folder / "local-shell").chmod(0o755)

    def shell(self, command):
        settings = {"PATH": f"{self.folder}:{os.environ['PATH']}", "RSYNC_RSH": str(self.folder / "local-shell")}
        done = subprocess.run(command, shell=True, cwd=self.folder, capture_output=True, text=True, timeout=60,
                              env={**os.environ, **settings}, check=False)
        self.transcript += f"$ {command}\n{done.stdout}{done.stderr}"
        check(done.returncode in (0, 26, 27), f"a printed command exits with {done.returncode}")
        return done.stdout

    def work(self, at, flags=""):
        command = f"quorate doctor --config {at.config_path}{flags}"
        while len(self.steps) < STEPS_MAX:
            text = self.shell(command).partition("NEXT STEP ")[2]
            if not text:
                return
            heading, *paragraphs = text.split("\n\n")
            heading = " ".join(heading.split())
            self.steps.append(heading.split()[0])
            if self.backup and "first ask again with --backup FILE" in heading:
                command += f" --backup {self.backup}"
                continue
            if loss := re.search(r"any write after entry \d+ \(zxid (\w+)", heading):
                self.announced = int(loss[1], 16)
            command = command if self.trust_copies(paragraphs) else self.follow(paragraphs)
        raise Failure("the steps do not end")

    def trust_copies(self, paragraphs):
        """Follows the advice to trust a copy if the directory was only moved. Returns whether any copy was trusted."""
        has_trusted = False
        while offer := re.match(r"\s*Only if the directory of server (\d+)", paragraphs[0]):
            command = paragraphs.pop(0).partition("\n        ")[2]
            if (server := self.members[int(offer[1])]).number in self.moved:
                self.shell(command)
                server.stop()
                self.start([server], False)
                has_trusted = True
        return has_trusted

    def follow(self, paragraphs):
        """Carries out the instructions, and returns the next call of the doctor."""
        has_mounted = False
        for paragraph in paragraphs:
            words, _, command = paragraph.strip("\n").partition("\n        ")
            words = " ".join(words.split())
            numbers = re.match(r"\w+ servers? ([\d, ]+)", words)
            named = [self.members[int(number)] for number in re.findall(r"\d+", numbers[1])] if numbers else []
            if "check the mounts" in words:
                has_mounted |= self.mount(named[0])
            elif words.startswith("On ") and command:
                if named[0].number not in self.gone:
                    self.shell(re.sub(r"--config \S+", f"--config {named[0].config_path}", command))
            elif words.startswith("Stop "):
                for server in named:
                    server.stop()
            elif words.startswith("Start "):
                self.start(named, "--found" in words)
            elif words.startswith("Wait 10 seconds"):
                waiting.let_pass(5)
            elif command and (has_mounted or not words.startswith("If you have changed a mount")):
                for number in self.gone:
                    command = command.replace(f"--rows server-{number}.json", f"--gone {number}")
                return command.replace("--backup FILE", f"--backup {self.backup}")
        raise Failure("the step does not say how to go on")

    def mount(self, server):
        if server.number not in self.hidden:
            return False
        server.stop()
        server.data.rename(server.home / "covered")
        self.hidden.pop(server.number).rename(server.data)
        return True

    @staticmethod
    def start(group, founds):
        for server in group:
            check(not server.is_running(), f"server {server.number} is to be started, but runs")
            server.wrapper = ("sh", "-c", 'exec "$@" --found', "sh") if founds else ()
            server.launch()
        for server in group:  # A service manager returns once the server has reported that it is ready.
            waiting.until(lambda: server.four_letter_word("ruok", quiet=True) or not server.is_running(), 30, "a start")
