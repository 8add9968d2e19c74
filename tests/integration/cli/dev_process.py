"""Runs `baton dev` in the background."""
import json
import os
import signal
import subprocess
import tempfile

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.watched import check_log


class Dev:
    def __init__(self, *arguments):
        self.scratch = tempfile.TemporaryDirectory(prefix="baton-test-")
        self.process = subprocess.Popen([str(BIN / "baton"), "dev", "--port-base", "0", *arguments], text=True,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        env={**os.environ, "TMPDIR": self.scratch.name})
        line = self.process.stdout.readline()
        assert line.startswith("BATON_MANAGER="), line + self.process.stderr.read()
        self.environment = {**os.environ, "BATON_MANAGER": line.strip().split("=", 1)[1]}

    def baton(self, *arguments, stdin=""):
        done = subprocess.run([str(BIN / "baton"), *arguments], input=stdin, text=True, capture_output=True, timeout=60,
                              check=False, env=self.environment)
        assert done.returncode == 0, f"{arguments}: {done}"
        return done.stdout

    def names(self, noun, count):
        """Of the managers or agents, once there are `count`."""
        def listed():
            return [json.loads(line)["name"] for line in self.baton(noun, "ls", "-o", "jsonl").splitlines()]
        await_condition(lambda: len(listed()) == count, 60, f"{count} {noun}s")
        return sorted(listed())

    def stop(self, number=signal.SIGINT):
        assert self.process.poll() is None, f"it has ended unasked: {self.process.communicate()}"
        self.process.send_signal(number)
        out, err = self.process.communicate(timeout=20)
        assert self.process.returncode == 0, out + err
        check_log("baton dev", err)
        return err

    def close(self):
        self.process.kill()
        self.process.wait()
        self.scratch.cleanup()

    def left_over(self):
        return os.listdir(self.scratch.name)
