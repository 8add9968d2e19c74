"""Runs `baton consume` in the background. Its command reports to the test through files."""
import json
import os
import subprocess
import tempfile
from pathlib import Path

from tests.harness.waiting import await_condition
from tests.harness.watched import check_log


class Worker:
    """Consumes from a queue, with any flags. `command` is its --exec, in which {folder} is a directory that
    the test sees, and {ended} a file that the test makes when the command may end."""

    def __init__(self, cluster, queue, *arguments, command=None, managers=None):
        self._temporary = tempfile.TemporaryDirectory(prefix="baton-test-")
        self.folder = Path(self._temporary.name)
        self.begun = self.folder / "begun"
        self.ended = self.folder / "ended"
        if command is not None:
            script = f"echo $$ >> {self.begun}; {command.format(ended=self.ended, folder=self.folder)}"
            arguments = (*arguments, "--exec", script)
        # Keep its files in the test's folder, so that they are removed even if it is killed.
        with open(self.folder / "stderr", "wb") as errors:
            self.process = subprocess.Popen(
                cluster.command("consume", "-q", queue, "-o", "jsonl", *arguments, managers=managers),
                stdout=subprocess.PIPE, stderr=errors, text=True, env={**os.environ, "TMPDIR": str(self.folder)})
        cluster.cleanup.callback(self._abandon)

    def await_begun(self, count=1):
        await_condition(lambda: self.begun.exists() and len(self.pids()) >= count, 60, f"{count} commands have begun")
        return self

    def pids(self):
        """Returns the pids of the commands that have started."""
        return [int(line) for line in self.begun.read_text().split()]

    def said(self):
        """Its stderr so far."""
        return (self.folder / "stderr").read_text(errors="replace")

    def await_said(self, words):
        await_condition(lambda: words in self.said(), 60, f"stderr says {words!r}")

    def signal(self, number):
        self.process.send_signal(number)

    def finish(self, code):
        """Waits for the exit and returns (rows, stderr). Fails unless the exit code is `code`."""
        out, _ = self.process.communicate(timeout=90)
        err = self.said()
        self._temporary.cleanup()
        check_log("baton consume", err)
        assert self.process.returncode == code, f"exit {self.process.returncode} instead of {code}: {out}{err}"
        return [json.loads(line) for line in out.splitlines()], err

    def _abandon(self):
        """Ends a consumer that its test has not waited for."""
        if self.process.poll() is None:
            self.process.terminate()  # so that it ends its commands
            try:
                self.process.wait(15)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        self._temporary.cleanup()


def alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().split()[2] not in "ZX"
    except OSError:
        return False
